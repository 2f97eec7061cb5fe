#include "disk/summary_log.h"

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>

#include "base/bytes.h"
#include "rocks/rocks_options.h"

namespace kindred {

namespace {

constexpr uint8_t kSummaryLogFormat = 1;

// A snapshot may hold every slot, so it is written when the log is worth several of them. A start
// reads the log once.
constexpr uint64_t kLogEntriesMax = 4096;
constexpr size_t kLogBytesMax = 4u << 20;

std::string LogKey(std::string_view name, uint64_t position) {
  std::string key = std::string(name) + "-log/";
  ByteWriter(&key).U64(position);
  return key;
}

std::string Wrap(uint64_t generation, std::string_view content) {
  std::string value;
  ByteWriter writer(&value);
  writer.U8(kSummaryLogFormat);
  writer.U64(generation);
  writer.Raw(content);
  return value;
}

bool Unwrap(std::string_view value, uint64_t* generation, std::string_view* content) {
  ByteReader reader(value);
  bool known = reader.U8() == kSummaryLogFormat;
  *generation = reader.U64();
  *content = reader.Raw(reader.remaining());
  return known && reader.ok();
}

absl::Status Damaged(std::string_view what) {
  return absl::DataLossError(std::string(what) + " cannot be decoded");
}

}  // namespace

template <typename Format>
absl::Status SummaryLog<Format>::Load(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* meta,
                                      rocksdb::ReadOptions options) {
  std::string snapshot;
  rocksdb::Slice snapshot_key(Format::kName.data(), Format::kName.size());
  rocksdb::Status status = db->Get(options, meta, snapshot_key, &snapshot);
  if (!status.ok() && !status.IsNotFound()) return absl::DataLossError(status.ToString());
  std::string_view content;
  if (status.ok() &&
      !(Unwrap(snapshot, &generation_, &content) && Summary::Decode(content, &summary_))) {
    return Damaged(Format::kMeaning);
  }

  const std::string log_end = std::string(Format::kName) + "-log0";  // '0' follows '/'
  rocksdb::Slice end(log_end);
  options.iterate_upper_bound = &end;
  options.ignore_range_deletions = IgnoresRangeDeletions(Column::kMeta);
  std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(options, meta));
  std::vector<Change> changes;
  for (it->Seek(LogKey(Format::kName, 0)); it->Valid(); it->Next()) {
    uint64_t generation = 0;
    if (!Unwrap(it->value().ToStringView(), &generation, &content))
      return Damaged(Format::kMeaning);
    if (generation != generation_) continue;
    if (!Format::kDecode(content, &changes)) return Damaged(Format::kMeaning);
    for (const Change& change : changes) summary_.Apply(change);
    ++position_;
    logged_bytes_ += it->value().size();
  }
  return it->status().ok() ? absl::OkStatus() : absl::DataLossError(it->status().ToString());
}

template <typename Format>
void SummaryLog<Format>::Append(const std::vector<Change>& changes,
                                rocksdb::ColumnFamilyHandle* meta, rocksdb::WriteBatch* batch) {
  if (changes.empty()) return;
  if constexpr (std::is_same_v<Summary, Counts>) {
    for (const Change& change : changes) summary_.Fetch(change.slot, change.db);
  }
  for (const Change& change : changes) summary_.Apply(change);
  if (position_ >= kLogEntriesMax || logged_bytes_ >= kLogBytesMax) {
    AppendSnapshot(meta, batch);
    return;
  }
  std::string value = Wrap(generation_, Format::kEncode(changes));
  logged_bytes_ += value.size();
  batch->Put(meta, LogKey(Format::kName, position_++), value);
}

template <typename Format>
void SummaryLog<Format>::AppendSnapshot(rocksdb::ColumnFamilyHandle* meta,
                                        rocksdb::WriteBatch* batch) {
  ++generation_;
  position_ = 0;
  logged_bytes_ = 0;
  batch->Put(meta, rocksdb::Slice(Format::kName.data(), Format::kName.size()),
             Wrap(generation_, summary_.Encode()));
}

template class SummaryLog<CountsFormat>;
template class SummaryLog<DigestsFormat>;
template class SummaryLog<KeptFormat>;
template class SummaryLog<SegmentsFormat>;

}  // namespace kindred
