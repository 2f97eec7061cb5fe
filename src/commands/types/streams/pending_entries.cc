#include "streams/pending_entries.h"

#include <algorithm>

#include "base/bytes.h"
#include "streams/named_records.h"
#include "tree/node.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr size_t kPendingRunEntries = 256;  // that are put in one edit of a tree

std::string EncodePending(const PendingEntry& entry) {
  std::string value;
  ByteWriter out(&value);
  out.Varint(entry.consumer);
  out.Varint(entry.delivery_ms);
  out.Varint(entry.deliveries);
  if (entry.release != 0) out.Varint(entry.release);
  return value;
}

PendingEntry DecodePending(const Tree::Entry& stored) {
  ByteReader in(stored.value);
  const PendingEntry entry = {IdOfKey(stored.key, 1), in.Varint(), in.Varint(), in.Varint(),
                              in.remaining() > 0 ? in.Varint() : 0};
  if (!in.AtEnd() || entry.consumer == PendingEntries::kAnyConsumer) FailAsDamaged();
  return entry;
}

}  // namespace

PendingEntries::PendingEntries(Stream stream, uint64_t group)
    : stream_(stream),
      by_group_(stream.tree(StreamTree::kPendingByGroup)),
      by_consumer_(stream.tree(StreamTree::kPendingByConsumer)),
      by_time_(stream.tree(StreamTree::kPendingByTime)),
      group_(group) {}

Tree& PendingEntries::TreeOf(uint64_t consumer) const {
  return consumer == kAnyConsumer ? by_group_ : by_consumer_;
}

std::string PendingEntries::KeyOf(StreamId id, uint64_t consumer) const {
  if (consumer == kAnyConsumer) return OrderedKey({group_, id.ms, id.sequence});
  return OrderedKey({group_, consumer, id.ms, id.sequence});
}

RankRange PendingEntries::Ranks(StreamIdRange range, uint64_t consumer) const {
  const std::string behind_last = KeyOf(range.last, consumer) + '\0';
  return RanksBetweenKeys(TreeOf(consumer), KeyOf(range.first, consumer), behind_last);
}

PendingEntries::Place PendingEntries::PlaceOf(StreamId id) const {
  const std::string key = KeyOf(id, kAnyConsumer);
  const uint64_t rank = by_group_.LowerBound(key);
  if (rank == by_group_.size()) return {rank, std::nullopt};
  const Tree::Entry stored = by_group_.At(rank);
  if (stored.key != key) return {rank, std::nullopt};
  return {rank, DecodePending(stored)};
}

std::optional<StreamIdRange> PendingEntries::Bounds() const {
  const RankRange ranks = Ranks({}, kAnyConsumer);
  if (ranks.size() == 0) return std::nullopt;
  return StreamIdRange{IdOfKey(by_group_.KeyAt(ranks.from), 1),
                       IdOfKey(by_group_.KeyAt(ranks.to - 1), 1)};
}

std::optional<PendingEntry> PendingEntries::Find(StreamId id) const { return PlaceOf(id).entry; }

std::vector<PendingEntry> PendingEntries::List(StreamIdRange range, uint64_t count,
                                               uint64_t consumer) const {
  std::vector<PendingEntry> entries;
  const auto add = [&](const Tree::Entry& stored) {
    const std::optional<PendingEntry> entry =
        consumer == kAnyConsumer ? DecodePending(stored) : Find(IdOfKey(stored.key, 2));
    if (!entry.has_value()) FailAsDamaged();
    entries.push_back(*entry);
  };
  const RankRange ranks = Ranks(range, consumer);
  const uint64_t to = ranks.from + std::min(count, ranks.size());
  if (consumer != kAnyConsumer && to > ranks.from + 1) {
    // Without entries of other consumers among them, none has to be looked up.
    const StreamIdRange its = {IdOfKey(by_consumer_.KeyAt(ranks.from), 2),
                               IdOfKey(by_consumer_.KeyAt(to - 1), 2)};
    if (Ranks(its, kAnyConsumer).size() == to - ranks.from) return List(its, count);
  }
  TreeOf(consumer).Scan(ranks.from, to, Tree::Order::kAscending, add);
  return entries;
}

void PendingEntries::TakeFromConsumer(const PendingEntry& entry) {
  const std::string key = KeyOf(entry.id, entry.consumer);
  const uint64_t rank = by_consumer_.LowerBound(key);
  if (rank == by_consumer_.size() || by_consumer_.KeyAt(rank) != key) FailAsDamaged();
  by_consumer_.Erase(rank);
}

bool PendingEntries::IsKeptByTime() const {
  return !by_time_.empty() && RanksOfScope(by_time_, group_).size() > 0;
}

std::string PendingEntries::TimeKeyOf(const PendingEntry& entry) const {
  return OrderedKey({group_, 1, entry.delivery_ms, entry.release, entry.id.ms, entry.id.sequence});
}

void PendingEntries::KeepByTime() {
  if (IsKeptByTime()) return;
  std::vector<Tree::OwnedEntry> stored = {{OrderedKey({group_, 0}), {}}};
  for (const PendingEntry& entry : List({}, UINT64_MAX)) stored.push_back({TimeKeyOf(entry), {}});
  std::ranges::sort(stored, {}, &Tree::OwnedEntry::key);
  const uint64_t rank = by_time_.LowerBound(stored.front().key);
  by_time_.ReplaceRange(rank, rank, stored);
}

void PendingEntries::TakeFromTimes(const PendingEntry& entry) {
  if (!IsKeptByTime()) return;
  const std::string key = TimeKeyOf(entry);
  const uint64_t rank = by_time_.LowerBound(key);
  if (rank == by_time_.size() || by_time_.KeyAt(rank) != key) FailAsDamaged();
  by_time_.Erase(rank);
}

