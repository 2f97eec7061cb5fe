#include "recover/salvage.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/bytes.h"
#include "base/quoted.h"
#include "causal/collection_head.h"
#include "causal/record.h"
#include "directory/data_directory.h"
#include "directory/salvage.h"
#include "directory/successor.h"
#include "disk/rocks_store.h"
#include "fmt/format.h"
#include "recover/rebuild_headers.h"
#include "replica/stored_entries.h"
#include "state/boot.h"
#include "store/header.h"
#include "store/keys.h"
#include "topology/topology.h"
#include "value/pages.h"
#include "value/value.h"

namespace kindred {
namespace {

constexpr std::chrono::seconds kSyncMax(60);

// So that it is not taken for the life that ended in an orderly way.
Batch WithoutCleanShutdown() {
  Batch batch;
  const Batch marks = CleanShutdownBatch(0);
  for (size_t i = 0; i < marks.size(); ++i) batch.Delete(marks[i].column, marks[i].key);
  return batch;
}

// Up to when each database was flushed, as a start reads it.
std::array<uint64_t, kDatabases + 1> LoadFlushed(Store& store) {
  std::array<uint64_t, kDatabases + 1> flushed{};
  for (uint8_t db = 0; db < kDatabases; ++db) {
    std::string entry;
    const Batch mark = FlushedBatch(db, 0);
    const Found found = store.Load(Column::kMeta, mark[0].key, &entry);
    if (found != Found::kFound || entry.empty()) continue;
    ByteReader time(std::string_view(entry).substr(1));  // after the format
    flushed[db] = time.U64();
  }
  return flushed;
}

// Of the records that are keys of clients.
void ForEachHeader(Store& store, absl::FunctionRef<void(const Entry&, RecordHeader&)> visit) {
  ScanRequest request;
  request.omits_bodies = true;
  do {
    const Page page = store.Scan(request);
    for (const Entry& entry : page) {
      if (!IsRecordKey(entry.key) || FlaggedDbOf(entry.key) >= kDatabases) continue;
      if (auto header = RecordHeader::Decode(entry.value)) visit(entry, *header);
    }
    request.from = page.next;
  } while (!request.from.empty());
}

// The numbers of live keys are kept by what each write changes, so those that are missing are
// missing there, too.
Counts CountAgain(Store& store) {
  const auto flushed = LoadFlushed(store);
  Counts counts;
  ForEachHeader(store, [&](const Entry& entry, RecordHeader& header) {
    const RecordKeyFields fields = *SplitRecordKey(entry.key);
    header.DropUpTo(flushed[fields.db]);
    const Version* newest = Newest(header.outline());
    if (newest == nullptr || newest->kind == Kind::kTombstone) return;
    counts.Apply({fields.slot, fields.db, 1, newest->expires_ms != kNever ? 1 : 0, false,
                  newest->expires_ms});
  });
  return counts;
}

void SetCounts(const Counts& counts, const Counts& before, Batch* batch) {
  for (const auto& [where, number] : before.all()) {
    batch->counts.push_back({where.first, where.second, 0, 0, true});
  }
  for (const auto& [where, number] : counts.all()) {
    batch->counts.push_back(CountChangeOf(where.first, where.second, number));
  }
}

Batch NewSummaries(Store& store) {
  Batch batch = WithoutCleanShutdown();
  batch.digests.push_back(kForgetDigests);
  batch.kept.push_back(kForgetKept);
  batch.Delete(Column::kMeta, kSplitPositionKey);
  batch.DeleteRange(Column::kSearch, kIndexBuildsKey, kIndexDataEnd);
  SetCounts(CountAgain(store), store.LoadCounts(), &batch);
  return batch;
}

bool HasValueLog(std::span<const Entry> meta) {
  return std::ranges::any_of(meta, [](const Entry& each) {
    return each.key == kFormatKey && each.value >= std::string(1, kFormatOfValueLog);
  });
}

// Where no replica can bring a page back, its collection could be neither read nor backed up. Its
// other pages are left to the reaper. A page's name does not tell the key that has it now.
void DropWholeCollections(Store& store, Rebuilt* rebuilt) {
  std::set<std::string> dropped;
  std::set<Dot> trees;
  for (const std::string& key : rebuilt->dropped) {
    if (!IsPageKey(key)) {
      dropped.insert(key);
    } else if (const auto name = PageName::Decode(SplitRecordKey(key)->key)) {
      trees.insert(name->tree);
    }
  }
  const auto drop_if_owner = [&](const Entry& entry, RecordHeader& header) {
    const Version* const value = Newest(header.outline());
    if (value == nullptr || !trees.contains(CollectionHead::Of(*value).tree)) return;
    if (!dropped.insert(entry.key).second) return;
    rebuilt->batch.Delete(Column::kRecords, entry.key);
    if (HasHeader(entry.value)) rebuilt->batch.Delete(Column::kBodies, entry.key);
  };
  if (!trees.empty()) ForEachHeader(store, drop_if_owner);
  rebuilt->dropped.assign(dropped.begin(), dropped.end());
}

void PrintDropped(std::span<const std::string> record_keys, const DatabaseMap& databases) {
  for (const std::string& key : record_keys) {
    const RecordKeyFields fields = SplitRecordKey(key).value_or(RecordKeyFields());
    fmt::print("dropped {}the key {} of database {}: its value is damaged or missing\n",
               IsPageDb(fields.db) ? "a part of " : "", Quoted(OwnerOf(fields.key, fields.db)),
               databases.Named(WithoutPageFlag(fields.db)));
  }
  if (record_keys.empty()) return;
  fmt::print(
      "what no other node has, `kindred restore --match KEY --replace` brings back from a "
      "backup\n");
}

// Once the store has been opened, its logs no longer show that a run was cut short.
std::string UnfinishedMark(const std::string& dir) { return dir + "/salvage.tmp"; }

void MarkUnfinished(const std::string& dir) {
  std::error_code error;
  std::filesystem::create_directory(UnfinishedMark(dir), error);
  SyncDirectory(dir);
}

// Opening it brings what the logs hold into tables, and ends the logs. False: it has no gaps, and
// all values are whole.
absl::StatusOr<bool> OpenOnce(const std::string& dir, RocksSettings settings,
                              const Topology& topology, bool has_gaps) {
  if (has_gaps) MarkUnfinished(dir);
  settings.accepts_log_gaps = true;
  const auto store = RocksStore::Open(dir, settings);
  if (!store.ok()) return store.status();
  const auto commit = [&](Batch batch) {
    return (*store)->WaitDurable((*store)->Commit(std::move(batch)), kSyncMax);
  };
  // Before the start, so that a file that cannot be read ends the run.
  Rebuilt headers =
      RebuildHeaders(**store, std::bind_front(&RocksStore::SalvageBody, store->get()));
  if (!has_gaps && headers.batch.empty() && !(*store)->lacks_segment()) return false;
  MarkUnfinished(dir);
  if (topology.nodes().size() == 1 || topology.replicas_wanted() == 1)
    DropWholeCollections(**store, &headers);
  PrintDropped(headers.dropped, topology.databases());
  // Or two such members would agree that a key does not exist.
  if (!headers.dropped.empty()) headers.batch.Put(Column::kMeta, kTornLogKey, "");
  (*store)->Start({});
  if (commit(std::move(headers.batch)) &&
      (*store)->WaitDurable((*store)->RecountValueLog(), kSyncMax) && commit(NewSummaries(**store)))
    return true;
  return absl::UnavailableError(
      fmt::format("the data directory {} cannot be written to: {}", dir, (*store)->error()));
}

}  // namespace

absl::Status RunSalvage(const std::string& dir) {
  std::error_code error;
  if (!std::filesystem::exists(std::filesystem::path(dir) / "CURRENT", error)) {
    return absl::NotFoundError(fmt::format("{} is not a node's data directory", dir));
  }
  const RocksSettings settings;
  const auto logs = SalvageLogs(dir, settings);
  if (!logs.ok()) return logs.status();
  const bool was_interrupted = std::filesystem::exists(UnfinishedMark(dir), error);
  const bool has_gaps = !logs->empty() || was_interrupted;
  const std::vector<Entry> meta = PeekAtMeta(dir).value_or(std::vector<Entry>());
  const absl::StatusOr<bool> has_changed =
      has_gaps || HasValueLog(meta)
          ? OpenOnce(dir, settings, StoredIdentity(meta).topology, has_gaps)
          : false;
  if (!has_changed.ok()) return has_changed.status();
  if (!*has_changed) {
    fmt::print("no log in {} is damaged; nothing was changed\n", dir);
    return absl::OkStatus();
  }
  std::filesystem::remove(UnfinishedMark(dir), error);
  if (logs->empty() && !was_interrupted) fmt::print("the value log in {} is repaired\n", dir);
  if (logs->empty() && was_interrupted)
    fmt::print("an interrupted salvage of {} is now complete\n", dir);
  std::filesystem::remove_all(SuccessorDir(dir), error);  // which the cluster has not taken
  for (const SalvagedLog& log : *logs) {
    fmt::print(
        "{}: kept {} intact write batches; missing: {}. The damaged file is now {}\n", log.path,
        log.entries,
        log.changes == 0 ? "an unknown number of changes" : fmt::format("{} changes", log.changes),
        log.kept_as);
  }
  return absl::OkStatus();
}

}  // namespace kindred
