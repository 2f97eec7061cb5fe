#include "primary/guarded_write.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "primary/held_grants.h"
#include "store/keys.h"

namespace kindred {

GuardedWrite::GuardedWrite(Stripe& stripe, const PrimaryParts& parts, HeldGrants& grants,
                           const ReplicaSet& replicas, uint32_t vnode, CachedRecords entries,
                           Guarded message)
    : stripe_(stripe),
      parts_(parts),
      grants_(grants),
      replicas_(replicas),
      vnode_(vnode),
      entries_(std::move(entries)),
      message_(std::make_shared<const Guarded>(std::move(message))),
      tally_(replicas) {
  CHECK(!entries_.empty() && entries_.size() == message_->items.size());
}

void GuardedWrite::Send(std::vector<Change> patches, const Turn& turn) {
  patches_ = std::move(patches);
  since_ = grants_.SinceOf(vnode_);
  LogOwn(turn);
  if (turn.view->is_large()) parts_.clock.NoteGuardedSentTo(replicas_);
  parts_.clock.NoteGuardedSent();
  // Who is suspect is spared, unless it takes the suspects to make a majority.
  PeerList targets;
  std::ranges::copy_if(replicas_, std::back_inserter(targets),
                       [&](Peer peer) { return turn.view->TakesCopies(peer); });
  if (!replicas_.IsMajority(targets)) targets = turn.view->ReachableOf(replicas_);
  Changes::Write write;
  write.vnode = vnode_;
  write.sent_ms = turn.now_ms;
  write.lane = parts_.stripes.LaneOfVnode(vnode_);
  for (size_t i = 0; i < entries_.size(); ++i) {
    const Guarded::Item& item = message_->items[i];
    generations_.push_back(std::exchange(entries_[i]->generation, 0));
    // If it was in step it will be when it is decided, and need not be looked up with each ack.
    const bool stays =
        generations_.back() != 0 && generations_.back() == parts_.generations.Of(vnode_);
    const bool is_wanted = !stays || targets.size() < replicas_.size();
    write.keys.push_back({KeyNumber(item.key), is_wanted ? item.key : std::string(), item.dot});
  }

  for (Peer peer : replicas_) {
    if (peer == kSelf) continue;
    (targets.Has(peer) ? write.unanswered : write.lacking).push_back(peer);
    if (!targets.Has(peer)) tally_.AddNack(peer);
  }
  parts_.changes.BeginWrite(message_->id, std::move(write));
  // Afterwards, so that a lease that is given now leaves the vnode out, or is seen here.
  parts_.lease_keeper.AddReaders(replicas_, turn, &tally_);
  for (Peer peer : targets) {
    if (peer != kSelf) SendTo(peer, patches_, turn);
  }
}

void GuardedWrite::SendTo(Peer peer, const std::vector<Change>& patches, const Turn& turn) {
  Guarded copy = *message_;
  for (size_t i = 0; i < patches.size(); ++i) copy.items[i].change = patches[i];
  copy.standing = parts_.changes.StandingFor(peer);
  copy.to_reader = tally_.HasReader(peer);
  const uint32_t lane = parts_.stripes.LaneOfVnode(vnode_);
  if (parts_.settings.rules.whole_groups || copy.items.size() == 1) {
    turn.out->sends.push_back({peer, lane, std::move(copy)});
    return;
  }
  for (const Guarded::Item& item : copy.items) {
    turn.out->sends.push_back({peer, lane, Guarded{copy.id, {item}, {}, {}, false, copy.of_epoch}});
  }
}

Record GuardedWrite::Next() const {
  return Merge(entries_.front()->record, RecordOf(message_->items.front()));
}

void GuardedWrite::LogOwn(const Turn& turn) {
  const bool last = parts_.settings.rules.own_copy_last;
  if (!message_->IsKeptAside()) {
    CachedRecord& entry = *entries_.front();
    last ? stripe_.Log(entry, Next()) : stripe_.Write(entry, Next());
  } else if (!last) {
    stripe_.ShowGroup(entries_, *message_);
  } else if (replicas_.size() > 1) {
    sequence_ = stripe_.LogEntry(entries_, message_, patches_);
    turn.out->syncs.push_back({message_->id, sequence_});
  }
}

// A marker has no whole value, so the record that it is for goes ahead of it.
bool GuardedWrite::SendWhole(Peer to, const Turn& turn) {
  if (sent_whole_.Has(to) || !replicas_.Has(to)) return false;
  sent_whole_.push_back(to);
  const auto may_spread = [this](const Version& version) {
    return MaySpread(version, parts_.settings.rules, parts_.clock, parts_.store);
  };
  for (size_t i = 0; i < entries_.size(); ++i) {
    if (!message_->items[i].is_marker()) continue;
    const Record& record = entries_[i]->record;
    if (!std::ranges::all_of(record.versions, may_spread)) return false;
    turn.out->sends.push_back({to, parts_.stripes.LaneOfVnode(vnode_),
                               Replicate{0, message_->items[i].key, record,
                                         parts_.clock.Peek(turn.now_ms), replicas_.epoch()}});
  }
  SendTo(to, {}, turn);
  return true;
}

// As a replica, this node would take it.
bool GuardedWrite::OwnMayTake() const {
  const Rules& rules = parts_.settings.rules;
  if (!rules.own_copy_last) return true;
  for (size_t i = 0; i < entries_.size(); ++i) {
    const Guarded::Item& item = message_->items[i];
    const GuardRules guard{rules.grants && replicas_.size() > 1, rules.guard};
    if (!MayTake(stripe_, *entries_[i], vnode_, item.dot, item.base, guard, message_->concluded)) {
      return false;
    }
  }
  return true;
}

// Whoever reads under a lease would go on to answer what was before, though others could have been
// told of the write. It waits until he has heard of it, or his lease has ended.
GuardedWrite::Outcome GuardedWrite::Evaluate(const Turn& turn) {
  if (decided_) return Outcome::kDecided;
  if (kept_) return Outcome::kKept;
  const bool is_part = !message_->decision.empty();
  const bool own_would_do = !tally_.own() && !withdrawn_ && tally_.OwnWouldDo() && OwnMayTake();
  const bool waits_for_readers = parts_.settings.rules.leases_hold_writes &&
                                 (own_would_do || tally_.Decided()) &&
                                 tally_.MayBeReadStale(turn.steady_us);
  if (waits_for_readers) return Outcome::kOpen;
  const bool waits_for_sync = own_would_do && !tally_.Decided() && message_->IsKeptAside() &&
                              sequence_ > stripe_.store().durable();
  if (own_would_do && !waits_for_sync) tally_.AddOwn();
  if (is_part && tally_.Decided()) {
    // From now on this node tells of its own copy like the others.
    stripe_.RestoreGroup(message_);
    kept_ = true;
    return Outcome::kKept;
  }
  if (tally_.Decided()) {
    Settle(turn);
    return Outcome::kDecided;
  }
  if (!tally_.AllAnswered() || waits_for_sync) return Outcome::kOpen;
  return tally_.NobodyTook() || IsOverByFlush(turn) ? Outcome::kNobodyTook : Outcome::kUnknown;
}

// Too few have taken it, and a flush has ended it since: it can not have been decided, nor has
// another primary met it if there was none. REQUIRES: all have answered.
bool GuardedWrite::IsOverByFlush(const Turn& turn) const {
  const bool flushed = std::ranges::any_of(message_->items, [this](const Guarded::Item& item) {
    return item.dot.time <= stripe_.flushed(DbOf(item.key));
  });
  // The flush may have moved the clock beyond the end of the grant.
  const uint64_t time = message_->items.front().dot.time;
  PeerList granters = refused_;
  granters.push_back(kSelf);
  const bool is_unbroken = grants_.Has(vnode_, turn) ||
                           (grants_.UntilOf(vnode_) > time && replicas_.IsMajority(granters) &&
                            replicas_.IsSameAs(turn.view->ReplicasOf(vnode_)));
  return flushed && is_unbroken && grants_.SinceOf(vnode_) <= time;
}

// Others may have more of its keys than this node shows.
void GuardedWrite::Doubt() {
  grants_.Doubt(vnode_);
  if (parts_.settings.rules.doubt_invalidates) parts_.generations.Leave(vnode_);
}

void GuardedWrite::Settle(const Turn& turn) {
  decided_ = true;
  parts_.changes.EndWrite(message_->id, true);
  if (message_->IsKeptAside()) {
    stripe_.ShowGroup(entries_, *message_);
    if (sequence_ == 0) sequence_ = stripe_.groups_sequence();
  } else {
    CachedRecord& entry = *entries_.front();
    if (!stripe_.ShowLogged(entry)) stripe_.Write(entry, Next());
    sequence_ = entry.sequence;
  }
  // While a part was kept the vnode may have been another's.
  const bool own = tally_.own() && (!kept_ || grants_.SinceOf(vnode_) == since_);
  if (!own) Doubt();
  for (size_t i = 0; i < entries_.size(); ++i) {
    entries_[i]->fresh_since = own ? grants_.SinceOf(vnode_) : 0;
    entries_[i]->settled = own;
    entries_[i]->generation = own ? generations_[i] : 0;
    parts_.clock.Settle(message_->items[i].dot.time, true, own ? sequence_ : 0);
  }
  if (!message_->IsKeptAside()) return;
  const Guarded::Item& first = message_->items.front();
  for (Peer peer : turn.view->ReachableOf(replicas_)) {
    if (peer == kSelf) continue;
    turn.out->sends.push_back({peer, parts_.stripes.LaneOfVnode(vnode_),
                               GroupDecided{first.key, first.dot, message_->concluded}});
  }
}

void GuardedWrite::Conclude(bool done, const Turn& turn) {
  CHECK(kept_ && !decided_);
  done ? Settle(turn) : static_cast<void>(Abandon(true));
}

void GuardedWrite::Withdraw() {
  if (decided_ || kept_) return;
  withdrawn_ = true;
  if (message_->IsKeptAside()) {
    stripe_.DropGroup(*message_);
    sequence_ = 0;
  } else {
    stripe_.Revert(*entries_.front());
  }
}

// Nothing of it shows. What is kept aside, and somebody may have taken, is kept here as well until
// it is concluded, though only in memory if it has been withdrawn: a later write of this actor
// would cover its dots, and so has to be computed from it.
uint64_t GuardedWrite::Abandon(bool taken) {
  CHECK(!decided_);
  Doubt();
  for (size_t i = 0; i < entries_.size(); ++i) {
    entries_[i]->fresh_since = 0;
    parts_.clock.Settle(message_->items[i].dot.time, false, 0);
  }
  parts_.changes.EndWrite(message_->id, false);
  if (!message_->IsKeptAside()) {
    stripe_.Revert(*entries_.front());
    return entries_.front()->logged_sequence;
  }
  if (taken) {
    if (!kept_) stripe_.RestoreGroup(message_);
  } else {
    stripe_.DropGroup(*message_);
  }
  return stripe_.groups_sequence();
}

}  // namespace kindred