// The batches double, so a long search that misses pages is repeated only O(log n) times.
std::vector<PendingEntry> PendingEntries::ListIdle(uint64_t idle_ms, uint64_t count,
                                                   uint64_t now_ms) {
  KeepByTime();
  if (idle_ms > now_ms) return {};
  // A delivery that seems to lie ahead, by another node's clock, has been idle for 0 ms.
  RankRange rest = RanksBetweenKeys(
      by_time_, OrderedKey({group_, 1}),
      idle_ms == 0 ? OrderedKey({group_, 2}) : OrderedKey({group_, 1, now_ms - idle_ms + 1}));
  std::vector<PendingEntry> idle;
  const auto add = [&](const Tree::Entry& stored) {
    const StreamId id = IdOfKey(stored.key, 4);
    if (idle.size() == count || !stream_.Contains(id)) return;
    const std::optional<PendingEntry> entry = Find(id);
    if (!entry.has_value()) FailAsDamaged();
    idle.push_back(*entry);
  };
  for (uint64_t batch = count; idle.size() < count && rest.size() > 0; batch *= 2) {
    batch = std::min(batch, rest.size());
    by_time_.Scan(rest.from, rest.from + batch, Tree::Order::kAscending, add);
    rest.from += batch;
  }
  return idle;
}

void PendingEntries::Release(StreamId id, uint64_t deliveries) {
  KeepByTime();
  Put({id, kReleased, 0, deliveries, stream_.NewNumber()});
}

void PendingEntries::Put(const PendingEntry& entry) {
  const Place place = PlaceOf(entry.id);
  if (place.entry.has_value()) TakeFromTimes(*place.entry);
  if (IsKeptByTime()) by_time_.Insert(by_time_.LowerBound(TimeKeyOf(entry)), TimeKeyOf(entry), {});
  if (place.entry.has_value()) {
    by_group_.Replace(place.rank, EncodePending(entry));
    if (place.entry->consumer == entry.consumer) return;
    TakeFromConsumer(*place.entry);
  } else {
    by_group_.Insert(place.rank, KeyOf(entry.id, kAnyConsumer), EncodePending(entry));
  }
  const std::string key = KeyOf(entry.id, entry.consumer);
  by_consumer_.Insert(by_consumer_.LowerBound(key), key, {});
}

void PendingEntries::PutAll(std::span<const PendingEntry> entries) {
  ForEachElement((entries.size() + kPendingRunEntries - 1) / kPendingRunEntries, [&](size_t run) {
    const std::span<const PendingEntry> rest = entries.subspan(run * kPendingRunEntries);
    PutRun(rest.first(std::min(rest.size(), kPendingRunEntries)));
  });
}

// One edit will do if their range has no pending entries, or just these of the same consumer.
void PendingEntries::PutRun(std::span<const PendingEntry> run) {
  if (run.size() == 1) return Put(run.front());
  const StreamIdRange range = {run.front().id, run.back().id};
  const std::vector<PendingEntry> before = List(range, run.size() + 1);
  const auto is_same = [](const PendingEntry& a, const PendingEntry& b) {
    return a.id == b.id && a.consumer == b.consumer;
  };
  if (IsKeptByTime() || (!before.empty() && !std::ranges::equal(before, run, is_same)))
    return ForEachElement(run.size(), [&](size_t i) { Put(run[i]); });

  std::vector<Tree::OwnedEntry> stored(run.size());
  for (size_t i = 0; i < run.size(); ++i)
    stored[i] = {KeyOf(run[i].id, kAnyConsumer), EncodePending(run[i])};
  uint64_t rank = by_group_.LowerBound(stored.front().key);
  by_group_.ReplaceRange(rank, rank + before.size(), stored);
  if (!before.empty()) return;
  for (size_t i = 0; i < run.size(); ++i) stored[i] = {KeyOf(run[i].id, run[i].consumer), {}};
  rank = by_consumer_.LowerBound(stored.front().key);
  by_consumer_.ReplaceRange(rank, rank, stored);
}

void PendingEntries::Fill(std::vector<PendingEntry> entries) {
  std::ranges::sort(entries, {}, &PendingEntry::id);
  for (const PendingEntry& entry : entries)
    by_group_.Append(KeyOf(entry.id, kAnyConsumer), EncodePending(entry));
  std::ranges::stable_sort(entries, {}, &PendingEntry::consumer);
  for (const PendingEntry& entry : entries)
    by_consumer_.Append(KeyOf(entry.id, entry.consumer), {});
  if (!entries.empty() && entries.back().consumer == kReleased) KeepByTime();
}

bool PendingEntries::Erase(StreamId id) {
  const Place place = PlaceOf(id);
  if (!place.entry.has_value()) return false;
  by_group_.Erase(place.rank);
  TakeFromConsumer(*place.entry);
  TakeFromTimes(*place.entry);
  return true;
}

uint64_t PendingEntries::EraseAllOf(uint64_t consumer) {
  const std::vector<PendingEntry> entries = List({}, UINT64_MAX, consumer);
  ForEachElement(entries.size(), [&](size_t i) {
    by_group_.Erase(PlaceOf(entries[i].id).rank);
    TakeFromTimes(entries[i]);
  });
  const RankRange ranks = Ranks({}, consumer);
  by_consumer_.Erase(ranks.from, ranks.to);
  return entries.size();
}

void PendingEntries::Clear() {
  for (Tree* tree : {&by_group_, &by_consumer_, &by_time_}) {
    const RankRange ranks = RanksOfScope(*tree, group_);
    tree->Erase(ranks.from, ranks.to);
  }
}

}  // namespace kindred
