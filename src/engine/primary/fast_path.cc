#include "primary/fast_path.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "causal/collection_head.h"
#include "command/run_command.h"
#include "history/history_entry.h"
#include "primary/flush_checks.h"
#include "primary/full_disk.h"
#include "proposer/named_changes.h"
#include "proposer/round.h"
#include "request/part.h"
#include "state/node_pages.h"

namespace kindred {

namespace {

// Siblings and edits have to be merged, pages have to be found, and a large value is too costly to
// compute in vain.
bool IsSmallAndPlain(const Record& record) {
  if (record.versions.size() != 1) return record.versions.empty();
  const Version& only = record.versions.front();
  return only.payload.size() <= kFramedBytesMax &&
         (!IsCollection(only.kind) ||
          (AncestorOf(only) == 0 && CollectionHead::Of(only).pages == 0));
}

// By key; none if all stay as they are. Nothing: a delta does not fit its record.
std::optional<std::vector<Change>> ChangesOf(const Share& share, const BaseRecords& base) {
  std::vector<Change> changes;
  for (size_t i = 0; i < base.size(); ++i) {
    const Change& change = share.keys[i].change;
    if (change.what == Change::What::kNone) continue;
    if (change.what == Change::What::kDelta && !Change(change).Complete(Newest(base[i]))) return {};
    changes.resize(base.size());
    changes[i] = change;
  }
  return changes;
}

// For clients that track the keys or block on them. The coordinator publishes keyspace events.
void NoteChangedKeys(const Share& share, KeyEvents* events) {
  for (const Share::Key& each : share.keys) {
    if (each.change.what == Change::What::kNone || IsPageKey(each.key)) continue;
    events->push_back({each.key.substr(kRecordKeyPrefixBytes), DbOf(each.key), 'g'});
  }
}

}  // namespace

void FastPath::FetchForWrite(uint32_t vnode) {
  deps_.stripe.FetchForWrite(vnode);
  deps_.grants.Fetch(vnode);
  deps_.writes.FetchFree();
}

bool FastPath::IsFree(const CachedRecord& entry, uint32_t own_pins) const {
  return entry.pins == own_pins && deps_.stripe.UndecidedOf(entry).empty() &&
         !deps_.unknown.contains(entry.key()) && !deps_.node.cluster.IsDisplaced(entry.key());
}

// Whether a guarded write can be computed from the own records, and sent now.
bool FastPath::IsReady(const Consistency& consistency, const BaseRecords& base, uint32_t vnode,
                       const Turn& turn) {
  const ClusterView& view = *turn.view;
  const bool is_steady =
      !view.paused() && view.version() == deps_.node.cluster.view_version() &&
      !deps_.node.cluster.is_replaced() &&
      !IsHeldByFlush(deps_.node.holds, deps_.node.settings.rules, base.entries());
  if (!is_steady || deps_.node.disk.failed() || deps_.node.disk.full()) return false;

  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  const bool has_quorum = replicas.Has(kSelf) && replicas.Majority() > 1 &&
                          consistency.write.Of(replicas.n()) >= replicas.Majority() &&
                          replicas.IsMajority(view.ReachableOf(replicas));
  if (!has_quorum || !deps_.grants.Use(vnode, turn)) return false;
  return deps_.grants.IsFresh(vnode) || base.AreFresh(deps_.grants.SinceOf(vnode));
}

// If not, an operation finds out why, and waits or is refused.
bool FastPath::MayWriteAtOnce(const Request& request, const Origin& origin, const BaseRecords& base,
                              uint32_t vnode, const Turn& turn) {
  const CachedRecord& entry = *base.entries().front();
  if (!IsFree(entry, 0) || !IsSmallAndPlain(entry.record) || request.deadline_ms <= turn.now_ms)
    return false;
  if (deps_.pauses.IsPaused(base.entries()) || !IsReady(*request.consistency, base, vnode, turn))
    return false;

  // Only a batch tells a replica with a full disk that the write fits.
  if (HasDiskTrouble(*turn.view, turn.view->ReplicasOf(vnode)) &&
      (entry.is_outline || !TakesRoom(*request.row)) && (request.row->key_use & kKeyRemove) == 0)
    return false;

  // This node retries its own command only when that has ended.
  return origin.sender == kSelf ||
         (!deps_.replier.MayFollowRetry(origin.attempt) &&
          base.MayRun(0, origin.attempt.since, origin.attempt, deps_.node.clock.actor()));
}

// Returns nothing if the command needs pages, or would publish an `expired` event, which a majority
// has to confirm first.
std::optional<Change> FastPath::RunAtOnce(const Request& request, const Record& record,
                                          uint32_t vnode, PendingReply* command, const Turn& turn) {
  Call call = deps_.node.calls.Make(request.db, &command->lookups, turn);
  call.events = deps_.node.events.ListenTo(&command->events);
  call.may_block = true;  // it is not in a transaction or script
  RunChoices choices{command->request ^ deps_.node.clock.actor()};
  std::optional<NodePages> pages;
  if (request.row->run != nullptr) {
    const ReplicaSet& replicas = turn.view->ReplicasOf(vnode);
    call.is_replica_away = turn.view->AliveOf(replicas).size() < replicas.size();
    call.pages = &pages.emplace(deps_.node.calls.pages(), turn.topology(), turn.now_ms, choices,
                                [](const std::string&, uint32_t) { return NodePages::Lookup(); });
    pages->set_fuel_max(deps_.node.settings.loop_fuel_max / 4);
  }
  Draft draft(record, turn.expiry_ms());
  ReplyWriter reply(&command->reply, request.protocol, request.reply_bytes_max);
  RunOnKey(*request.row, request.args, draft, call, /*buries=*/false, reply);
  reply.Finish();
  const bool has_pages = pages.has_value() && (pages->missed() > 0 || !draft.pages().pages.empty());
  const bool tells_expiry = std::ranges::count(command->events, 'x', &KeyEvent::letter) > 0;
  if (has_pages || tells_expiry) return {};
  return draft.TakeChange();
}

bool FastPath::TryWrite(const Request& request, const Origin& origin, CachedRecord& entry,
                        uint32_t vnode, absl::FunctionRef<bool()> is_leased, const Turn& turn) {
  SLOW_CHECK(deps_.stripe.mutex().IsHeld());
  CHECK(!origin.attempt.is_retry);
  const BaseRecords base(deps_.stripe, {{&entry}});
  if (!MayWriteAtOnce(request, origin, base, vnode, turn)) return false;
  const ReplicaSet& replicas = turn.view->ReplicasOf(vnode);
  PendingReply command{.request = origin.request,
                       .loop = turn.loop,
                       .need = request.consistency->write.Of(replicas.n()),
                       .deadline_ms = request.deadline_ms,
                       .writer = request.writer,
                       .is_recorded = true};
  std::optional<Change> change = RunAtOnce(request, entry.record, vnode, &command, turn);
  if (!change.has_value()) return false;
  if (change->what == Change::What::kNone) {
    if (is_leased())
      deps_.replier.Answer(command, Outcome::kDone, std::move(command.reply), entry.sequence, turn);
    return command.answered;
  }

  Guarded& message = deps_.senders[turn.loop].scratch();
  Guarded::Item& item = message.items.front();
  if (!NameItem(deps_.node, base, 0, deps_.grants.UntilOf(vnode), turn.now_ms, &item)) return false;
  OfKeys<Change> patches;
  if (change->what == Change::What::kDelta) patches.push_back(*change);
  item.change = *std::move(change);
  CHECK(item.change.Complete(Newest(entry.record)));
  message.history.clear();
  HistoryEntry{{LinkOf(item, base, 0, deps_.node.settings.rules)},
               {{origin.attempt.request, Outcome::kDone, command.reply}}}
      .AppendTo(&message.history);

  SLOW_CHECK(deps_.grants.IsFresh(base, vnode));  // invariant 2
  deps_.locks.Claim(&entry);
  PendingWrite& write = deps_.writes.Add(deps_, vnode, base.entries());
  write.command = std::move(command);
  write.sent_us = turn.steady_us;
  write.Send(message, patches, replicas, write.slot, turn);
  deps_.stage_times.queue.AddSpan(turn.steady_us, turn.steady_us);
  deps_.tracker.ScheduleTick(
      write, deps_.tracker.MayHoldUpLocal(turn) ? turn.now_ms : request.deadline_ms);
  return true;
}

bool FastPath::TryPrepareShare(const Job& part, const Share& share, uint64_t request,
                               const CachedRecords& entries, uint32_t vnode, const Turn& turn) {
  SLOW_CHECK(deps_.stripe.mutex().IsHeld());
  CHECK(!part.commands->decision.empty());
  CHECK(entries.size() == share.keys.size());
  const BaseRecords base(deps_.stripe, entries);
  const auto is_free = [this](const CachedRecord* entry) { return IsFree(*entry, 1); };
  if (!std::ranges::all_of(entries, is_free) || part.deadline_ms <= turn.now_ms ||
      part.consistency.write.IsLocalQuorum() || !IsReady(part.consistency, base, vnode, turn))
    return false;
  if (IsFlushedSince(part.commands->decision, base, deps_.node.settings.rules)) return false;
  const ReplicaSet& replicas = turn.view->ReplicasOf(vnode);
  if (std::ranges::any_of(share.keys, &Share::Key::fits_full_disk) &&
      HasDiskTrouble(*turn.view, replicas))
    return false;
  PendingReply vote{.request = request,
                    .loop = turn.loop,
                    .need = part.consistency.write.Of(replicas.n()),
                    .deadline_ms = part.deadline_ms,
                    .writer = part.writer};
  for (size_t i = 0; i < base.size(); ++i) {
    const std::optional<WatchedState>& seen = share.keys[i].seen;
    if (!seen.has_value() || seen->IsUnchanged(base[i], turn.expiry_ms())) continue;
    deps_.replier.Answer(vote, Outcome::kDone, "*-1\r\n", 0, turn);
    return true;
  }
  std::optional<std::vector<Change>> changes = ChangesOf(share, base);
  NamedChanges named;
  const auto may_mark = [](size_t) { return true; };
  if (!changes.has_value() ||
      !NameChanges(deps_.node, base, *std::move(changes), may_mark, /*alone=*/false,
                   deps_.grants.UntilOf(vnode), turn.now_ms, &named))
    return false;
  if (KeyEvents* events = deps_.node.events.ListenTo(&vote.events)) NoteChangedKeys(share, events);

  SLOW_CHECK(deps_.grants.IsFresh(base, vnode));  // invariant 2
  for (CachedRecord* entry : named.entries) deps_.locks.Claim(entry);
  PendingWrite& write = deps_.writes.Add(deps_, vnode, std::move(named.entries));
  write.command = std::move(vote);
  write.sent_us = turn.steady_us;
  named.message.id = RoundOf(stripe_index_, kFirstShareRound + write.slot);
  named.message.history = named.history.Encode();
  named.message.decision = part.commands->decision;
  write.Send(named.message, named.patches, replicas, write.slot, turn);
  deps_.stage_times.queue.AddSpan(turn.steady_us, turn.steady_us);
  deps_.tracker.ScheduleTick(write,
                             deps_.tracker.MayHoldUpLocal(turn) ? turn.now_ms : part.deadline_ms);
  return true;
}

void FastPath::Evaluate(PendingWrite& write, const Turn& turn) {
  CHECK(write.batch == nullptr);
  switch (write.Evaluate(turn)) {
    case GuardedWrite::Outcome::kPrepared:
      deps_.stage_times.AddReplicated(write.sent_us, turn.steady_us);
      deps_.replier.AnswerIfReady(write.command, write.tally(), write.sequence(), turn);
      if (!write.command.answered) deps_.tracker.ScheduleTick(write, turn.now_ms);
      return deps_.participant.AwaitVerdict(write, turn);
    case GuardedWrite::Outcome::kOpen:
      if (write.tally().OwnWouldDo())
        deps_.tracker.ScheduleTick(write, turn.now_ms);  // it waits for a lease to end
      return;
    case GuardedWrite::Outcome::kRejected:
      deps_.replier.Return(write.command, {}, deps_.unknown.Abandon(write, /*taken=*/false), turn);
      break;
    case GuardedWrite::Outcome::kUnknown:
      deps_.unknown.Abandon(write, /*taken=*/true);
      break;
    case GuardedWrite::Outcome::kDecided:
      deps_.stage_times.AddReplicated(write.sent_us, turn.steady_us);
      if (write.AwaitsAckOrSync(RoundOf(stripe_index_, kFirstShareRound + write.slot), turn))
        return;
      deps_.replier.AnswerIfReady(write.command, write.tally(), write.sequence(), turn);
      if (!write.command.answered && !write.tally().AllAnswered())
        return deps_.tracker.ScheduleTick(write, turn.now_ms);
      break;
  }
  deps_.tracker.EndFastWrite(write, turn);
}

void FastPath::Tick(PendingWrite& write, const Turn& turn) {
  CHECK(write.batch == nullptr);
  if (!write.is_sent()) return deps_.tracker.ScheduleTick(write, turn.now_ms);
  const uint32_t slot = write.slot;
  Evaluate(write, turn);
  if (deps_.writes.At(slot) == nullptr) return;
  // Cut off from the other sites, it would keep local writes waiting until their own deadlines.
  const bool holds_up = deps_.tracker.MayHoldUpLocal(turn);
  // Without a majority, a prepared share likewise makes way for unguarded writes.
  const ReplicaSet& replicas = write.replicas();
  const bool gives_up =
      (holds_up && !replicas.IsMajority(turn.view->AliveOf(replicas))) ||
      (write.prepared() && !replicas.IsMajority(turn.view->ReachableOf(replicas)));
  if (!gives_up && !deps_.replier.IsLate(write.command, turn))
    return deps_.tracker.ScheduleTick(write, holds_up ? turn.now_ms : write.command.deadline_ms);
  if (write.prepared() && !gives_up) {
    if (!write.command.answered)
      deps_.replier.AnswerNoQuorum(write.command, Outcome::kUnknown, write.tally().total(), turn);
    return;
  }
  if (!write.decided()) deps_.unknown.Abandon(write, /*taken=*/true);
  deps_.tracker.EndFastWrite(write, turn);
}

}  // namespace kindred
