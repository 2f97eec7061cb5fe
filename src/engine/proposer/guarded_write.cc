#include "proposer/guarded_write.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/excused.h"
#include "proposer/conclusion.h"
#include "proposer/held_grants.h"
#include "store/keys.h"

namespace kindred {

namespace {

bool IsLaterThanItsBase(const Guarded::Item& item) {
  return std::ranges::all_of(item.base, [&](const Dot& dot) { return dot.time < item.dot.time; });
}

// Only the last message for a link grows, so a verdict overtakes nothing.
VerdictFrame& VerdictFrameFor(Peer peer, uint32_t lane, Outbox* out) {
  const auto last =
      std::find_if(out->sends.rbegin(), out->sends.rend(),
                   [&](const Outbox::Send& each) { return each.to == peer && each.lane == lane; });
  VerdictFrame* const open =
      last == out->sends.rend() ? nullptr : last->message.GetIf<VerdictFrame>();
  if (open != nullptr && open->shares.size() < kFrameEntriesMax) return *open;
  out->sends.push_back({peer, lane, VerdictFrame()});
  return out->sends.back().message.Get<VerdictFrame>();
}

}  // namespace

void GuardedWrite::Send(Guarded& message, std::span<const Change> patches,
                        const ReplicaSet& replicas, uint32_t slot, const Turn& turn) {
  const Rules& rules = deps_.node.settings.rules;
  CHECK(keys_.empty());
  CHECK(!entries_.empty());
  CHECK(entries_.size() == message.items.size());
  // Invariant 1: the dots, which ascend, are granted to this node, and later than all that they
  // replace.
  SLOW_CHECK(
      std::ranges::is_sorted(message.items, {}, [](const auto& item) { return item.dot.time; }));
  CHECK(replicas.size() == 1 || message.items.back().dot.time < deps_.grants.UntilOf(vnode_) ||
        Excused(rules.grants));
  SLOW_CHECK(std::ranges::all_of(message.items, IsLaterThanItsBase));
  since_ = deps_.grants.SinceOf(vnode_);
  is_kept_aside_ = message.IsKeptAside();
  keys_.resize(entries_.size());
  for (size_t i = 0; i < entries_.size(); ++i) {
    CHECK(message.items[i].dot.actor == deps_.node.clock.actor());
    CHECK(entries_[i]->pins > 0);
    SLOW_CHECK(message.items[i].key == entries_[i]->key());
    keys_[i].dot = message.items[i].dot;
    keys_[i].generation = std::exchange(entries_[i]->generation, 0);
    keys_[i].base = message.items[i].base;
  }
  // A record that was validated for lease reads is so again after the commit.
  const auto is_in_step = [this](size_t i) {
    return keys_[i].generation != 0 && keys_[i].generation == deps_.node.generations.Of(vnode_);
  };
  const bool joins_part = deps_.stripe.group_batch() != nullptr;
  place_ = deps_.senders[turn.loop].Add(
      {message, patches, replicas, vnode_, slot, this, entries_.front(), is_in_step, joins_part},
      turn);
  tally_ = WriteTally(place_.frame->writes[place_.index].quorum);
  message.fits_full_disk = 0;
  LogOwn(message, patches);
  SLOW_CHECK(!IsShown() || Excused(rules.own_copy_last));  // invariant 4
}

bool GuardedWrite::IsShown() const {
  return entries_.front()->record.context.Covers(keys_.front().dot);
}

// Whether this node's commit watermark includes it.
bool GuardedWrite::MayBeCopied() const {
  return deps_.node.clock.IsDecided(keys_.front().dot, deps_.stripe.store().durable());
}

// Digests are those of the log. With a copy there, an outdated record would pass for that of the
// other replicas while it is still the visible one.
bool GuardedWrite::HasToLogLate(const CachedRecord& entry, const Context& base) const {
  const Rules& rules = deps_.node.settings.rules;
  return (entry.is_outline && !Sabotaged(rules.log_when_decided)) ||
         (!entry.record.context.CoversAll(base) && !Sabotaged(rules.log_if_current));
}

void GuardedWrite::LogOwn(Guarded& message, std::span<const Change> patches) {
  const bool last = !Sabotaged(deps_.node.settings.rules.own_copy_last);
  if (!is_kept_aside_) {
    if (!patches.empty() && replicas().size() > 1)
      message_ = std::make_shared<const Guarded>(message);
    CachedRecord& entry = *entries_.front();
    next_ = TakeApplied(entry.record, message.items.front());
    logs_late_ = last && HasToLogLate(entry, keys_.front().base);
    if (logs_late_) return;
    return last ? deps_.stripe.Log(entry, &next_) : deps_.stripe.Write(entry, next_);
  }
  message_ = std::make_shared<const Guarded>(std::move(message));
  if (!last) {
    deps_.stripe.ShowGroup(entries_, *message_);
  } else if (replicas().size() > 1 || !message_->decision.empty()) {
    deps_.stripe.LogEntry(entries_, message_, patches, &sequence_);
    if (PartTally* const part = place_.frame->writes[place_.index].part)
      deps_.stripe.group_batch()->ReportTo(&part->sequence);
  }
}

// A marker has no whole value, so the record that it is for goes ahead of it.
bool GuardedWrite::SendWhole(Peer to, const Turn& turn) {
  if (message_ == nullptr || (replicas().BitOf(to) & ~sent_whole_) == 0) return false;
  sent_whole_ |= replicas().BitOf(to);
  const auto may_spread = [this](const Version& version) {
    return MaySpread(version, deps_.node.settings.rules, deps_.node.clock, deps_.node.store);
  };
  for (size_t i = 0; i < entries_.size(); ++i) {
    if (!message_->items[i].is_marker()) continue;
    const Record& record = entries_[i]->record;
    if (!std::ranges::all_of(record.versions, may_spread)) return false;
    turn.out->sends.push_back({to, deps_.node.stripes.LaneOfVnode(vnode_),
                               Replicate{0, message_->items[i].key, record,
                                         deps_.node.clock.Peek(turn.now_ms), replicas().epoch()}});
  }
  deps_.senders[turn.loop].SendAlone(to, place_, *message_, turn);
  return true;
}

// Whether this node accepts it as a replica.
bool GuardedWrite::OwnMayTake() const {
  const Rules& rules = deps_.node.settings.rules;
  if (Sabotaged(rules.own_copy_last)) return true;
  const GuardRules guard{
      .grants = rules.grants, .guard = rules.guard, .is_only_replica = replicas().size() <= 1};
  const std::vector<Dot> none;
  const std::vector<Dot>& concluded = is_kept_aside_ ? message_->concluded : none;
  for (size_t i = 0; i < entries_.size(); ++i) {
    if (!MayTake(deps_.stripe, *entries_[i], vnode_, keys_[i].dot, keys_[i].base, guard, concluded))
      return false;
  }
  return true;
}

// Invariant 8: the write stays open until each lease holder has heard of it, or its lease has
// expired. Until then the holder could return the previous value.
GuardedWrite::Outcome GuardedWrite::Evaluate(const Turn& turn) {
  if (decided_) return Outcome::kDecided;
  if (prepared_) return Outcome::kPrepared;
  if (!is_sent()) return Outcome::kOpen;
  const bool is_part = is_kept_aside_ && !message_->decision.empty();
  const bool own_would_do = !tally_.own() && !withdrawn_ && tally_.OwnWouldDo() && OwnMayTake();
  const bool waits_for_readers = !Sabotaged(deps_.node.settings.rules.leases_hold_writes) &&
                                 (own_would_do || tally_.Decided()) &&
                                 tally_.MayBeReadStale(turn.steady_us);
  if (waits_for_readers) return Outcome::kOpen;
  const bool waits_for_sync = own_would_do && !tally_.Decided() && is_kept_aside_ &&
                              sequence_ > deps_.stripe.store().durable();
  if (waits_for_sync && !std::exchange(awaits_sync_, true))
    turn.out->syncs.push_back({message_->id, sequence_});
  if (own_would_do && !waits_for_sync) tally_.AddOwn();
  if (is_part && tally_.Decided()) {
    // A prepared share outlasts a crash of any node that has counted for it.
    CHECK(tally_.OthersSuffice(replicas().Majority()) ||
          sequence_ <= deps_.stripe.store().durable());
    // From now on this node reports the share to readers, as the other replicas do.
    deps_.stripe.RestoreGroup(message_);
    prepared_ = true;
    return Outcome::kPrepared;
  }
  if (tally_.Decided()) {
    Settle(turn);
    return Outcome::kDecided;
  }
  if (!tally_.AllAnswered() || waits_for_sync) return Outcome::kOpen;
  return tally_.NobodyTook() || IsOverByFlush(turn) ? Outcome::kRejected : Outcome::kUnknown;
}

bool GuardedWrite::AwaitsAckOrSync(uint64_t round, const Turn& turn) {
  CHECK(decided_);
  if (!logs_late_ || tally_.AllAnswered() || tally_.OthersSuffice(replicas().Majority()) ||
      sequence_ <= deps_.stripe.store().durable())
    return false;
  if (!std::exchange(awaits_sync_, true)) turn.out->syncs.push_back({round, sequence_});
  return true;
}

// Whether a write that only a minority has accepted can be treated as rejected: a flush has removed
// it since, and there was no other primary that could have adopted it. REQUIRES: all replicas have
// replied.
bool GuardedWrite::IsOverByFlush(const Turn& turn) const {
  CHECK(tally_.AllAnswered());
  CHECK(!tally_.Decided());
  const auto watermark = [this](uint8_t db) { return deps_.stripe.flushed(db); };
  if (is_kept_aside_ && OutlivesFlush(*message_, watermark)) return false;
  bool flushed = false;
  for (size_t i = 0; i < keys_.size(); ++i)
    flushed = flushed || keys_[i].dot.time <= deps_.stripe.flushed(DbOf(entries_[i]->key()));
  // The flush may have moved the clock beyond the end of the grant.
  const uint64_t time = keys_.front().dot.time;
  // A Nack would have told of another primary.
  const bool is_unbroken = deps_.grants.Has(vnode_, turn) ||
                           (deps_.grants.UntilOf(vnode_) > time && tally_.MajorityNacked() &&
                            replicas().IsSameAs(turn.view->ReplicasOf(vnode_)));
  return flushed && is_unbroken && deps_.grants.SinceOf(vnode_) <= time;
}

// Other replicas may have versions of its keys that this node lacks.
void GuardedWrite::Doubt() {
  deps_.grants.Doubt(vnode_);
  if (!Sabotaged(deps_.node.settings.rules.doubt_invalidates)) deps_.node.generations.Leave(vnode_);
}

// While a share was prepared, another node may have held the grant.
bool GuardedWrite::IsOwnCurrent() const {
  return tally_.own() && (!prepared_ || deps_.grants.SinceOf(vnode_) == since_);
}

void GuardedWrite::Settle(const Turn& turn) {
  CHECK(!decided_);
  // Invariant 4: it is visible only with a majority, for which a withdrawn copy does not count.
  CHECK(tally_.Decided());
  CHECK(!withdrawn_ || !tally_.own());
  CHECK(is_sent());            // invariant 5: or the key's next write could overtake it
  SLOW_CHECK(!MayBeCopied());  // invariant 6
  decided_ = true;
  deps_.node.changes.EndWrite(place_, true);
  if (is_kept_aside_) {
    deps_.stripe.ShowGroup(entries_, *message_);
    if (sequence_ == 0) sequence_ = deps_.stripe.groups_sequence();
  } else {
    CachedRecord& entry = *entries_.front();
    if (!deps_.stripe.ShowLogged(entry)) deps_.stripe.Write(entry, Merge(entry.record, next_));
    sequence_ = entry.sequence;
  }
  const bool own = IsOwnCurrent();
  if (!own) Doubt();
  for (size_t i = 0; i < entries_.size(); ++i) {
    entries_[i]->fresh_since = own ? deps_.grants.SinceOf(vnode_) : 0;
    entries_[i]->settled = own;
    entries_[i]->generation = own ? keys_[i].generation : 0;
    deps_.node.clock.Settle(keys_[i].dot.time, true, own ? sequence_ : 0);
  }
  if (is_kept_aside_) TellReplicas(message_->concluded, turn);
  if (prepared_ && Sabotaged(deps_.node.settings.rules.forget_shares))
    deps_.stripe.LogEntry(entries_, message_, {}, nullptr);
}

void GuardedWrite::TellReplicas(const std::vector<Dot>& concluded, const Turn& turn) const {
  const Guarded::Item& first = message_->items.front();
  const uint32_t lane = deps_.node.stripes.LaneOfVnode(vnode_);
  for (Peer peer : turn.view->ReachableOf(replicas())) {
    if (peer == kSelf) continue;
    GroupDecided decided{first.key, first.dot, concluded};
    if (prepared_) {
      VerdictFrameFor(peer, lane, turn.out).shares.push_back(std::move(decided));
    } else {
      turn.out->sends.push_back({peer, lane, std::move(decided)});
    }
  }
}

// An aborted share needs no recovery, as no primary will adopt it. No record has its dots, so the
// commit watermark may pass them. A replica that misses the abort reports the share later, and it
// is recovered then.
void GuardedWrite::Conclude(bool done, const Turn& turn) {
  CHECK(prepared_);
  CHECK(!decided_);
  if (done) return Settle(turn);
  deps_.node.changes.EndWrite(place_, true);
  deps_.stripe.DropGroup(*message_);
  const bool own = IsOwnCurrent();
  if (!own) Doubt();
  for (size_t i = 0; i < entries_.size(); ++i) {
    if (!own) entries_[i]->fresh_since = 0;
    deps_.node.clock.Settle(keys_[i].dot.time, true, 0);
  }
  TellReplicas({NameOf(*message_)}, turn);
}

void GuardedWrite::Withdraw() {
  if (decided_ || prepared_) return;
  withdrawn_ = true;
  if (is_kept_aside_) {
    deps_.stripe.DropGroup(*message_);
    sequence_ = 0;
  } else {
    deps_.stripe.Revert(*entries_.front());
  }
}

// The write stays invisible. A group that a replica may have accepted is also kept here until it is
// recovered, though only in memory if it was withdrawn. A later write of this actor would cover its
// dots, and so has to be computed from it.
uint64_t GuardedWrite::Abandon(bool taken) {
  CHECK(!decided_);
  CHECK(is_sent());  // invariant 5
  CHECK(taken || !prepared_);
  Doubt();
  for (size_t i = 0; i < entries_.size(); ++i) {
    entries_[i]->fresh_since = 0;
    deps_.node.clock.Settle(keys_[i].dot.time, false, 0);
  }
  SLOW_CHECK(!MayBeCopied());  // invariant 6
  deps_.node.changes.EndWrite(place_, false);
  if (!is_kept_aside_) {
    deps_.stripe.Revert(*entries_.front());
    return entries_.front()->logged_sequence;
  }
  if (taken) {
    if (!prepared_) deps_.stripe.RestoreGroup(message_);
  } else {
    deps_.stripe.DropGroup(*message_);
  }
  return deps_.stripe.groups_sequence();
}

}  // namespace kindred
