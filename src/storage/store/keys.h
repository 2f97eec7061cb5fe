// The layout of the stored keys. All integers are big-endian, so that the order of the bytes is the
// order of the ring: a slot is one range, a place is one range, and a scan's cursor is a place.
//
//   records  [slot u16][place u32][db u8][key]     -> record, or header (store/header.h)
//            A page of a collection has the last place of its slot, and kPageFlag in its db.
//   bodies   [record key]                          -> record
//   expiry   [ms u64][record key]                  -> empty
//   hints    [node id, 40 bytes][record key]       -> see replica/hints.h
//   meta     a name, such as "identity" or "grant/0007", or "group/" and a group's first dot
//   search   "a"[number u64]                       -> a record key (replica/stale_keys.h)
//            "b"                                   -> see indexing/index_builds.h
//            "i"[index u64]...                     -> see index/index_store.h
#ifndef KINDRED_STORE_KEYS_H_
#define KINDRED_STORE_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kindred {

inline constexpr size_t kRecordKeyPrefixBytes = 7;

// Before the dot of a group of writes that is not known to be decided.
inline constexpr std::string_view kUndecidedGroupPrefix = "group/";

// Before the number of a database: its flush watermark.
inline constexpr char kFlushedPrefix[] = "flushed/";

// Of one byte, the format of the data directory. 1: no version has another time than its dot's.
// 2: there are no patches. 3: there are no collections; the first one that is stored makes it 4.
// The first value that NeedsFormat5 (causal/collection_head.h) makes it 5. It never falls.
inline constexpr std::string_view kFormatKey = "format";
inline constexpr char kFormatOfStrings = 3;
inline constexpr char kFormatOfCollections = 4;
inline constexpr char kFormatOfRedis8 = 5;
// 6 has the column `bodies`. Which of 3 to 5 its values need is then kept under the second name.
// 7 has the value log for new bodies, and its column (vlog/place.h). It is also
// needed for owner pages (value/pages.h), and the first one is noted under the second name, too.
inline constexpr char kFormatOfHeaders = 6;
inline constexpr char kFormatOfValueLog = 7;
inline constexpr std::string_view kValueFormatKey = "value-format";

// In `meta`: the record key up to which old records have got their headers; empty: all have
// (maintenance/splitter.h).
inline constexpr std::string_view kSplitPositionKey = "split-position";

// In `meta`: the data format that the cluster has finalized, in decimal. The store raises the
// directory to that format before it writes the entry. Deleting the entry does not lower it again.
// A node that stores a body without this entry is new, and gets the newest format.
inline constexpr std::string_view kFinalizedFormatKey = "finalized-format";

// In the place of a time in `expiry`: the record's siblings are to be merged (causal/record.h).
inline constexpr uint64_t kMergeDueMs = 1;

// In `search`. Marks come first, so that no query passes over the many deleted ones. Deleting all
// from kIndexBuildsKey up to kIndexDataEnd makes a node rebuild its indexes.
inline constexpr char kStaleMarkPrefix[] = "a";
inline constexpr char kIndexBuildsKey[] = "b";
inline constexpr char kIndexDataEnd[] = "j";

struct RecordKeyFields {
  uint16_t slot = 0;
  uint32_t place = 0;
  uint8_t db = 0;
  std::string_view key;
};

// Replaces `*out` by the record key of `parts`.
void MakeRecordKey(const RecordKeyFields& parts, std::string* out);
std::string RecordKeyOf(const RecordKeyFields& parts);

inline constexpr uint8_t kPageFlag = 0x80;
inline constexpr uint32_t kPagePlace = UINT32_MAX;
constexpr bool IsPageDb(uint8_t db) { return (db & kPageFlag) != 0; }
constexpr uint8_t WithoutPageFlag(uint8_t db) { return db & ~kPageFlag; }

// These three: REQUIRES: it is a record key, at least kRecordKeyPrefixBytes long.
// What tells it from other records of the same name.
inline uint8_t FlaggedDbOf(std::string_view record_key) {
  return static_cast<uint8_t>(record_key[kRecordKeyPrefixBytes - 1]);
}
// The database whose flushes apply to it.
inline uint8_t DbOf(std::string_view record_key) {
  return WithoutPageFlag(FlaggedDbOf(record_key));
}
inline bool IsPageKey(std::string_view record_key) { return IsPageDb(FlaggedDbOf(record_key)); }

// The parts of a record key; `key` is a view into `record_key`. Nothing if it is too short to be
// one.
std::optional<RecordKeyFields> SplitRecordKey(std::string_view record_key);

std::string ExpiryKey(uint64_t expires_ms, std::string_view record_key);
// The two halves of an expiry key; the record key is a view into `expiry_key`.
struct ExpiryKeyFields {
  uint64_t expires_ms = 0;
  std::string_view record_key;
};
std::optional<ExpiryKeyFields> SplitExpiryKey(std::string_view expiry_key);

// In `meta`, without a value: the log has lost an end that may have been synced, and the node has
// not been repaired since (wal/log_check.h, quorum/replica_set.h).
inline constexpr char kTornLogKey[] = "torn-log";

}  // namespace kindred

#endif  // KINDRED_STORE_KEYS_H_
