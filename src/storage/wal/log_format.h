#ifndef KINDRED_WAL_LOG_FORMAT_H_
#define KINDRED_WAL_LOG_FORMAT_H_

// The bytes of RocksDB's write-ahead logs (the files NNNNNN.log), as far as Kindred looks into them
// itself. All numbers are little-endian.
//
//   log      := blocks of 32 KiB; the last may be shorter
//   block    := fragment* and fewer than 7 zeros, as no fragment begins in the last 6 bytes
//   fragment := u32(masked CRC-32C of type and data) u16(length of data) u8(type) data
//   entry    := the data of one kFull fragment, or of a kFirst, any kMiddle and a kLast
//             = u64(sequence) u32(count) changes
//
// An entry is one write of the commit thread. It has `count` changes, whose numbers begin at
// `sequence`; the next entry's begin where they end. An entry's changes begin with a note, which
// only the log has:
//
//   note     := u8(3) u8(1) u8(1: all entries before this one were synced; 0: that is not known)
//
// A second note may follow, of the bodies that were not synced before it (vlog/recovery.h).
//
// So an entry that is not whole was lost by the disk, and not only cut short by a crash, if one
// behind it says 1. Logs of older versions have no notes; by default they synced each entry.
//
// Source: RocksDB 7.8, db/log_format.h and db/write_batch.cc.

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kindred {

inline constexpr size_t kLogBlockBytes = size_t{32} << 10;
inline constexpr size_t kFragmentHeaderBytes = 7;
inline constexpr size_t kLogEntryHeaderBytes = 12;

enum class FragmentType : uint8_t { kZero = 0, kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4 };

struct FragmentHeader {
  // REQUIRES: bytes.size() >= kFragmentHeaderBytes
  static FragmentHeader Of(std::string_view bytes);

  uint32_t checksum = 0;
  size_t length = 0;
  FragmentType type = FragmentType::kZero;
};

inline constexpr uint8_t kLogNoteTag = 3;
// What an entry notes, for rocksdb::WriteBatch::PutLogData before all else.
inline constexpr std::string_view kAllSyncedBefore{"\1", 1};
inline constexpr std::string_view kMaybeNotSyncedBefore{"\0", 1};

// The checksum of a fragment, as its header has it.
uint32_t FragmentChecksum(FragmentType type, std::string_view data);

}  // namespace kindred

#endif  // KINDRED_WAL_LOG_FORMAT_H_
