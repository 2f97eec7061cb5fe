#include "indexing/index_step.h"

#include <algorithm>

#include "index/index_writer.h"
#include "indexing/stored_index.h"
#include "repair/anti_entropy.h"
#include "store/keys.h"

namespace kindred {

namespace {

constexpr size_t kStepBytesMax = size_t{4}
                                 << 20;  // of documents; it ends with the one that passes it

// For ScanRequest::skip_to. Pages come behind all keys of their slot.
std::string SkipPages(std::string_view record_key) {
  const auto fields = SplitRecordKey(record_key);
  return fields.has_value() && IsPageDb(fields->db) ? SlotStart(fields->slot + 1u) : std::string();
}

}  // namespace

IndexStep::IndexStep(const Deps& deps, std::shared_ptr<const Indexes::Snapshot> snapshot,
                     std::shared_ptr<const ClusterView> view, uint64_t time_ms,
                     std::vector<Key> keys)
    : deps_(deps),
      snapshot_(std::move(snapshot)),
      view_(std::move(view)),
      own_(deps.stripes, deps.pages, snapshot_->catalogs, view_->topology(), time_ms),
      keys_(std::move(keys)) {}

void IndexStep::IndexMarked() {
  Documents documents;
  for (Key& key : keys_)
    key.result = documents.bytes > kStepBytesMax ? Result::kUnread
                                                 : Read(key.record_key, nullptr, &documents);
  Update(snapshot_->catalogs.All(), documents);
}

void IndexStep::IndexStored(const DbIndex& index, const std::string& from, size_t keys_max) {
  const Page page =
      deps_.store.Scan({.from = from, .until = {}, .skip_to = SkipPages, .omits_bodies = true});
  next_ = page.next;
  keys_.clear();
  Documents documents;
  for (const Entry& entry : page) {
    if (keys_.size() == keys_max || documents.bytes > kStepBytesMax) {
      next_ = entry.key;
      break;
    }
    const RecordKeyFields fields = *SplitRecordKey(entry.key);
    if (fields.db != index.db || !index.definition->Covers(fields.key)) continue;
    keys_.push_back({deps_.stripes.IndexOf(view_->topology().VnodeOf(fields.slot)), entry.key,
                     Read(entry.key, &entry, &documents)});
  }
  Update({&index, 1}, documents);
}

// After a change of `colocate`, a key may also have a dead record in its former slot.
IndexStep::Result IndexStep::Read(std::string_view record_key, const Entry* scanned,
                                  Documents* documents) {
  if (!snapshot_->prefixes.Cover(record_key)) return Result::kIndexed;
  const auto [known, is_new] = documents->results.try_emplace(
      record_key.substr(kRecordKeyPrefixBytes - 1), Result::kLacksPages);
  if (!is_new) return known->second;
  const RecordKeyFields fields = *SplitRecordKey(record_key);
  OwnDocuments::Read read = own_.Of(fields.key, fields.db, scanned);
  if (!read.is_whole) return Result::kLacksPages;
  documents->bytes += read.bytes;
  documents->by_db[fields.db].push_back(
      {std::string(fields.key), std::move(read.document), view_->topology().SlotOf(fields.key)});
  return known->second = read.is_in_flight ? Result::kInFlight : Result::kIndexed;
}

void IndexStep::Update(std::span<const DbIndex> indexes, Documents& documents) {
  // Then the look-ups of their rows meet the same blocks one after the other.
  for (auto& [db, its] : documents.by_db) std::ranges::sort(its, {}, &search::KeyedDocument::key);
  deps_.store.ReadColumn(Column::kSearch, [&](ColumnSnapshot& snapshot) {
    StoredIndexReader reader(snapshot);
    StoredIndexBatch batch;
    added_rows_ = 0;
    for (const auto& [db, index] : indexes) {
      const auto its = documents.by_db.find(db);
      if (its != documents.by_db.end())
        added_rows_ += search::UpdateIndex(*index, its->second, reader, batch, deps_.vectors);
    }
    batch_ = batch.Finish();
  });
}

}  // namespace kindred
