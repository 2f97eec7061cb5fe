// How a primary writes where no majority of a key's replicas can be reached: unguarded, with
// stand-ins in the place of those that are away (node/stand_ins.h). Such a write replaces what this
// node knows, or what the client's context has seen; what else there is stays beside it, as a
// sibling. If no replica is there either, the first stand-in is the primary, and what it keeps for
// them is all that it knows.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "node/primary_work.h"
#include "node/shared.h"
#include "node/stand_ins.h"
#include "store/keys.h"

namespace kindred {

bool Primary::MayStandIn(const Work& work, const StandIns& with) const {
  const Operation& operation = *work.batch.front();
  if (shared_.settings().hint_bytes_max == 0 || operation.strict || operation.confirm ||
      !operation.concludes.empty()) {
    return false;
  }
  const Commands& commands = *operation.commands;
  const bool is_plain = commands.single() != nullptr && commands.keys.size() == 1 &&
                        commands.watches.empty() && !commands.HasScripts();
  const bool needs_no_base = commands.IsBlind() || operation.context.has_value();
  // A stand-in has not kept what it wrote before, and its next name covers that. A plain write
  // comes after it all the same; what a client's context has not seen has to stay.
  const bool may_lead = with.others.Has(kSelf) && !operation.context.has_value();
  const bool takes_part = work.replicas.Counts(kSelf) || may_lead;
  return is_plain && needs_no_base && takes_part && operation.need <= work.replicas.Majority() &&
         operation.need <= with.size();
}

void Primary::LetStandIn(Work& work, const Turn& turn) {
  const StandIns with = StandIns::Of(*turn.view, work.vnode, true);
  // Links to who has just joined come up in a moment.
  const bool waits = turn.view->topology().is_moving() && !with.is_lasting;
  if (!waits && !MayStandIn(work, with)) return Refuse(work, turn);
  if (with.is_lasting) return WriteWithStandIns(work, with, turn);
  work.state = State::kAwaitsReplicas;
  LookAt(turn.now_ms);
}

void Primary::WriteWithStandIns(Work& work, const StandIns& with, const Turn& turn) {
  Operation& operation = *work.batch.front();
  CachedRecord& entry = *work.parts.front().entry;
  const std::string key(entry.key());
  const bool is_replica = work.replicas.Counts(kSelf);
  const Hints::Told kept = is_replica ? Hints::Told() : shared_.hints().Of(key);
  const Record& base = is_replica ? entry.record : kept.record;
  const Context seen = operation.context.has_value() ? *operation.context : base.context;
  // Whatever this node has written itself a plain write comes after; a client's context may not
  // have seen it.
  const bool hides =
      operation.context.has_value() && (unknown_.contains(key) || LeavesUndecided(base, seen));
  if (hides || !shared_.clock().Hear(seen, turn.now_ms) ||
      !shared_.clock().HearRecord(base, turn.now_ms)) {
    return Refuse(work, turn);
  }
  // Nothing would keep a second node from running it, too.
  if (operation.once.sent != 0) {
    Answer(operation, Outcome::kNotHere, {}, 0, turn);
    return End(work);
  }
  // Who holds nothing of the key cannot say that there is nothing to delete.
  const bool buries = !is_replica || (operation.context.has_value() && !base.versions.empty());
  const auto next = NextUnguarded(work, base, buries, std::max(entry.sequence, kept.after), turn);
  if (!next.has_value()) return;

  std::vector<Hint> hints(with.others.size());
  for (size_t i = 0; i < with.away.size() && !hints.empty(); ++i) {
    const size_t node = turn.view->NodeIndexOf(with.away.begin()[i]);
    hints[i % hints.size()].targets.push_back(turn.view->topology().nodes()[node].id);
  }
  if (is_replica) {
    stripe_.Write(entry, *next);
    shared_.NoteChange(work.vnode);
  } else {
    const auto after = shared_.hints().Keep(hints.front().targets, key, *next, true, turn.time_ms);
    if (!after.has_value()) return Refuse(work, turn);
    work.hinted = *after;
  }
  BeginRound(work, State::kUnguarded, turn);
  PeerList all = with.replicas;
  for (Peer peer : with.others) all.push_back(peer);
  // Who gets the vnode may have been filled already: then their copies go with them.
  PeerList going;
  for (Peer peer : with.replicas) {
    if (!work.replicas.Stays(peer)) going.push_back(peer);
  }
  work.unguarded = WriteTally(ReplicaSet(work.replicas.epoch(), all, going));
  work.unguarded.AddOwn();
  shared_.AddReaders(work.replicas, turn, &work.unguarded);
  const uint32_t lane = shared_.LaneOf(index_);
  const uint64_t epoch = work.replicas.epoch();
  for (Peer peer : work.replicas) {
    if (peer == kSelf || !turn.view->link_up(peer)) continue;
    turn.out->sends.push_back(
        {peer, lane, Replicate{work.round, key, *next, shared_.clock().Peek(turn.now_ms), epoch}});
  }
  for (size_t i = 0; i < hints.size(); ++i) {
    const Peer peer = with.others.begin()[i];
    if (peer == kSelf) continue;
    turn.out->sends.push_back(
        {peer, lane,
         Hint{work.round, std::move(hints[i].targets), key, *next, !is_replica, epoch}});
  }
  EvaluateUnguarded(work, turn);
}

}  // namespace kindred
