#include "primary/base_records.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "primary/conclusion.h"
#include "store/keys.h"

namespace kindred {

bool BaseRecords::SharesKeyWith(const CachedRecords& others) const {
  return std::ranges::find_first_of(entries_, others) != entries_.end();
}

bool BaseRecords::AreFresh(uint64_t since) const {
  return std::ranges::all_of(
      entries_, [since](const CachedRecord* entry) { return entry->fresh_since == since; });
}

void BaseRecords::MarkFresh(uint64_t since) {
  for (size_t i = 0; i < size(); ++i) {
    if (!Differs(i)) entries_[i]->fresh_since = since;
  }
}

void BaseRecords::MarkDoubtful() {
  for (CachedRecord* entry : entries_) entry->fresh_since = 0;
}

void BaseRecords::BeginAsking(const ReplicaSet& replicas, uint32_t need, Ask* ask) {
  told_.clear();
  tallies_.clear();
  tallies_.reserve(size());
  for (const CachedRecord* entry : entries_) {
    tallies_.emplace_back(replicas, need).Add(kSelf, entry->record);
    ask->items.push_back({std::string(entry->key()), entry->record.Digest()});
  }
}

// Only who has granted the vnode to this node counts: another may still be the one that makes a
// majority for a write of somebody else, who named it before this node's grant. As it is, of any
// write that is decided, or can be, one who counts has told. What the others have of a single key
// is heeded all the same, or they would never be rid of what is not decided; of several it could be
// a part of another group.
bool BaseRecords::OnTell(Peer from, Tell&& tell) {
  if (tell.items.size() != size() || (tell.not_granted && size() > 1)) return false;
  AddGroups(tell.undecided, &told_);
  for (size_t i = 0; i < tell.items.size(); ++i) {
    Tell::Item& item = tell.items[i];
    ReadTally& reads = tallies_[i];
    if (tell.not_granted) {
      if (!item.same) reads.Heed(item.record);
      reads.DoWithout();
    } else {
      item.same ? reads.AddSame(from) : reads.Add(from, std::move(item.record));
    }
  }
  if (!tallies_.front().Enough()) return false;
  MergeTold();
  return true;
}

// Our own records, which were some of those that were told, may have changed since they were asked
// for.
void BaseRecords::MergeTold() {
  merged_.clear();
  for (size_t i = 0; i < size(); ++i) {
    const Record& own = entries_[i]->record;
    const uint64_t flushed = FlushedOf(i);
    const bool agree = tallies_[i].Agree();
    const Record told = DropUpTo(tallies_[i].TakeMerged(), flushed);
    if (agree && told == own) continue;
    merged_.resize(size());
    merged_[i] = DropUpTo(Merge(told, own), flushed);
  }
}

void BaseRecords::TakeUndecided(std::vector<Guarded>* groups) {
  const std::vector<Guarded> told = std::exchange(told_, {});
  if (told.empty() && stripe_.undecided().empty()) return;
  std::vector<const Guarded*> met;
  met.reserve(told.size());
  for (const Guarded& group : told) met.push_back(&group);
  absl::flat_hash_map<std::string_view, size_t> indexes;
  for (size_t i = 0; i < size(); ++i) {
    indexes.emplace(entries_[i]->key(), i);
    for (const UndecidedGroup& kept : stripe_.UndecidedOf(*entries_[i])) {
      if (std::ranges::find(met, kept.get()) == met.end()) met.push_back(kept.get());
    }
  }
  const auto is_open = [&](const Guarded::Item& item) {
    const auto found = indexes.find(item.key);
    return found != indexes.end() && !(*this)[found->second].context.Covers(item.dot) &&
           item.dot.time > FlushedOf(found->second);
  };
  for (const Guarded* group : met) {
    if (std::ranges::any_of(group->items, is_open)) AddGroups({*group}, groups);
  }
}

void BaseRecords::Conclude(const std::vector<Guarded>& groups) {
  std::vector<std::string> keys;
  std::vector<Record> shown;
  for (size_t i = 0; i < size(); ++i) {
    keys.emplace_back(entries_[i]->key());
    shown.push_back((*this)[i]);
  }
  const auto flushed = [this](uint8_t db) { return stripe_.flushed(db); };
  const std::vector<Record> records = kindred::Conclude(keys, std::move(shown), groups, flushed);
  merged_.assign(records.begin(), records.end());
}

// Whoever runs it has heard `sent` and names a later dot; and of two guarded writes of one key the
// later one was computed from a record that has the earlier one's dot. A flush takes away what
// would show that.
bool BaseRecords::MayRun(size_t i, uint64_t sent, uint64_t actor) const {
  const auto may_be_it = [&](const Dot& dot) { return dot.actor != actor && dot.time > sent; };
  return FlushedOf(i) <= sent && std::ranges::none_of((*this)[i].context, may_be_it);
}

}  // namespace kindred
