#include "rdb/encoding.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "base/crc64.h"
#include "base/lzf.h"
#include "base/number.h"
#include "resp/errors.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr std::string_view kUnpacksTooLarge =
    "ERR the payload unpacks to more than 512 MiB; nothing was restored";

constexpr uint8_t kLength32 = 0x80;
constexpr uint8_t kLength64 = 0x81;
constexpr uint8_t kLzf = 0xc3;
constexpr size_t kNumberTextMax = 11;  // "-2147483648"
constexpr size_t kRecordingBytesMax = size_t{1} << 20;
constexpr size_t kLzfStepBytes = size_t{16} << 10;

struct NumberForm {
  uint8_t code;
  size_t bytes;
};
constexpr NumberForm kNumberForms[] = {{0xc0, 1}, {0xc1, 2}, {0xc2, 4}};

// False if `value` is not the decimal text of a number of 32 bits.
bool AppendAsNumber(std::string_view value, std::string* out) {
  if (value.size() > kNumberTextMax) return false;
  const std::optional<int64_t> number = ParseInt64(value);
  if (!number) return false;
  for (const NumberForm form : kNumberForms) {
    const int64_t above = int64_t{1} << (8 * form.bytes - 1);
    if (*number < -above || *number >= above) continue;
    out->push_back(static_cast<char>(form.code));
    AppendLittleEndian(static_cast<uint64_t>(*number), form.bytes, out);
    return true;
  }
  return false;
}

}  // namespace

void ExpectWellFormed(bool condition) {
  if (!condition) Fail(kDumpFormat);
}

uint64_t ReadLittleEndian(ByteReader& in, size_t bytes) {
  uint64_t number = 0;
  for (size_t i = 0; i < bytes; ++i) number |= uint64_t{in.U8()} << 8 * i;
  ExpectWellFormed(in.ok());
  return number;
}

int64_t ReadSignedLittleEndian(ByteReader& in, size_t bytes) {
  if (bytes == 0) return 0;
  const uint64_t sign = uint64_t{1} << (8 * bytes - 1);
  return static_cast<int64_t>((ReadLittleEndian(in, bytes) ^ sign) - sign);
}

void RdbWriter::Length(uint64_t length) {
  ByteWriter writer(out_);
  if (length < 1u << 6) {
    writer.U8(static_cast<uint8_t>(length));
  } else if (length < 1u << 14) {
    writer.U16(static_cast<uint16_t>(0x4000 | length));
  } else if (length <= std::numeric_limits<uint32_t>::max()) {
    writer.U8(kLength32);
    writer.U32(static_cast<uint32_t>(length));
  } else {
    writer.U8(kLength64);
    writer.U64(length);
  }
}

void RdbWriter::String(std::string_view value) {
  if (AppendAsNumber(value, out_)) return;
  Length(value.size());
  Raw(value);
}

size_t RdbStringBytes(std::string_view value) {
  std::string head;
  if (AppendAsNumber(value, &head)) return head.size();
  RdbWriter(&head).Length(value.size());
  return head.size() + value.size();
}

bool RdbReader::ExpectValid(bool condition) {
  ExpectWellFormed(condition || source_ != nullptr);
  has_rejected_ = has_rejected_ || !condition;
  return condition;
}

bool RdbReader::TryValid(absl::FunctionRef<void()> read) {
  try {
    read();
    return true;
  } catch (const CommandError&) {
    if (source_ == nullptr || has_lost_framing_) throw;
    return ExpectValid(false);
  }
}

void RdbReader::ExpectFraming(bool condition) {
  has_lost_framing_ = !condition;
  ExpectWellFormed(condition);
}

void RdbReader::Consume() {
  const std::string_view read = window_.substr(0, std::exchange(at_, 0));
  if (read.empty()) return;
  checksum_ = Crc64(read, checksum_);
  is_recording_ = is_recording_ && recording_.size() + read.size() <= kRecordingBytesMax;
  if (is_recording_) recording_ += read;
  window_offset_ += read.size();
  window_.remove_prefix(read.size());
  if (source_ != nullptr) source_->Consume(read.size());
}

uint64_t RdbReader::Checksum() {
  Consume();
  return checksum_;
}

void RdbReader::StartRecording(RdbType type) {
  Consume();
  recording_.assign(1, static_cast<char>(type));
  is_recording_ = true;
}

std::string_view RdbReader::EndRecording() {
  if (is_recording_) Consume();
  return std::exchange(is_recording_, false) ? recording_ : std::string_view();
}

