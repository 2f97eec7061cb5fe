#include "proposer/base_records.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"
#include "proposer/conclusion.h"
#include "store/keys.h"

namespace kindred {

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

void BaseRecords::BeginAsking(const ReplicaSet& replicas, uint32_t need) {
  CHECK(need >= replicas.Majority());
  told_.clear();
  tallies_.clear();
  tallies_.reserve(size());
  for (const CachedRecord* entry : entries_)
    tallies_.emplace_back(replicas, need).Add(kSelf, entry->record);
}

void BaseRecords::FillQuestion(Ask* ask) const {
  for (size_t i = 0; i < size(); ++i)
    ask->items.push_back({std::string(entries_[i]->key()), tallies_[i].first_digest()});
}

bool BaseRecords::IsAsking(uint32_t need) const {
  return std::ranges::equal(
      tallies_, entries_, [need](const ReadTally& tally, const CachedRecord* entry) {
        return tally.need() == need && tally.first_digest() == entry->record.Digest();
      });
}

// Only who has granted the vnode to this node counts: another may still be the one that makes a
// majority for a write of somebody else, who named it before this node's grant. As it is, of any
// write that is decided, or can be, one who counts has told. What the others have of a single key
// is heeded all the same, or they would never be rid of what is not decided; of several it could be
// a part of another group.
bool BaseRecords::OnTell(Peer from, Tell&& tell) {
  if (tell.items.size() != size() || (tell.not_granted && size() > 1)) return false;
  if (HasTold(from)) return false;
  for (Guarded& group : tell.undecided)
    told_.push_back({std::make_shared<const Guarded>(std::move(group)), from});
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
  CHECK(tallies_.size() == size());
  CHECK(tallies_.front().IsQuorum());  // rule 2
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

// A group may be there once for each replica: an outline leaves out the keys that its replica
// shows.
std::vector<BaseRecords::MetGroup> BaseRecords::TakeUndecided() {
  std::vector<MetGroup> met = std::exchange(told_, {});
  if (met.empty() && stripe_.undecided().empty()) return met;
  const auto is_open_at = [this](size_t i, const Dot& dot) {
    return !(*this)[i].context.Covers(dot) && dot.time > FlushedOf(i);
  };
  absl::flat_hash_map<std::string_view, size_t> indexes;
  for (size_t i = 0; i < size() && !met.empty(); ++i) indexes.emplace(entries_[i]->key(), i);
  const auto is_open = [&](const Guarded::Item& item) {
    const auto found = indexes.find(item.key);
    return found != indexes.end() && is_open_at(found->second, item.dot);
  };
  std::erase_if(
      met, [&](const MetGroup& told) { return std::ranges::none_of(told.group->items, is_open); });
  for (size_t i = 0; i < size(); ++i) {
    for (const UndecidedGroup& kept : stripe_.UndecidedOf(*entries_[i])) {
      const Dot& dot = stripe_.undecided().WriteOf(kept, entries_[i]->key()).dot;
      if (is_open_at(i, dot) && std::ranges::find(met, kept, &MetGroup::group) == met.end())
        met.push_back({kept});
    }
  }
  return met;
}

void BaseRecords::Conclude(const std::vector<UndecidedGroup>& groups, const Rules& rules) {
  std::vector<std::string> keys;
  std::vector<Record> shown;
  for (size_t i = 0; i < size(); ++i) {
    keys.emplace_back(entries_[i]->key());
    shown.push_back((*this)[i]);
  }
  const auto flushed = [this](uint8_t db) { return stripe_.flushed(db); };
  const std::vector<Record> records =
      kindred::Conclude(keys, std::move(shown), groups, flushed, rules.outlive_flush);
  merged_.assign(records.begin(), records.end());
}

// Whoever runs it has heard `sent` and names a later dot; and of two guarded writes of one key the
// later one was computed from a record that has the earlier one's dot. A flush takes away what
// would show that.
bool BaseRecords::MayRun(size_t i, uint64_t sent, const Attempt& attempt, uint64_t actor) const {
  if (!attempt.empty() && stripe_.ForgottenUpTo(entries_[i]->key()) > attempt.since) return false;
  const auto may_be_it = [&](const Dot& dot) { return dot.actor != actor && dot.time > sent; };
  return FlushedOf(i) <= sent && std::ranges::none_of((*this)[i].context, may_be_it);
}

Dot BaseRecords::HeadOf(size_t i, const Rules& rules) const {
  const bool may_be_gone = (*this)[i].versions.empty() && !Sabotaged(rules.heed_collected);
  return kindred::HeadOf((*this)[i], may_be_gone ? stripe_.ForgottenUpTo(entries_[i]->key()) : 0);
}

}  // namespace kindred
