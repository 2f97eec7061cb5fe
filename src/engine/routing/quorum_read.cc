#include "routing/quorum_read.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <utility>

#include "base/check.h"
#include "store/keys.h"

namespace kindred {

QuorumRead::QuorumRead(const ReadDeps& deps, std::string_view key, uint32_t vnode,
                       const ReplicaSet& replicas, uint32_t need, bool leased)
    : deps_(deps),
      key_(key),
      vnode_(vnode),
      replicas_(replicas),
      leased_(leased),
      tally_(replicas, need) {}

// A read of less than a majority also sees this node's undecided groups.
void QuorumRead::AddOwn(const Stripe& stripe, const CachedRecord& entry, const Turn& turn) {
  SLOW_CHECK(stripe.mutex().IsHeld());
  CHECK(asked_.empty());
  NoteTime(deps_.clock.Peek(turn.now_ms), stripe.fence());
  tally_.Add(kSelf, IsQuorum() || is_local_ ? entry.record : stripe.Latest(entry));
  own_after_ = entry.sequence;
  for (const UndecidedGroup& group : stripe.UndecidedOf(entry)) {
    undecided_.push_back(stripe.undecided().WriteOf(group, key_).dot);
    own_after_ = std::max(own_after_, stripe.groups_sequence());
  }
}

void QuorumRead::NoteTime(uint64_t clock, uint64_t fence) {
  as_of_ = std::min(as_of_, clock);
  fence_ = std::max(fence_, fence);
}

void QuorumRead::NoteUndecided(const Guarded& kept) {
  if (const Guarded::Item* item = ItemOf(kept, key_)) undecided_.push_back(item->dot);
}

void QuorumRead::AskMore(uint32_t count, uint64_t question, uint32_t lane, const Turn& turn) {
  Ask ask;
  ask.id = question;
  ask.of_epoch = replicas_.epoch();
  ask.takes_leased = takes_leased_;
  if (spares_long_strings_) ask.string_bytes_max = deps_.settings.fetched_string_bytes_max;
  ask.items.push_back({std::string(key_), {}});
  if (tally_.Has(kSelf)) {
    ask.items.front().digest = tally_.first_digest();
    // An undecided write of this node may be visible at all other replicas, but not here.
    ask.step =
        leased_ && !turn.view->VouchersOf(vnode_).empty() && !deps_.changes.HasUndecided(key_);
  }
  step_ = ask.step ? deps_.generations.Of(vnode_) : 0;
  const auto send = [&](Peer peer) {
    if (count == 0 || asked_.Has(peer) || !replicas_.Has(peer) || !turn.view->link_up(peer)) return;
    --count;
    NoteAsked(peer, turn.now_ms);
    turn.out->sends.push_back({peer, lane, ask});
  };
  if (required_ != kSelf) send(required_);
  if (ask.step) std::ranges::for_each(turn.view->VouchersOf(vnode_), send);
  for (const bool suspects : {false, true}) {
    for (Peer peer : turn.view->AskedFor(vnode_)) {
      if (turn.view->alive(peer) != suspects) send(peer);
    }
  }
}

bool QuorumRead::MayBeEnough() const {
  PeerList with_self = asked_;
  if (tally_.Has(kSelf)) with_self.push_back(kSelf);
  return replicas_.Suffice(with_self, tally_.need());
}

void QuorumRead::OnTell(Peer from, Tell&& tell) {
  CHECK(tell.items.size() == 1);
  Tell::Item& item = tell.items.front();
  if (item.same && !tally_.Has(kSelf)) return;  // it was sent no digest to compare with
  NoteTime(tell.clock, tell.fence);
  for (const Guarded& group : tell.undecided) NoteUndecided(group);
  if (item.same) {
    if (tell.step.has_value()) told_.emplace_back(from, *tell.step);
    tally_.AddSame(from);
  } else {
    tally_.Add(from, std::move(item.record));
  }
}

// Undecided groups count, because a key that transactions keep writing always has one.
bool QuorumRead::IsCoveredBy(const Record& record, std::span<const UndecidedGroup> kept) const {
  const auto is_held = [&](const Dot& dot) {
    const auto has_dot = [&](const UndecidedGroup& group) {
      return ItemOf(*group, key_)->dot == dot;
    };
    return record.context.Covers(dot) || std::ranges::any_of(kept, has_dot);
  };
  return record.context.CoversAll(tally_.merged().context) &&
         std::ranges::all_of(undecided_, is_held);
}

// Versions in undecided groups need confirmation too. A local read returns what is visible in its
// site (routing/site_barrier.h).
bool QuorumRead::HasToBeConfirmed() const {
  if (is_local_ || !IsQuorum() || Sabotaged(deps_.settings.rules.confirm_undecided)) return false;
  const Record& merged = tally_.merged();
  const Version* newest = Newest(merged);
  const bool flushed = newest != nullptr && newest->dot.time <= deps_.flushes.flushed(DbOf(key_));
  const bool decided = tally_.Agree() || newest == nullptr || flushed ||
                       MaySpread(*newest, deps_.settings.rules, deps_.clock, deps_.store);
  const auto is_shown = [&](const Dot& dot) { return merged.context.Covers(dot); };
  return !decided || !std::ranges::all_of(undecided_, is_shown);
}

// The local record must equal those of all vouching replicas. A key with an undecided group is not
// validated: its primary knows that this node has the group, and sends no invalidation for it.
void QuorumRead::JoinStep(const Turn& turn) {
  CHECK(Enough());
  if (step_ == 0 || told_.empty() || !tally_.Agree()) return;
  Stripe& stripe = deps_.stripes.OfVnode(vnode_);
  std::lock_guard lock(stripe.mutex());
  CachedRecord* entry = stripe.Find(key_);
  const bool as_asked = entry != nullptr && entry->record.Digest() == tally_.first_digest();
  if (!as_asked || deps_.changes.HasUndecided(key_)) return;
  if (!stripe.UndecidedOf(*entry).empty()) return;
  if (!deps_.step_joiner.Joins(vnode_, step_, told_, turn)) return;
  entry->generation = step_;
  entry->settled = true;
}

}  // namespace kindred
