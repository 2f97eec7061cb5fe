#include "indexing/indexes.h"

#include <utility>

#include "store/keys.h"

namespace kindred {

Indexes::Indexes(const Deps& deps, const Topology& topology)
    : deps_(deps), vectors_(deps.settings.cache_bytes), snapshot_(std::make_shared<Snapshot>()) {
  for (uint32_t i = 0; i < deps_.stripes.size(); ++i)
    deps_.stripes[i].stale().set_backlog(&deps_.stripes.index_backlog());
  if (!Sabotaged(deps_.settings.rules.restore_marks)) RestoreMarks(topology);
  RestoreBuilds();
  MarkKeysOf(Current());
}

void Indexes::RestoreMarks(const Topology& topology) {
  for (std::string from = kStaleMarkPrefix; !from.empty();) {
    const Page page = deps_.store.Scan({Column::kSearch, from, kIndexBuildsKey});
    for (const Entry& mark : page) {
      const uint32_t vnode = topology.VnodeOf(SplitRecordKey(mark.value)->slot);
      deps_.stripes.OfVnode(vnode).stale().Restore(mark.key, mark.value);
    }
    from = page.next;
  }
}

void Indexes::RestoreBuilds() {
  std::string bytes;
  if (deps_.store.Load(Column::kSearch, kIndexBuildsKey, &bytes) != Found::kFound) return;
  if (auto builds = DecodeBuilds(bytes)) return set_builds(*std::move(builds));
  Batch batch;
  batch.DeleteRange(Column::kSearch, kIndexBuildsKey, kIndexDataEnd);
  deps_.store.Commit(std::move(batch));
}

Catalogs Indexes::Decode(std::string_view section) const {
  if (Sabotaged(deps_.settings.rules.search_flushes)) return Catalogs::Decode(section, {});
  return Catalogs::Decode(section, deps_.flushes.flushed());
}

std::shared_ptr<const Indexes::Snapshot> Indexes::Current() {
  std::lock_guard lock(mutex_);
  uint64_t inputs = deps_.roster.generation();
  for (uint8_t db = 0; db < kDatabases; ++db) inputs += deps_.flushes.flushed(db);
  if (std::exchange(inputs_, inputs) == inputs) return snapshot_;
  const Catalogs catalogs = Decode(deps_.roster.snapshot().roster->indexes());
  if (catalogs.Encode() != snapshot_->catalogs.Encode()) {
    snapshot_ =
        std::make_shared<Snapshot>(Snapshot{catalogs, catalogs.Prefixes(), snapshot_->version + 1});
  }
  return snapshot_;
}

void Indexes::MarkKeysOf(const std::shared_ptr<const Snapshot>& snapshot) {
  std::shared_ptr<const IndexedPrefixes> prefixes;
  if (!snapshot->prefixes.empty()) prefixes = {snapshot, &snapshot->prefixes};
  for (uint32_t i = 0; i < deps_.stripes.size(); ++i) {
    std::lock_guard lock(deps_.stripes[i].mutex());
    deps_.stripes[i].stale().set_prefixes(prefixes);
  }
}

IndexBuild Indexes::BuildOf(uint64_t data_id) const {
  std::lock_guard lock(mutex_);
  const auto found = builds_.find(data_id);
  return found == builds_.end() ? IndexBuild() : found->second;
}

IndexBuilds Indexes::builds() const {
  std::lock_guard lock(mutex_);
  return builds_;
}

void Indexes::set_builds(IndexBuilds builds) {
  std::lock_guard lock(mutex_);
  builds_ = std::move(builds);
}

std::vector<Indexes::Status> Indexes::Statuses() {
  std::vector<Status> statuses;
  for (const DbIndex& each : Current()->catalogs.All()) {
    const search::IndexDefinition& index = *each.definition;
    statuses.push_back(
        {each, BuildOf(index.data_id()).FractionOf(index), vectors_.BytesOf(index.data_id())});
  }
  return statuses;
}

bool Indexes::MayMarkKeys(const CommandRow& row, Args args, uint8_t db) {
  const bool is_script = row.kind == RowKind::kScript && (row.flags & kFlagReadonly) == 0;
  const bool writes_documents =
      (row.flags & kFlagWrite) != 0 && (row.acl & (kAclHash | kAclJson | kAclKeyspace)) != 0;
  if (!is_script && !writes_documents) return false;
  const auto snapshot = Current();
  const search::Catalog& catalog = snapshot->catalogs[db];
  if (is_script) return !catalog.empty();  // it need not declare its keys
  const KeyRange keys = KeysOf(row, args);
  for (size_t i = 0; i < keys.count; ++i) {
    if (catalog.Covers(args[keys.At(i)])) return true;
  }
  return false;
}

}  // namespace kindred
