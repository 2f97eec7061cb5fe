#include "store/memory_store.h"

#include <utility>

#include "base/check.h"
#include "store/header.h"
#include "store/patch.h"

namespace kindred {
namespace {

class MapSnapshot final : public ColumnSnapshot {
 public:
  using Entries = std::map<std::string, std::string, std::less<>>;

  explicit MapSnapshot(const Entries& entries) : entries_(entries) {}

  bool Get(std::string_view key, std::string* value) override {
    const auto found = entries_.find(key);
    if (found != entries_.end()) *value = found->second;
    return found != entries_.end();
  }
  void Scan(std::string_view from, std::string_view until, Visit visit) override {
    auto it = entries_.lower_bound(from);
    while (it != entries_.end() && it->first < until && visit(it->first, it->second)) ++it;
  }

 private:
  const Entries& entries_;
};

}  // namespace

uint64_t MemoryStore::Commit(Batch batch) {
  ++queued_;
  queue_.push_back({queued_, std::move(batch)});
  return queued_;
}

bool MemoryStore::NeedsDisk() {
  return not_in_memory_chance_ > 0 && random_.Chance(not_in_memory_chance_);
}

Found MemoryStore::Get(Column column, std::string_view key, std::string* value) {
  return NeedsDisk() ? Found::kNotInMemory : Load(column, key, value);
}

Found MemoryStore::GetHeader(std::string_view key, std::string* value) {
  return NeedsDisk() ? Found::kNotInMemory : LoadEntry(Column::kRecords, key, value);
}

Found MemoryStore::Load(Column column, std::string_view key, std::string* value) {
  const Found found = LoadEntry(column, key, value);
  if (found == Found::kFound && column == Column::kRecords) AppendBody(columns_, key, value);
  return found;
}

void MemoryStore::AppendBody(const Columns& columns, std::string_view key, std::string* value) {
  if (!HasHeader(*value)) return;
  const auto& bodies = columns[static_cast<size_t>(Column::kBodies)];
  if (const auto body = bodies.find(key); body != bodies.end()) value->append(body->second);
  ++bodies_read_;
}

std::vector<std::string> MemoryStore::LoadHeaders(std::span<const std::string_view> keys) {
  std::vector<std::string> values(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) LoadEntry(Column::kRecords, keys[i], &values[i]);
  return values;
}

Found MemoryStore::LoadEntry(Column column, std::string_view key, std::string* value) const {
  const auto& entries = columns_[static_cast<size_t>(column)];
  auto it = entries.find(key);
  if (it == entries.end()) return Found::kMissing;
  *value = it->second;
  return Found::kFound;
}

std::vector<std::string> MemoryStore::LoadAll(Column column,
                                              std::span<const std::string_view> keys) {
  std::vector<std::string> values(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) Load(column, keys[i], &values[i]);
  return values;
}

bool MemoryStore::Freeze(uint64_t snapshot, uint64_t) {
  snapshots_[snapshot] = {columns_, digests_};
  frozen_for_.insert(snapshot);
  return true;
}

std::optional<Page> MemoryStore::ScanSnapshot(uint64_t snapshot, const ScanRequest& request) {
  const auto found = snapshots_.find(snapshot);
  if (found == snapshots_.end()) return std::nullopt;
  return ScanColumns(found->second.first, request);
}

std::optional<StoredDigests> MemoryStore::DigestsOfSnapshot(uint64_t snapshot) {
  const auto found = snapshots_.find(snapshot);
  if (found == snapshots_.end()) return std::nullopt;
  return found->second.second;
}

void MemoryStore::ReleaseSnapshot(uint64_t snapshot) {
  Thaw(snapshot);
  snapshots_.erase(snapshot);
}

Page MemoryStore::Scan(const ScanRequest& request) { return ScanColumns(columns_, request); }

void MemoryStore::ReadColumn(Column column, ReadSnapshot read) {
  MapSnapshot snapshot(columns_[static_cast<size_t>(column)]);
  read(snapshot);
}

Page MemoryStore::ScanColumns(const Columns& columns, const ScanRequest& request) {
  const auto& entries = columns[static_cast<size_t>(request.column)];
  Page page;
  size_t read = 0, bytes = 0;
  for (auto it = entries.lower_bound(request.from); it != entries.end(); ++it) {
    if (!request.until.empty() && it->first >= request.until) break;
    if (request.skip_to != nullptr && !request.skip_to(it->first).empty()) continue;
    if (read++ >= request.entries_max || bytes > request.bytes_max) {
      page.next = it->first;
      break;
    }
    if (request.takes != nullptr && !request.takes(it->first)) {
      bytes += it->first.size() + it->second.size();
      continue;
    }
    page.push_back({it->first, it->second});
    if (request.column == Column::kRecords && !request.omits_bodies)
      AppendBody(columns, it->first, &page.back().value);
    bytes += it->first.size() + page.back().value.size();
  }
  return page;
}

void MemoryStore::SyncUpTo(uint64_t sequence) {
  CHECK(sequence <= queued_);
  if (!frozen_for_.empty()) return;
  while (!queue_.empty() && queue_.front().sequence <= sequence) ApplyFront();
}

void MemoryStore::Crash(Random& random) {
  size_t survivors = random.Below(queue_.size() + 1);
  for (size_t i = 0; i < survivors; ++i) ApplyFront();
  queue_.clear();
  snapshots_.clear();
  frozen_for_.clear();
}

void MemoryStore::ApplyFront() {
  Queued& front = queue_.front();
  for (size_t i = 0; i < front.batch.size(); ++i) {
    const Batch::Change change = front.batch[i];
    std::string key(change.key);
    auto& entries = columns_[static_cast<size_t>(change.column)];
    if (change.what == Batch::What::kDelete) {
      entries.erase(key);
    } else if (change.what == Batch::What::kDeleteRange) {
      entries.erase(entries.lower_bound(key), entries.lower_bound(change.value));
    } else if (change.what == Batch::What::kPatch) {
      const bool fits = ApplyPatch(change.value, &entries[key]);
      CHECK(fits);  // this disk has no gaps
    } else {
      entries.insert_or_assign(std::move(key), std::string(change.value));
    }
  }
  for (const CountChange& change : front.batch.counts) counts_.Apply(change);
  for (const DigestChange& change : front.batch.digests) digests_.Apply(change);
  for (const KeptChange& change : front.batch.kept) kept_.Apply(change);
  durable_ = front.sequence;
  queue_.pop_front();
}

}  // namespace kindred