bool RdbReader::Refill() {
  if (source_ == nullptr) return false;
  Consume();
  const absl::StatusOr<std::string_view> bytes = source_->Peek();
  if (!bytes.ok()) throw ReadStopped{bytes.status()};
  window_ = *bytes;
  return !window_.empty();
}

std::string_view RdbReader::Some(uint64_t bytes_max) {
  is_truncated_ = AtEnd();
  ExpectFraming(!is_truncated_);
  const std::string_view bytes = window_.substr(at_, bytes_max);
  at_ += bytes.size();
  return bytes;
}

uint8_t RdbReader::Byte() { return static_cast<uint8_t>(Some(1).front()); }

uint64_t RdbReader::Fixed64() {
  ByteReader bytes(Raw(sizeof(uint64_t)));
  return ReadLittleEndian(bytes, sizeof(uint64_t));
}

std::string_view RdbReader::Raw(uint64_t size) {
  if (size > 0 && size <= window_.size() - at_) return Some(size);
  joined_.clear();
  while (joined_.size() < size) joined_ += Some(size - joined_.size());
  return joined_;
}

uint64_t RdbReader::LengthFrom(uint8_t first) {
  if (first >> 6 == 0) return first;
  if (first >> 6 == 1) return uint64_t{first & 0x3fu} << 8 | Byte();
  if (first == kLength32) return ByteReader(Raw(sizeof(uint32_t))).U32();
  ExpectFraming(first == kLength64);
  return ByteReader(Raw(sizeof(uint64_t))).U64();
}

void RdbReader::SkipLengths(int count) {
  for (int i = 0; i < count; ++i) Length();
}

void RdbReader::SkipString() {
  ReadString(SIZE_MAX, [this](std::string_view piece) {
    if (source_ == nullptr) CountUnpacked(piece.size());
  });
}

std::string RdbReader::StringUpTo(size_t bytes_max) {
  if (source_ != nullptr) {
    unpacked_bytes_ = 0;
    bytes_max = kUnpackedBytesMax;
  }
  std::string whole;
  ReadString(bytes_max, [&](std::string_view piece) { whole += piece; });
  return whole;
}

void RdbReader::ReadString(size_t bytes_max, OnPiece on_piece) {
  const uint8_t first = Byte();
  for (const NumberForm form : kNumberForms) {
    if (first != form.code) continue;
    ByteReader number(Raw(form.bytes));
    return on_piece(std::to_string(ReadSignedLittleEndian(number, form.bytes)));
  }
  const uint64_t stored_bytes = first == kLzf ? Length() : LengthFrom(first);
  const uint64_t plain_bytes = first == kLzf ? Length() : stored_bytes;
  ExpectFraming(source_ != nullptr || stored_bytes <= window_.size() - at_);
  has_lost_framing_ = plain_bytes > bytes_max;
  if (has_lost_framing_) Fail(kStringTooLong);
  if (first == kLzf) return Decompress(stored_bytes, plain_bytes, on_piece);
  for (uint64_t left = stored_bytes; left > 0;) {
    const std::string_view piece = Some(left);
    left -= piece.size();
    on_piece(piece);
  }
}

void RdbReader::Decompress(uint64_t stored_bytes, uint64_t plain_bytes, OnPiece on_piece) {
  LzfDecoder decoder(plain_bytes);
  for (uint64_t left = stored_bytes; left > 0;) {
    const std::string_view stored = Some(std::min(left, kLzfStepBytes));
    left -= stored.size();
    const std::optional<std::string_view> plain = decoder.Feed(stored);
    if (!plain.has_value()) return ExpectFraming(false);
    if (!plain->empty()) on_piece(*plain);
  }
  ExpectFraming(decoder.IsComplete());
}

std::string RdbReader::Element() {
  std::string element = String();
  CountElement(element.size());
  return element;
}

std::string RdbReader::Packed() {
  std::string packed = StringUpTo(kUnpackedBytesMax);
  CountUnpacked(packed.size());
  return packed;
}

void RdbReader::CountElement(size_t bytes) {
  if (bytes > string_bytes_max_) Fail(kStringTooLong);
  CountUnpacked(bytes + kElementBytes);
}

void RdbReader::CountUnpacked(size_t bytes) {
  unpacked_bytes_ += bytes;
  if (unpacked_bytes_ > kUnpackedBytesMax) Fail(kUnpacksTooLarge);
}

}  // namespace kindred
