// The lengths, strings and numbers that all values are made of in RDB, the format of Redis's
// snapshots and of DUMP.
//
//   length := 00xxxxxx | 01xxxxxx u8 | 0x80 u32 | 0x81 u64     big-endian
//   string := length octets
//           | 0xc0 i8 | 0xc1 i16 | 0xc2 i32                    a decimal number, little-endian
//           | 0xc3 compressed:length plain:length octets       LZF
//   time   := i64                                              Unix milliseconds, little-endian
//
// Malformed input fails the command with Redis's error (tree/tree_stop.h).
//
// Values on the stack of one thread.
#ifndef KINDRED_RDB_ENCODING_H_
#define KINDRED_RDB_ENCODING_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "base/bytes.h"
#include "base/little_endian.h"
#include "rdb/byte_source.h"

namespace kindred {

inline constexpr uint64_t kRdbVersionOfRedis88 = 14;
inline constexpr uint64_t kRdbVersionOfValkey9 = 80;

constexpr bool IsKnownRdbVersion(uint64_t version) {
  return version <= kRdbVersionOfRedis88 || version == kRdbVersionOfValkey9;
}

// The first byte of a payload. From 22 on, Redis and Valkey mean different types. "Rc" marks those
// of release candidates.
enum class RdbType : uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kSortedSetOfText = 3,
  kHash = 4,
  kSortedSet = 5,
  kModuleRc = 6,
  kModule = 7,
  kHashZipmap = 9,
  kListZiplist = 10,
  kSetIntset = 11,
  kSortedSetZiplist = 12,
  kHashZiplist = 13,
  kListQuicklist = 14,
  kStream1 = 15,
  kHashListpack = 16,
  kSortedSetListpack = 17,
  kListQuicklist2 = 18,
  kStream2 = 19,
  kSetListpack = 20,
  kStream3 = 21,
  kValkeyHash = 22,
  kHashWithExpiryRc = 22,
  kHashListpackWithExpiryRc = 23,
  kHashWithExpiry = 24,
  kHashListpackWithExpiry = 25,
  kStream4 = 26,
  kStream5 = 27,
  kArray = 28,
  kFunctions = 0xf5,
};

// Fails the command with "Bad data format" unless the condition holds.
void ExpectWellFormed(bool condition);

// Numbers of 1 to 8 bytes, the lowest first.
uint64_t ReadLittleEndian(ByteReader& in, size_t bytes);
int64_t ReadSignedLittleEndian(ByteReader& in, size_t bytes);

class RdbWriter {
 public:
  explicit RdbWriter(std::string* out) : out_(out) {}

  void Type(RdbType type) { out_->push_back(static_cast<char>(type)); }
  void Length(uint64_t length);
  // Never compressed.
  void String(std::string_view value);
  void Fixed64(uint64_t number) { AppendLittleEndian(number, sizeof(number), out_); }
  void Raw(std::string_view bytes) { out_->append(bytes); }

 private:
  std::string* out_;
};

// How many bytes RdbWriter::String writes.
size_t RdbStringBytes(std::string_view value);

// Thrown if a ByteSource fails, and caught in rdb/file_parser.h.
struct ReadStopped {
  absl::Status status;
};

// Its memory grows with the bytes that have arrived, never by what a length announces.
class RdbReader {
 public:
  // A payload can stand for far more than its own size: it may be compressed, and the entries of a
  // stream share their field names. The command fails when a collection unpacks to more than this,
  // where each element counts as kElementBytes more than its size. With a ByteSource, the limit is
  // for each string.
  static constexpr size_t kUnpackedBytesMax = size_t{512} << 20;
  static constexpr size_t kElementBytes = 32;

  // `input` outlives it. A longer string value or element than `string_bytes_max` is refused.
  RdbReader(std::string_view input, size_t string_bytes_max)
      : window_(input), string_bytes_max_(string_bytes_max) {}
  explicit RdbReader(ByteSource& source) : source_(&source), string_bytes_max_(SIZE_MAX) {}

  bool AtEnd() { return at_ == window_.size() && !Refill(); }
  uint64_t offset() const { return window_offset_ + at_; }
  // The reader has failed because the input has ended.
  bool is_truncated() const { return is_truncated_; }

  uint8_t Byte();
  uint64_t Length() { return LengthFrom(Byte()); }
  uint64_t Fixed64();
  // The view is valid until the next call.
  std::string_view Raw(uint64_t size);
  // A string that is a value by itself.
  std::string String() { return StringUpTo(string_bytes_max_); }
  // The same in bounded memory.
  using OnPiece = absl::FunctionRef<void(std::string_view)>;
  void StringInPieces(OnPiece on_piece) { ReadString(string_bytes_max_, on_piece); }
  void SkipString();
  void SkipLengths(int count);
  // A string that is part of a collection.
  std::string Element();
  // A string that holds many elements (rdb/packed.h).
  std::string Packed();
  // For an element that does not come from Element().
  void CountElement(size_t bytes);

  // A value can be invalid although its end can be found. With a ByteSource such a value is noted
  // as rejected, and the reading goes on. Without one, these two fail the command. Returns
  // `condition`.
  bool ExpectValid(bool condition);
  // False: `read` has failed on what it had read, and the input is behind a whole string or number.
  bool TryValid(absl::FunctionRef<void()> read);
  // For a fault behind which the end of the value cannot be found.
  void ExpectFraming(bool condition);
  bool has_rejected() const { return has_rejected_; }
  bool TakeRejected() { return std::exchange(has_rejected_, false); }

  // REQUIRES, for these four: there is a ByteSource
  // Leaves the source behind what has been read.
  void Consume();
  // The CRC64 of all that has been read.
  uint64_t Checksum();
  // Keeps `type` and the bytes that are read from now on.
  void StartRecording(RdbType type);
  // What was kept, until the next start. Empty: there was no recording, or it grew beyond 1 MiB.
  std::string_view EndRecording();

 private:
  bool Refill();
  // At least one byte.
  std::string_view Some(uint64_t bytes_max);
  uint64_t LengthFrom(uint8_t first);
  std::string StringUpTo(size_t bytes_max);
  void ReadString(size_t bytes_max, OnPiece on_piece);
  void Decompress(uint64_t stored_bytes, uint64_t plain_bytes, OnPiece on_piece);
  void CountUnpacked(size_t bytes);

  ByteSource* const source_ = nullptr;
  std::string_view window_;  // not consumed yet; read up to at_
  size_t at_ = 0;
  uint64_t window_offset_ = 0;
  uint64_t checksum_ = 0;  // of all before the window
  std::string joined_;     // for Raw across windows
  std::string recording_;
  bool is_recording_ = false;
  bool is_truncated_ = false;
  bool has_lost_framing_ = false;
  bool has_rejected_ = false;
  const size_t string_bytes_max_;
  size_t unpacked_bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_RDB_ENCODING_H_
