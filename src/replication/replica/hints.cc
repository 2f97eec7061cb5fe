#include "replica/hints.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "replica/stored_entries.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr size_t kTargetBytes = 40;
constexpr uint8_t kHintFormat = 1;
constexpr uint8_t kOnlyCopy = 1;

size_t BytesOf(std::string_view key, const Record& record) {
  constexpr size_t kHintBytes = 100;  // about what is around it
  return kHintBytes + key.size() + record.MemoryBytes();
}

std::string Encode(const Record& record, uint64_t since_ms, bool is_only_copy) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kHintFormat);
  out.U8(is_only_copy ? kOnlyCopy : 0);
  out.U64(since_ms);
  record.Encode(out);
  return bytes;
}

}  // namespace

Hints::Hints(Store& store, const Limits& limits) : store_(store), limits_(limits) { Load(); }

bool Hints::Decode(std::string_view key, std::string_view value, Kept* kept) {
  ByteReader in(value);
  if (key.size() < kTargetBytes || !IsRecordKey(key.substr(kTargetBytes))) return false;
  if (in.U8() != kHintFormat) return false;
  kept->is_only_copy = (in.U8() & kOnlyCopy) != 0;
  kept->since_ms = in.U64();
  return Record::Decode(in, &kept->record) && in.AtEnd();
}

bool Hints::IsValidEntry(std::string_view key, std::string_view value) {
  Kept kept;
  return Decode(key, value, &kept);
}

std::pair<std::string, Record> Hints::DecodeEntry(const Entry& entry) {
  Kept kept;
  Decode(entry.key, entry.value, &kept);
  return {entry.key.substr(kTargetBytes), std::move(kept.record)};
}

void Hints::Load() {
  ScanRequest request;
  request.column = Column::kHints;
  while (true) {
    const Page page = store_.Scan(request);
    for (const Entry& entry : page) {
      Kept kept;
      if (!Decode(entry.key, entry.value, &kept)) continue;  // a real store has refused to open
      Put(entry.key.substr(0, kTargetBytes), entry.key.substr(kTargetBytes), std::move(kept));
    }
    if (page.next.empty()) return;
    request.from = page.next;
  }
}

void Hints::Put(const std::string& target, const std::string& key, Kept kept) {
  Target& of = by_target_[target];
  if (of.hints.empty()) of.since_ms = kept.since_ms;
  of.since_ms = std::min(of.since_ms, kept.since_ms);
  Kept& place = of.hints[key];
  if (place.number == 0) count_.fetch_add(1, std::memory_order_release);
  kept.number = ++last_number_;
  kept.bytes = BytesOf(key, kept.record);
  bytes_ += kept.bytes - place.bytes;
  of.bytes += kept.bytes - place.bytes;
  place = std::move(kept);
}

void Hints::Commit(Batch batch) {
  sequence_.store(store_.Commit(std::move(batch)), std::memory_order_release);
}

std::optional<uint64_t> Hints::Keep(std::span<const std::string> targets, const std::string& key,
                                    const Record& record, bool is_only_copy, uint64_t time_ms,
                                    uint64_t epoch) {
  std::lock_guard lock(mutex_);
  const Version* newest = Newest(record);
  const size_t more = targets.size() * BytesOf(key, record);
  const bool is_late = newest == nullptr || newest->dot.time < refused_before_ || epoch < epoch_;
  if (is_late || bytes_ + more > limits_.bytes_max) {
    refused_.fetch_add(1, std::memory_order_relaxed);
    return std::nullopt;
  }
  Batch batch;
  for (const std::string& target : targets)
    Add(target, key, {record, time_ms, is_only_copy}, &batch);
  Commit(std::move(batch));
  return sequence();
}

void Hints::Add(const std::string& target, const std::string& key, Kept next, Batch* batch) {
  const auto of = by_target_.find(target);
  if (of != by_target_.end()) {
    const auto before = of->second.hints.find(key);
    if (before != of->second.hints.end()) {
      batch->dead.hints += before->second.bytes;
      next.record = Merge(before->second.record, next.record);
      next.since_ms = std::min(next.since_ms, before->second.since_ms);
      next.is_only_copy = next.is_only_copy || before->second.is_only_copy;
    }
  }
  batch->Put(Column::kHints, target + key, Encode(next.record, next.since_ms, next.is_only_copy));
  Put(target, key, std::move(next));
}

void Hints::Readdress(const std::string& target, const std::string& key,
                      std::span<const std::string> targets) {
  std::lock_guard lock(mutex_);
  const auto of = by_target_.find(target);
  if (of == by_target_.end()) return;
  const auto hint = of->second.hints.find(key);
  if (hint == of->second.hints.end()) return;
  Batch batch;
  for (const std::string& other : targets) Add(other, key, hint->second, &batch);
  Remove(of, hint, &batch);
  if (of->second.hints.empty()) by_target_.erase(of);
  Commit(std::move(batch));
}

