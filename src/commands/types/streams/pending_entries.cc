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
  return value;
}

PendingEntry DecodePending(const Tree::Entry& stored) {
  ByteReader in(stored.value);
  const PendingEntry entry = {IdOfKey(stored.key, 1), in.Varint(), in.Varint(), in.Varint()};
  if (!in.AtEnd() || entry.consumer == PendingEntries::kAnyConsumer) FailAsDamaged();
  return entry;
}

}  // namespace

PendingEntries::PendingEntries(Stream stream, uint64_t group)
    : by_group_(stream.tree(StreamTree::kPendingByGroup)),
      by_consumer_(stream.tree(StreamTree::kPendingByConsumer)),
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

void PendingEntries::Put(const PendingEntry& entry) {
  const Place place = PlaceOf(entry.id);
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
  if (!before.empty() && !std::ranges::equal(before, run, is_same))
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
}

bool PendingEntries::Erase(StreamId id) {
  const Place place = PlaceOf(id);
  if (!place.entry.has_value()) return false;
  by_group_.Erase(place.rank);
  TakeFromConsumer(*place.entry);
  return true;
}

uint64_t PendingEntries::EraseAllOf(uint64_t consumer) {
  const std::vector<PendingEntry> entries = List({}, UINT64_MAX, consumer);
  ForEachElement(entries.size(), [&](size_t i) { by_group_.Erase(PlaceOf(entries[i].id).rank); });
  const RankRange ranks = Ranks({}, consumer);
  by_consumer_.Erase(ranks.from, ranks.to);
  return entries.size();
}

void PendingEntries::Clear() {
  for (Tree* tree : {&by_group_, &by_consumer_}) {
    const RankRange ranks = RanksOfScope(*tree, group_);
    tree->Erase(ranks.from, ranks.to);
  }
}

}  // namespace kindred
