#include "replica/stripe.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/excused.h"
#include "base/hash.h"
#include "base/prefetch.h"
#include "cache/key_feed.h"
#include "causal/collection_head.h"
#include "replica/stored_entries.h"
#include "replica/stored_group.h"
#include "store/header.h"
#include "store/keys.h"
#include "value/pages.h"

namespace kindred {
namespace {

char FormatFor(const Version& version) {
  if (NeedsFormat5(version.kind, version.payload)) return kFormatOfRedis8;
  const bool is_of_collection = IsCollection(version.kind) || version.kind == Kind::kPage;
  return is_of_collection ? kFormatOfCollections : kFormatOfStrings;
}

bool IsDead(const Record& record) {
  return std::ranges::all_of(record.versions,
                             [](const Version& v) { return v.kind == Kind::kTombstone; });
}

// Whether `logged` is the delta of a page, and `next` what its write has made.
bool IsPageDelta(const Change& logged, const Guarded::Item& write, const Record& next) {
  return logged.what == Change::What::kDelta && logged.kind == Kind::kPage &&
         !next.versions.empty() && next.versions.front().dot == write.dot;
}

bool HasDocument(const Record& record) {
  return std::ranges::any_of(record.versions, [](const Version& version) {
    return version.kind == Kind::kHash || version.kind == Kind::kJson;
  });
}

bool KeepsOutline(const CachedRecord& entry, const Record& after) {
  return entry.is_outline && std::ranges::any_of(after.versions, [&](const Version& version) {
           return version.kind != Kind::kTombstone && version.dot == entry.record.versions[0].dot;
         });
}

void EndOutline(CachedRecord& entry) {
  if (!entry.is_outline) return;
  entry.is_outline = false;
  entry.omitted_bytes = 0;
}

// Nearly always a write replaces all that the record has, and nothing is left to merge.
bool Replaces(const Guarded::Item& item, const Record& record) {
  return item.kept.empty() && KnowsNoMoreThan(record, item.base);
}

Record Replacement(const Guarded::Item& item, Change change) {
  Record next;
  next.context = item.base;
  next.context.Add(item.dot);
  Version& version = next.versions.emplace_back(
      VersionOf(item.dot, std::move(change), item.guarded, item.renamed, item.written));
  if (version.kind == Kind::kTombstone) version.Bury();
  return next;
}

constexpr size_t kRecordBytes = 64;  // about what the store adds, with the names of versions

// A record that is lent without a place in the cache stays in memory until the next, uncounted.
constexpr size_t kUncachedBytesMax = 16u << 10;

// So many actors who have no version any more are worth a round through all replicas.
constexpr size_t kIdleActorsMax = 2;

// A key counts from when it is written until it is deleted or buried; that it has expired is
// noticed when it is buried.
Counts::Number NumberOf(const Record& record) {
  const Version* newest = Newest(record);
  if (newest == nullptr || newest->kind == Kind::kTombstone) return {0, 0};
  return {1, newest->expires_ms != kNever ? 1 : 0, 0, newest->expires_ms};
}

}  // namespace

Stripe::Stripe(Store& store, CacheBudget& budget, ExpiryColumn& expiry_column)
    : store_(store), expiry_column_(expiry_column), cache_(budget) {}

CachedRecord* Stripe::Find(std::string_view key) {
  CachedRecord* entry = cache_.Find(key);
  if (entry == nullptr || !IsWhole(*entry)) return ReadWhole(key, entry);
  ++found_at_hand_;
  return entry;
}

CachedRecord* Stripe::Borrow(std::string_view key) {
  CachedRecord* entry = BorrowOutline(key);
  return entry != nullptr && IsWhole(*entry) ? entry : nullptr;
}

CachedRecord* Stripe::FindToRead(std::string_view key) {
  if (CachedRecord* entry = BorrowOutline(key))
    return IsWhole(*entry) ? entry : ReadWhole(key, entry);
  std::string bytes;
  const Found found = store_.Get(Column::kRecords, key, &bytes);
  return Lend(key, found, bytes);
}

CachedRecord* Stripe::FindUnlocking(std::string_view key, Access access) {
  const bool replaces = access == Access::kReplace;
  if (CachedRecord* entry = access == Access::kRead ? cache_.Borrow(key) : cache_.Find(key)) {
    if (!replaces && !IsWhole(*entry)) return ReadWhole(key, entry);
    ++found_at_hand_;
    return entry;
  }
  const bool omits_body = replaces && MayHaveOutline(key);
  // An absent key ends at a filter, in less time than it takes to release the lock.
  const bool unlocks = !was_absent_;
  const uint64_t ticket = unlocks ? loads_.Begin(key) : 0;
  std::string bytes;
  if (unlocks) mutex_.unlock();
  const Found found =
      omits_body ? store_.GetHeader(key, &bytes) : store_.Get(Column::kRecords, key, &bytes);
  if (unlocks) mutex_.lock();
  was_absent_ = found == Found::kMissing;
  // Another loop may have changed or cached the record meanwhile.
  if (unlocks && (!loads_.End(key, ticket) || cache_.Has(key)))
    return Find(key, [replaces](const Record*) { return replaces; });
  if (access == Access::kRead) return Lend(key, found, bytes);
  return omits_body ? CacheHeader(key, found, bytes) : Cache(key, found, bytes);
}

CachedRecord* Stripe::Lend(std::string_view key, Found found, std::string_view bytes) {
  if (found == Found::kNotInMemory) return nullptr;
  // A command looks its pages up again if it has to wait for one, or changes them.
  if (found == Found::kFound &&
      (IsPageKey(key) || bytes.size() > kUncachedBytesMax || cache_.Admits(key)))
    return Cache(key, found, bytes);
  uncached_.key_bytes.assign(key.begin(), key.end());
  if (found == Found::kMissing && uncached_.record.empty()) return &uncached_;
  std::optional<Record> record = DecodeStoredRecord(found == Found::kFound ? bytes : "");
  if (!record.has_value()) return nullptr;
  uncached_.record = DropUpTo(*std::move(record), flushed_[DbOf(key)]);
  uncached_.settled = false;
  return &uncached_;
}

bool Stripe::OnLoaded(const std::string& key, Found found, std::string_view bytes) {
  CHECK(found != Found::kNotInMemory);
  CachedRecord* entry = cache_.Find(key);
  return (entry != nullptr && !entry->is_outline) || Cache(key, found, bytes, entry) != nullptr;
}

CachedRecord* Stripe::Cache(std::string_view key, Found found, std::string_view bytes,
                            CachedRecord* outline) {
  if (found == Found::kNotInMemory) return nullptr;
  std::optional<Record> record = DecodeStoredRecord(found == Found::kFound ? bytes : "");
  if (!record.has_value()) return nullptr;
  CachedRecord* entry = outline;
  if (outline == nullptr) {
    entry = cache_.Insert(key, *std::move(record));
  } else {
    SLOW_CHECK(DropUpTo(*record, flushed_[DbOf(key)]).Digest() == outline->record.Digest() ||
               Excused(splitting_.store_no_outlines));
    entry->record = *std::move(record);
    EndOutline(*entry);
    cache_.Resized(*entry);
  }
  entry->used = true;
  entry->is_as_stored = true;
  entry->has_body = found == Found::kFound && HasHeader(bytes);
  Normalize(*entry);
  cache_.Trim(store_.durable(), entry);
  return entry;
}

void Stripe::Normalize(CachedRecord& entry) {
  const uint64_t flushed = flushed_[DbOf(entry.key())];
  if (flushed == 0) return;
  if (entry.logged != nullptr) {
    *entry.logged = DropUpTo(std::move(*entry.logged), flushed);
    uncommitted_.insert(&entry);
    entry.is_as_stored = false;
  }
  const bool below = std::any_of(entry.record.context.begin(), entry.record.context.end(),
                                 [&](const Dot& dot) { return dot.time <= flushed; });
  const auto is_flushed = [&](const Version& version) { return HasFlushedTree(version, flushed); };
  if (!below && std::ranges::none_of(entry.record.versions, is_flushed)) return;
  entry.is_as_stored = false;
  entry.record = DropUpTo(std::move(entry.record), flushed);
  if (entry.record.versions.empty()) EndOutline(entry);
  cache_.Resized(entry);
}

void Stripe::AddTo(Batch* batch, CachedRecord& entry, const Record& after, const Change* delta,
                   uint64_t swept_ms) {
  const std::string_view key = entry.key();
  const Record& before = entry.logged != nullptr ? *entry.logged : entry.record;
  const auto parts = SplitRecordKey(key);
  CHECK(parts.has_value());
  const Counts::Number was = NumberOf(before), is = NumberOf(after);
  if (was != is) counts().Fetch(parts->slot, parts->db);
  CHECK(!KeepsOutline(entry, after) || Excused(splitting_.store_no_outlines));
  LogWhole(key, batch);
  if (after.empty() || (is_alone_ && IsDead(after))) {
    DeleteRecord(entry, before, batch);
  } else {
    StoreRecord(entry, before, after, delta, batch);
  }
  const uint64_t omitted_bytes = entry.is_outline ? entry.omitted_bytes : 0;
  batch->dead.bodies += omitted_bytes;
  EndOutline(entry);
  entry.is_as_stored = true;
  loads_.OnChange(key);
  if (stale_.IsIndexed(key)) MarkStale(entry, after, batch);
  expiry_column_.OnChange(key, before, after, batch, swept_ms);

  if (digests_.follows()) ChangeDigest(parts->slot, key, before, after, batch);
  const bool is_own = parts->db == kOwnDatabase;
  if (kept_.follows() && FlaggedDbOf(key) < kDatabases) {
    kept_.OnChange(key, DbOf(key), KeptBytesOf(key, before) + omitted_bytes,
                   KeptBytesOf(key, after), batch);
  }
  if (!is_alone_ && HoldsTooMuch(after)) to_settle_.emplace_back(key);

  if (!is_own) NoteTurnover(StoredBytesOf(key, before) + omitted_bytes, StoredBytesOf(key, after));
  NoteCollections(key, before, after, batch);
  if (was == is || parts->db >= kDatabases) return;
  batch->counts.push_back(CountChangeOf(parts->slot, parts->db, is - was));
  counts_.Apply(batch->counts.back());
}

void Stripe::MarkStale(const CachedRecord& entry, const Record& after, Batch* batch) {
  if (entry.logged != nullptr) stale_.NoteWithdrawal();
  if (HasDocument(entry.record) || HasDocument(after)) stale_.Add(entry.key(), batch);
}

void Stripe::RaiseFormat(char format, Batch* batch) {
  if (format <= format_) return;
  format_ = format;
  batch->Put(Column::kMeta, std::string(kFormatKey), {format_});
}

void Stripe::NoteCollections(std::string_view key, const Record& before, const Record& after,
                             Batch* batch) {
  for (const Version& version : after.versions) {
    if (format_ < kFormatOfRedis8) RaiseFormat(FormatFor(version), batch);
    if (version.kind == Kind::kPage && IsOwnerPage(key.substr(kRecordKeyPrefixBytes)))
      RaiseFormat(kFormatOfValueLog, batch);
  }
  if (!has_collections()) return;
  NoteTreesToReap(key, before, after);
  has_merges_due_ = has_merges_due_ || IsMergeDue(after);
}

void Stripe::ChangeDigest(uint16_t slot, std::string_view key, const Record& before,
                          const Record& after, Batch* batch) {
  const auto stored = [&](const Record& record) {
    return is_alone_ && IsDead(record) ? SlotDigests::Item() : DigestItemOf(key, record);
  };
  const SlotDigests::Item was = stored(before), is = stored(after);
  digests_.OnChange(slot, key, was, is);
  const uint32_t dead = static_cast<uint32_t>(is.is_dead()) - static_cast<uint32_t>(was.is_dead());
  batch->digests.push_back({is.hash - was.hash, dead, slot});
}

void Stripe::FetchForWrite(uint32_t vnode) const {
  const std::initializer_list<const void*> members = {&loads_,         &watched_, &undecided_,
                                                      &logged_deltas_, &flushed_, &digests_,
                                                      &kept_,          &fence_,   &is_alone_};
  for (const void* member : members) Prefetch(member, 1);
  grants_.Fetch(vnode);
}

void Stripe::Write(CachedRecord& entry, Record next, uint64_t swept_ms) {
  if (const uint64_t flushed = flushed_[DbOf(entry.key())])
    next = DropUpTo(std::move(next), flushed);
  Batch batch;
  AddTo(&batch, entry, next, nullptr, swept_ms);
  Shown(entry, std::move(next), store_.Commit(std::move(batch)));
  cache_.Trim(store_.durable(), &entry);
}

uint64_t Stripe::WriteAll(std::span<Writing> all) {
  CHECK(!all.empty());
  Store& store = all.front().stripe->store_;
  Batch batch;
  batch.Reserve(all.size());
  for (Writing& each : all) {
    if (const uint64_t flushed = each.stripe->flushed_[DbOf(each.entry->key())])
      each.next = DropUpTo(std::move(each.next), flushed);
    each.stripe->AddTo(&batch, *each.entry, each.next);
  }
  const uint64_t sequence = store.Commit(std::move(batch));
  for (Writing& each : all) each.stripe->Shown(*each.entry, std::move(each.next), sequence);
  // None of them can go before the batch is durable.
  for (Writing& each : all) each.stripe->cache_.Trim(store.durable(), each.entry);
  return sequence;
}

// `next` is what the store gets with `sequence`, and what is shown from now on.
void Stripe::Shown(CachedRecord& entry, Record&& next, uint64_t sequence) {
  if (next.versions.size() > std::max<size_t>(entry.record.versions.size(), 1)) ++siblings_added_;
  watched_.OnRecord(entry.key(), next);
  if (key_feed_ != nullptr) key_feed_->OnRecord(entry.key(), entry.record, next);
  if (!is_alone_) taken_writes_.OnRecord(entry.key(), entry.record, next);
  entry.sequence = entry.logged_sequence = sequence;
  if (std::exchange(entry.logged, nullptr) != nullptr && !uncommitted_.empty())
    uncommitted_.erase(&entry);
  entry.record = std::move(next);
  entry.settled = false;
  cache_.Resized(entry);
}

void Stripe::Log(CachedRecord& entry, Record* next) {
  CHECK(!entry.is_outline || Excused(splitting_.store_no_outlines));  // Revert needs the value
  AddTo(&to_log_, entry, *next);
  logging_.push_back(&entry);
  entry.logged = next;
  if (NumberOf(*next) != NumberOf(entry.record)) uncommitted_.insert(&entry);
}

void Stripe::CommitLogged() {
  if (logging_.empty()) return;
  const uint64_t sequence = store_.Commit(std::exchange(to_log_, {}));
  for (CachedRecord* entry : logging_) entry->logged_sequence = sequence;
  logging_.clear();
}

bool Stripe::ShowLogged(CachedRecord& entry) {
  if (entry.logged == nullptr) return false;
  Shown(entry, std::move(*entry.logged), entry.logged_sequence);
  return true;
}

void Stripe::Revert(CachedRecord& entry) {
  if (entry.logged == nullptr) return;
  Batch batch;
  AddTo(&batch, entry, entry.record);
  entry.logged_sequence = store_.Commit(std::move(batch));
  entry.logged = nullptr;
  uncommitted_.erase(&entry);
}

Counts Stripe::UncommittedCounts() const {
  Counts counts;
  for (const CachedRecord* entry : uncommitted_) {
    const auto key = SplitRecordKey(entry->key());
    const Counts::Number added = NumberOf(*entry->logged) - NumberOf(entry->record);
    if (key->db < kDatabases) counts.Apply(CountChangeOf(key->slot, key->db, added));
  }
  return counts;
}

void Stripe::ChangeGroup(const Guarded& group, absl::FunctionRef<void(GroupBatch&)> change) {
  if (group_batch_ != nullptr) {
    group_batch_->BeginGroup(group);
    return change(*group_batch_);
  }
  GroupBatch own(store_);
  group_batch_ = &own;
  change(own);
  group_batch_ = nullptr;
  own.Commit();
}

void Stripe::Keep(std::span<CachedRecord* const> entries, const UndecidedGroup& group,
                  std::span<const Change> patches) {
  for (CachedRecord* entry : entries) entry->generation = 0;
  undecided_.Add(group);
  LogEntry(entries, group, patches, &groups_sequence_);
}

void Stripe::LogEntry(std::span<CachedRecord* const> entries, const UndecidedGroup& group,
                      std::span<const Change> patches, uint64_t* sequence) {
  CHECK(entries.size() == group->items.size());
  watched_.OnProposed(*group);
  const auto is_stored = [](const CachedRecord* entry) { return entry->logged == nullptr; };
  if (!std::ranges::all_of(entries, is_stored)) patches = {};
  if (!patches.empty()) logged_deltas_.Add(group, {patches.begin(), patches.end()});
  ChangeGroup(*group, [&](GroupBatch& batch) {
    batch.Log(*group, patches, &places_in_parts_);
    batch.ReportTo(&kept_sequence_);
    if (sequence != nullptr) batch.ReportTo(sequence);
  });
}

// `batch` is about to change the key's stored record. The groups reach the log no later than that.
void Stripe::LogWhole(std::string_view key, Batch* batch) {
  while (const UndecidedGroup group = logged_deltas_.AnyOf(key)) {
    logged_deltas_.Remove(*group);
    GroupBatch own(store_);
    GroupBatch& whole = group_batch_ != nullptr ? *group_batch_ : own;
    whole.LogWhole(*group, &places_in_parts_);
    if (batch != &whole.changes()) whole.Commit();
  }
}

// A part has lost its record only if `kindred salvage` could not save that; it goes with it.
void Stripe::RestoreStoredGroup(Guarded group) {
  bool has_parts = false;
  for (Guarded::Item& item : group.items) {
    if (item.change.what != Change::What::kDelta) continue;
    has_parts = true;
    std::string bytes;
    store_.Load(Column::kRecords, item.key, &bytes);
    if (!CompleteStoredDelta(bytes, &item)) return DropGroup(group);
  }
  const auto whole = std::make_shared<const Guarded>(std::move(group));
  undecided_.Add(whole);
  if (has_parts) logged_deltas_.Add(whole, {});
}

void Stripe::ShowGroup(std::span<CachedRecord* const> entries, const Guarded& group) {
  CHECK(entries.size() == group.items.size());
  ChangeGroup(group, [&](GroupBatch& batch) { AddShown(entries, group, batch); });
  // None of them can go before the batch is durable.
  cache_.Trim(store_.durable(), entries.front());
}

void Stripe::AddShown(std::span<CachedRecord* const> entries, const Guarded& group,
                      GroupBatch& batch) {
  const bool is_share = !group.decision.empty();
  if (!is_share) batch.MarkUrgent();
  const std::vector<Change> logged = logged_deltas_.Remove(group);
  Forget(group, batch);
  ForgetEarlier(group, batch);
  for (size_t i = 0; i < entries.size(); ++i) {
    CachedRecord& entry = *entries[i];
    Record next = Applied(entry.record, group.items[i]);
    if (const uint64_t flushed = flushed_[DbOf(entry.key())])
      next = DropUpTo(std::move(next), flushed);
    const bool has_delta = i < logged.size() && IsPageDelta(logged[i], group.items[i], next);
    AddTo(&batch.changes(), entry, next, has_delta ? &logged[i] : nullptr);
    Shown(entry, std::move(next), std::max(entry.sequence, kept_sequence_));
    entry.logged_sequence = UINT64_MAX;  // keeps it in place for the report
    batch.ReportTo(&entry.logged_sequence);
    if (!is_share) batch.ReportTo(&entry.sequence);
  }
}

// What the group has concluded, and what it was computed from if it writes all of its keys.
void Stripe::ForgetEarlier(const Guarded& group, GroupBatch& batch) {
  std::vector<UndecidedGroup> others;
  for (const Guarded::Item& item : group.items) {
    for (const UndecidedGroup& other : undecided_.Of(item.key)) {
      if (std::ranges::count(others, other) == 0) others.push_back(other);
    }
  }
  if (others.empty()) return;
  absl::flat_hash_map<std::string_view, const Context*> bases;
  for (const Guarded::Item& item : group.items) bases.try_emplace(item.key, &item.base);
  const auto is_covered = [&bases](const Guarded::Item& item) {
    const auto base = bases.find(item.key);
    return base != bases.end() && base->second->Covers(item.dot);
  };
  for (const UndecidedGroup& earlier : others) {
    if (IsConcluded(*earlier, group.concluded) || std::ranges::all_of(earlier->items, is_covered))
      Forget(*earlier, batch);
  }
}

void Stripe::Forget(const Guarded& group, GroupBatch& batch) {
  undecided_.Remove(group);
  logged_deltas_.Remove(group);
  batch.Delete(group, &places_in_parts_);
  batch.ReportTo(&groups_sequence_);
}

void Stripe::DropGroup(const Guarded& group) {
  ChangeGroup(group, [&](GroupBatch& batch) {
    batch.MarkUrgent();
    Forget(group, batch);
  });
}

void Stripe::DropConcluded(const std::vector<Dot>& concluded) {
  for (const Dot& name : concluded) {
    for (const UndecidedGroup& group : undecided_.Named(name)) DropGroup(*group);
  }
}

std::vector<UndecidedGroup> Stripe::UndecidedOf(const CachedRecord& entry) const {
  if (undecided_.empty()) return {};
  std::vector<UndecidedGroup> groups = undecided_.Of(entry.key());
  std::erase_if(groups, [&](const UndecidedGroup& group) {
    const Dot& dot = undecided_.WriteOf(group, entry.key()).dot;
    return dot.time <= flushed_[DbOf(entry.key())] || entry.record.context.Covers(dot);
  });
  return groups;
}

bool Stripe::IsOver(const Guarded& group) {
  return std::ranges::all_of(group.items, [&](const Guarded::Item& item) {
    const Dot& dot = item.dot;
    if (dot.time <= flushed_[DbOf(item.key)]) return true;
    const CachedRecord* entry = Find(item.key, [](const Record*) { return true; });
    return entry != nullptr && entry->record.context.Covers(dot);
  });
}

Record Stripe::Latest(const CachedRecord& entry) const {
  Record latest = entry.record;
  for (const UndecidedGroup& group : UndecidedOf(entry)) {
    const Guarded::Item& item = undecided_.WriteOf(group, entry.key());
    if (!item.is_marker()) latest = Applied(latest, item);
  }
  return latest;
}

// The store forgets those of all stripes: the others are about to do the same.
void Stripe::ForgetDigests() {
  if (!digests_.follows()) return;
  digests_.Forget();
  Batch batch;
  batch.digests.push_back(kForgetDigests);
  store_.Commit(std::move(batch));
}

void Stripe::SetAlone(bool is_alone) {
  if (is_alone_ && !is_alone) {
    // From now on others compare what they hold with what the store has.
    cache_.ForEach([&](CachedRecord& entry) {
      if (!IsDead(entry.record)) return;
      entry.record = Record();
      cache_.Resized(entry);
    });
  }
  // Tombstones that it has stored will go unnoticed.
  if (is_alone && !is_alone_) ForgetDigests();
  is_alone_ = is_alone;
}

bool Stripe::HoldsTooMuch(const Record& record) {
  return !record.empty() &&
         (record.context.size() > record.versions.size() + kIdleActorsMax || IsDead(record));
}

std::optional<uint64_t> Stripe::DigestToSettle(const CachedRecord& entry) const {
  const bool is_quiet = entry.Evictable(store_.durable()) && undecided_.Of(entry.key()).empty();
  if (!is_quiet || !HoldsTooMuch(entry.record)) return {};
  return entry.record.Digest();
}

void Stripe::RaiseFence(uint32_t vnode, uint64_t fence, Batch* batch) {
  if (fence <= fence_) return;
  fence_ = fence;
  std::string key = kFencePrefix, value;
  ByteWriter(&key).U32(vnode);
  ByteWriter(&value).U64(fence);
  batch->Put(Column::kMeta, key, std::move(value));
}

void Stripe::RestoreFence(uint64_t fence) { fence_ = collected_unseen_ = std::max(fence_, fence); }

uint64_t Stripe::ForgottenUpTo(std::string_view key) const {
  return std::max(
      {flushed_[DbOf(key)], collected_unseen_, collected_[Hash64(key) % collected_.size()]});
}

void Stripe::Heed(uint32_t vnode, const DigestTell::Promises& promises) {
  Batch batch;
  RaiseFence(vnode, promises.fence, &batch);
  collected_unseen_ = std::max(collected_unseen_, promises.fence);
  if (const auto log = grants_.Heed(vnode, promises.holder, promises.granted_until)) {
    batch.Put(Column::kMeta, Grants::MetaKey(vnode), log->Encode());
  }
  if (!batch.empty()) grants_sequence_ = store_.Commit(std::move(batch));
}

DigestTell::Promises Stripe::PromisesOf(uint32_t vnode, const Topology& topology) const {
  const Grant& grant = grants_.Of(vnode);
  DigestTell::Promises promises{grant.holder, grant.until, fence_, {}, {}};
  const auto end = std::ranges::find_if(flushed_.rbegin(), flushed_.rend(),
                                        [](uint64_t time) { return time != 0; });
  promises.flushed.assign(flushed_.begin(), end.base());
  for (const UndecidedGroup& group : undecided_.All()) {
    for (const Guarded::Item& item : group->items) {
      if (topology.VnodeOf(SplitRecordKey(item.key)->slot) == vnode) {
        promises.kept.push_back(item.key);
      }
    }
  }
  return promises;
}

void Stripe::Settle(std::span<CachedRecord* const> entries, uint32_t vnode, uint64_t fence) {
  Batch batch;
  RaiseFence(vnode, fence, &batch);
  std::vector<Record> settled;
  settled.reserve(entries.size());
  batch.Reserve(entries.size());
  for (CachedRecord* entry : entries) {
    uint64_t& collected = collected_[Hash64(entry->key()) % collected_.size()];
    for (const Dot& dot : entry->record.context) collected = std::max(collected, dot.time);
    AddTo(&batch, *entry, settled.emplace_back(Settled(entry->record)));
  }
  const uint64_t sequence = store_.Commit(std::move(batch));
  for (size_t i = 0; i < entries.size(); ++i) {
    Shown(*entries[i], std::move(settled[i]), sequence);
  }
}

bool Stripe::BuryExpired(CachedRecord& entry, uint64_t now_ms, uint64_t swept_ms) {
  Record next = entry.record;
  if (!kindred::BuryExpired(&next, now_ms)) return false;
  Write(entry, std::move(next), swept_ms);
  return true;
}

void Stripe::DropExpiryEntry(std::string_view key) {
  Batch batch;
  batch.Delete(Column::kExpiry, key);
  store_.Commit(std::move(batch));
}

Grants::Answer Stripe::OnPrepare(uint32_t vnode, uint64_t actor, uint64_t from, uint64_t until) {
  const Grants::Answer answer = grants_.OnPrepare(vnode, actor, from, until);
  if (answer.log.has_value()) {
    Batch batch;
    batch.Put(Column::kMeta, Grants::MetaKey(vnode), answer.log->Encode());
    grants_sequence_ = store_.Commit(std::move(batch));
  }
  return answer;
}

uint64_t Stripe::Flush(uint8_t db, uint64_t time) {
  CHECK(db < kDatabases);
  if (time <= flushed_[db]) return 0;
  flushed_[db] = time;
  digests_.Forget();  // the store does with the watermark
  Batch batch;
  for (const auto& [where, number] : counts().all()) {
    if (where.second == db) batch.counts.push_back({where.first, db, 0, 0, true});
  }
  kept_.Flush(db);
  // Entries pass through the flush here, once, also those that somebody holds on to. What is later
  // than the flush lives on and counts again; it is as good as always still in the cache.
  cache_.ForEach([&](CachedRecord& entry) {
    if (DbOf(entry.key()) != db) return;
    Normalize(entry);
    const Record& stored = entry.logged != nullptr ? *entry.logged : entry.record;
    const Counts::Number is = NumberOf(stored);
    if (is.keys == 0) return;
    if (kept_.follows()) kept_.OnChange(entry.key(), db, 0, KeptBytesOf(entry), &batch);
    if (IsPageKey(entry.key())) return;
    batch.counts.push_back(CountChangeOf(SplitRecordKey(entry.key())->slot, db, is));
  });
  for (const CountChange& change : batch.counts) counts_.Apply(change);
  for (const UndecidedGroup& group : undecided_.All()) {
    const bool dead = std::ranges::all_of(group->items, [&](const Guarded::Item& item) {
      return item.dot.time <= flushed_[DbOf(item.key)];
    });
    if (dead) DropGroup(*group);
  }
  return batch.counts.empty() ? 0 : store_.Commit(std::move(batch));
}

void Stripe::DropFlushed(uint64_t as_of, std::span<const Entry* const> stored) {
  Batch batch;
  std::vector<CachedRecord*> entries;
  for (const Entry* each : stored) {
    CachedRecord* entry = FindAsOf(as_of, each->key, each->value);
    if (entry == nullptr || !entry->record.empty() || entry->logged != nullptr) continue;
    const RecordHeader dead = HeaderOfEntry(*each);
    expiry_column_.OnChange(each->key, dead.outline(), Record(), &batch);
    LogWhole(each->key, &batch);
    DeleteRecord(*entry, dead.outline(), &batch);
    batch.dead.bodies += dead.omitted_bytes();
    ++entry->pins;
    entries.push_back(entry);
  }
  if (entries.empty()) return;
  const uint64_t sequence = store_.Commit(std::move(batch));
  for (CachedRecord* entry : entries) {
    entry->logged_sequence = sequence;
    --entry->pins;
  }
}

std::optional<uint64_t> Stripe::RootOf(std::pair<uint16_t, uint16_t> slots) {
  bool keeps_groups = false;
  undecided_.ForRange(RecordKeyOf({slots.first, 0, 0, {}}),
                      RecordKeyOf({static_cast<uint16_t>(slots.second + 1), 0, 0, {}}),
                      [&](const std::string&, const auto&) { keeps_groups = true; });
  const auto sums = keeps_groups ? std::nullopt : digests_.Of(slots.first, slots.second);
  if (!sums.has_value()) return {};
  return std::accumulate(sums->begin(), sums->end(), uint64_t{0});
}

void Stripe::CountedUpTo(uint64_t number, uint16_t slot, const std::string& next) {
  std::vector<std::string> dead = digests_.CountedUpTo(number, slot, next);
  if (!is_alone_) std::ranges::move(dead, std::back_inserter(to_settle_));
}

bool Stripe::EndCount(uint64_t number, uint16_t slot) {
  CountedUpTo(number, slot, {});
  const auto totals = digests_.EndCount(number, slot);
  if (!totals.has_value()) return true;
  if (is_alone_) digests_.Forget(slot);  // nobody compares
  std::array<Counts::Number, kDatabases> by_db{};
  for (const auto& [db, live] : totals->live) {
    if (db < kDatabases) by_db[db] = {live.keys, live.with_expiry, 0, live.expires_sum};
  }
  Batch batch;
  if (!is_alone_)
    batch.digests.push_back({totals->sum, totals->dead, slot, DigestChange::What::kSet});
  const bool may_have_keys = !totals->live.empty() || counts().MayHave(slot);
  for (uint8_t db = 0; may_have_keys && db < kDatabases; ++db) {
    if (by_db[db] == counts().Of(slot, db)) continue;
    batch.counts.push_back(CountChangeOf(slot, db, by_db[db]));
    batch.counts.back().reset = true;
    counts_.Apply(batch.counts.back());
  }
  if (!batch.counts.empty() || !batch.digests.empty()) store_.Commit(std::move(batch));
  return !totals->corrects;
}

size_t StoredBytesOf(std::string_view record_key, const Record& record) {
  if (IsDead(record)) return 0;
  size_t bytes = kRecordBytes + record_key.size();
  for (const Version& version : record.versions) bytes += version.payload.size();
  return bytes;
}

size_t KeptBytesOf(std::string_view record_key, const Record& record) {
  if (IsPageKey(record_key)) return 0;
  size_t bytes = StoredBytesOf(record_key, record);
  for (const Version& version : record.versions) {
    const CollectionHead head = CollectionHead::Of(version);
    bytes += head.page_bytes + head.pages * (kRecordBytes + record_key.size());
  }
  return bytes;
}

size_t KeptBytesOf(const CachedRecord& entry) {
  return KeptBytesOf(entry.key(), entry.logged != nullptr ? *entry.logged : entry.record) +
         entry.omitted_bytes;
}

uint64_t HashOf(std::string_view record_key, const Record& record) {
  return record.empty() ? 0 : Hash64(record_key, record.Digest());
}

SlotDigests::Item DigestItemOf(std::string_view record_key, const Record& record) {
  const Version* newest = Newest(record);
  const bool is_live = newest != nullptr && newest->kind != Kind::kTombstone;
  return {HashOf(record_key, record), is_live, is_live ? newest->expires_ms : kNever,
          FlaggedDbOf(record_key)};
}

Record Applied(const Record& record, const Guarded::Item& item) {
  if (!item.is_marker())
    return Replaces(item, record) ? Replacement(item, item.change) : Merge(record, RecordOf(item));
  Record marked = record;
  // The dot covers its actor's earlier writes, which a record must not claim if it lacks them.
  const uint64_t actor = item.dot.actor;
  if (record.context.TimeOf(actor) >= item.base.TimeOf(actor)) marked.context.Add(item.dot);
  return marked;
}

bool ReplacesWhole(const Guarded::Item& item, const Record* record) {
  return IsWholeChange(item.change) && (record == nullptr || Replaces(item, *record));
}

Record TakeApplied(const Record& record, Guarded::Item& item) {
  return Replaces(item, record) ? Replacement(item, std::move(item.change)) : Applied(record, item);
}

Record RecordOf(Guarded::Item item) {
  Record record =
      Put(Record(), item.base,
          VersionOf(item.dot, std::move(item.change), item.guarded, item.renamed, item.written));
  std::ranges::move(item.kept, std::back_inserter(record.versions));
  return record;
}

}  // namespace kindred