Hints::Told Hints::Of(std::string_view key) const {
  Told told;
  if (IsEmpty()) return told;
  std::lock_guard lock(mutex_);
  for (const auto& [id, target] : by_target_) {
    const auto found = target.hints.find(key);
    if (found != target.hints.end()) told.record = Merge(told.record, found->second.record);
  }
  told.after = sequence();
  return told;
}

std::optional<std::string> Hints::FindKey(
    const std::function<bool(std::string_view)>& is_it) const {
  if (IsEmpty()) return std::nullopt;
  std::lock_guard lock(mutex_);
  for (const auto& [id, target] : by_target_) {
    for (const auto& [key, kept] : target.hints) {
      if (is_it(key)) return key;
    }
  }
  return std::nullopt;
}

void Hints::RefuseBefore(uint64_t time) {
  std::lock_guard lock(mutex_);
  refused_before_ = std::max(refused_before_, time);
}

void Hints::RefuseBeforeEpoch(uint64_t epoch) {
  std::lock_guard lock(mutex_);
  epoch_ = epoch;
}

std::vector<std::string> Hints::Targets() const {
  std::vector<std::string> targets;
  if (IsEmpty()) return targets;
  std::lock_guard lock(mutex_);
  for (const auto& [id, target] : by_target_) targets.push_back(id);
  return targets;
}

std::optional<Hints::Due> Hints::Next(std::string_view target, std::string_view after) const {
  std::lock_guard lock(mutex_);
  const auto of = by_target_.find(target);
  if (of == by_target_.end()) return std::nullopt;
  const auto next = of->second.hints.upper_bound(after);
  if (next == of->second.hints.end()) return std::nullopt;
  return Due{next->first, next->second.record, next->second.number, next->second.bytes};
}

Hints::ByKey::iterator Hints::Remove(ByTarget::iterator target, ByKey::iterator hint,
                                     Batch* batch) {
  batch->Delete(Column::kHints, target->first + hint->first);
  batch->dead.hints += hint->second.bytes;
  bytes_ -= hint->second.bytes;
  target->second.bytes -= hint->second.bytes;
  count_.fetch_sub(1, std::memory_order_release);
  return target->second.hints.erase(hint);
}

void Hints::Drop(std::string_view target, std::string_view key, uint64_t number) {
  std::lock_guard lock(mutex_);
  const auto of = by_target_.find(target);
  if (of == by_target_.end()) return;
  const auto hint = of->second.hints.find(key);
  if (hint == of->second.hints.end() || hint->second.number != number) return;
  Batch batch;
  Remove(of, hint, &batch);
  if (of->second.hints.empty()) by_target_.erase(of);
  Commit(std::move(batch));
}

void Hints::GiveUpLate(uint64_t time_ms) {
  if (IsEmpty()) return;
  std::lock_guard lock(mutex_);
  Batch batch;
  for (auto target = by_target_.begin(); target != by_target_.end();) {
    ByKey& hints = target->second.hints;
    for (auto hint = hints.begin(); hint != hints.end();) {
      const Kept& kept = hint->second;
      const bool is_late = time_ms > kept.since_ms + limits_.window_ms && !kept.is_only_copy;
      hint = is_late ? Remove(target, hint, &batch) : std::next(hint);
    }
    target = hints.empty() ? by_target_.erase(target) : std::next(target);
  }
  given_up_.fetch_add(batch.size(), std::memory_order_relaxed);
  if (!batch.empty()) Commit(std::move(batch));
}

void Hints::Flush(uint8_t db, uint64_t time) {
  if (IsEmpty() || time == 0) return;
  std::lock_guard lock(mutex_);
  Batch batch;
  for (auto target = by_target_.begin(); target != by_target_.end();) {
    ByKey& hints = target->second.hints;
    for (auto hint = hints.begin(); hint != hints.end();) {
      const bool is_of_db = DbOf(hint->first) == db;
      if (is_of_db) hint->second.record = DropUpTo(std::move(hint->second.record), time);
      const bool is_dead = is_of_db && hint->second.record.versions.empty();
      hint = is_dead ? Remove(target, hint, &batch) : std::next(hint);
    }
    target = hints.empty() ? by_target_.erase(target) : std::next(target);
  }
  if (!batch.empty()) Commit(std::move(batch));
}

std::vector<Hints::Figures> Hints::figures() const {
  std::vector<Figures> all;
  std::lock_guard lock(mutex_);
  for (const auto& [id, target] : by_target_) {
    all.push_back({id, target.hints.size(), target.bytes, target.since_ms});
  }
  return all;
}

}  // namespace kindred
