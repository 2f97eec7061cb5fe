// Keeps a summary of the records consistent with them: each commit's changes are written with it,
// and now and then the summary itself. In the column `meta`, for a summary called NAME:
//
//   "NAME"                       -> u8(1) u64(generation) summary
//   "NAME-log/" u64(position)    -> u8(1) u64(generation) changes
//
// The summary is the snapshot and all changes of the snapshot's generation. A new snapshot starts
// a generation and its log at position 0 again, over the entries of older ones, which count no
// more: so nothing ever has to be deleted.
//
// Threads: one, the commit thread (and before it, the one that opens the store).
#ifndef KINDRED_DISK_SUMMARY_LOG_H_
#define KINDRED_DISK_SUMMARY_LOG_H_

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "store/counts.h"
#include "store/kept_totals.h"
#include "store/stored_digests.h"
#include "vlog/segment_table.h"

namespace kindred {

struct CountsFormat {
  using Summary = Counts;
  using Change = CountChange;
  static constexpr std::string_view kName = "counts";
  static constexpr std::string_view kMeaning = "the numbers of live keys";
  static constexpr auto kEncode = EncodeCountChanges;
  static constexpr auto kDecode = DecodeCountChanges;
};

struct DigestsFormat {
  using Summary = StoredDigests;
  using Change = DigestChange;
  static constexpr std::string_view kName = "slot-digests";
  static constexpr std::string_view kMeaning = "the digests of slots";
  static constexpr auto kEncode = EncodeDigestChanges;
  static constexpr auto kDecode = DecodeDigestChanges;
};

struct KeptFormat {
  using Summary = KeptTotals;
  using Change = KeptChange;
  static constexpr std::string_view kName = "kept-bytes";
  static constexpr std::string_view kMeaning = "the sizes of the databases";
  static constexpr auto kEncode = EncodeKeptChanges;
  static constexpr auto kDecode = DecodeKeptChanges;
};

struct SegmentsFormat {
  using Summary = SegmentTable;
  using Change = SegmentChange;
  static constexpr std::string_view kName = "segments";
  static constexpr std::string_view kMeaning = "the sizes of the value log's segments";
  static constexpr auto kEncode = EncodeSegmentChanges;
  static constexpr auto kDecode = DecodeSegmentChanges;
};

template <typename Format>
class SummaryLog {
 public:
  using Summary = typename Format::Summary;
  using Change = typename Format::Change;

  // Reads the summary as of the last durable commit. `meta` is the column of that name, here and
  // below.
  absl::Status Load(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* meta,
                    rocksdb::ReadOptions options = {});

  // Takes part in the commit that `batch` will write. Nothing if there are no changes.
  void Append(const std::vector<Change>& changes, rocksdb::ColumnFamilyHandle* meta,
              rocksdb::WriteBatch* batch);
  void AppendSnapshot(rocksdb::ColumnFamilyHandle* meta, rocksdb::WriteBatch* batch);

  const Summary& summary() const { return summary_; }

 private:
  Summary summary_;
  uint64_t generation_ = 0;
  uint64_t position_ = 0;
  size_t logged_bytes_ = 0;  // in this generation
};

using CountLog = SummaryLog<CountsFormat>;
using DigestLog = SummaryLog<DigestsFormat>;

struct SummaryLogs {
  CountLog counts;
  DigestLog digests;
  SummaryLog<KeptFormat> kept;
  SummaryLog<SegmentsFormat> segments;
};

}  // namespace kindred

#endif  // KINDRED_DISK_SUMMARY_LOG_H_
