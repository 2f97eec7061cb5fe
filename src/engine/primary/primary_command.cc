// How a primary writes a command of a frame that has nothing to wait for.
#include "base/check.h"
#include "causal/collection_head.h"
#include "history/history_entry.h"
#include "primary/primary.h"
#include "proposer/named_changes.h"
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

}  // namespace

void Primary::FetchForWrite(uint32_t vnode) {
  stripe_.FetchForWrite(vnode);
  grants_.Fetch(vnode);
  writes_.FetchFree();
}

bool Primary::IsFree(const CachedRecord& entry, uint32_t own_pins) const {
  return entry.pins == own_pins && stripe_.UndecidedOf(entry).empty() &&
         !unknown_.contains(entry.key()) && !deps_.cluster.IsDisplaced(entry.key());
}

// Whether a guarded write can be computed from the own records, and sent now.
bool Primary::IsReady(const Consistency& consistency, const BaseRecords& base, uint32_t vnode,
                      const Turn& turn) {
  const ClusterView& view = *turn.view;
  const bool is_steady = !view.paused() && view.version() == deps_.cluster.view_version() &&
                         !deps_.cluster.is_replaced() && !IsHeld(base.entries());
  if (!is_steady || deps_.disk.failed() || deps_.disk.full()) return false;

  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  const bool has_quorum = replicas.Has(kSelf) && replicas.Majority() > 1 &&
                          consistency.write.Of(replicas.n()) >= replicas.Majority() &&
                          replicas.IsMajority(view.ReachableOf(replicas));
  if (!has_quorum || !grants_.Use(vnode, turn)) return false;
  return grants_.IsFresh(vnode) || base.AreFresh(grants_.SinceOf(vnode));
}

// If not, an operation finds out why, and waits or is refused.
bool Primary::MayWriteAtOnce(const Request& request, const Origin& origin, const BaseRecords& base,
                             uint32_t vnode, const Turn& turn) {
  const CachedRecord& entry = *base.entries().front();
  if (!IsFree(entry, 0) || !IsSmallAndPlain(entry.record) || request.deadline_ms <= turn.now_ms)
    return false;
  if (IsPaused(base.entries()) || !IsReady(*request.consistency, base, vnode, turn)) return false;

  // This node retries its own command only when that has ended.
  return origin.sender == kSelf ||
         (!replier_.MayFollowRetry(origin.attempt) &&
          base.MayRun(0, origin.attempt.since, origin.attempt, deps_.clock.actor()));
}

// Nothing if it needs more than its key. A majority has to confirm that a key has expired of which
// subscribers are told.
std::optional<Change> Primary::RunAtOnce(const Request& request, const Record& record,
                                         uint32_t vnode, PendingReply* command, const Turn& turn) {
  Call call = deps_.calls.Make(request.db, &command->lookups, turn);
  call.events = deps_.events.ListenTo(&command->events);
  call.may_block = true;  // it comes by itself
  RunChoices choices{command->request ^ deps_.clock.actor()};
  std::optional<NodePages> pages;
  if (request.row->run != nullptr) {
    const ReplicaSet& replicas = turn.view->ReplicasOf(vnode);
    call.is_replica_away = turn.view->AliveOf(replicas).size() < replicas.size();
    call.pages = &pages.emplace(deps_.calls.pages(), turn.topology(), turn.now_ms, choices,
                                [](const std::string&, uint32_t) { return NodePages::Lookup(); });
    pages->set_fuel_max(deps_.settings.loop_fuel_max / 4);
  }
  Draft draft(record, turn.time_ms);
  ReplyWriter reply(&command->reply, request.protocol, request.reply_bytes_max);
  RunOnKey(*request.row, request.args, draft, call, /*buries=*/false, reply);
  reply.Finish();
  const bool has_pages = pages.has_value() && (pages->missed() > 0 || !draft.pages().pages.empty());
  const bool tells_expiry = std::ranges::count(command->events, 'x', &KeyEvent::letter) > 0;
  if (has_pages || tells_expiry) return {};
  return draft.TakeChange();
}

bool Primary::TryWrite(const Request& request, const Origin& origin, CachedRecord& entry,
                       uint32_t vnode, absl::FunctionRef<bool()> is_leased, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  CHECK(!origin.attempt.is_retry);
  const BaseRecords base(stripe_, {{&entry}});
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
      replier_.Answer(command, Outcome::kDone, std::move(command.reply), entry.sequence, turn);
    return command.answered;
  }

  Guarded& message = write_deps_.senders[turn.loop].scratch();
  Guarded::Item& item = message.items.front();
  if (!NameItem(deps_, base, 0, grants_.UntilOf(vnode), turn.now_ms, &item)) return false;
  OfKeys<Change> patches;
  if (change->what == Change::What::kDelta) patches.push_back(*change);
  item.change = *std::move(change);
  CHECK(item.change.Complete(Newest(entry.record)));
  message.history.clear();
  HistoryEntry{{LinkOf(item, base, 0, deps_.settings.rules)},
               {{origin.attempt.request, Outcome::kDone, command.reply}}}
      .AppendTo(&message.history);

  SLOW_CHECK(IsFresh(base, vnode));  // rule 2
  queues_.Claim(&entry);
  PendingWrite& write = writes_.Add(write_deps_, vnode, base.entries());
  write.command = std::move(command);
  write.sent_us = turn.steady_us;
  write.Send(message, patches, replicas, write.slot, turn);
  stage_times_.queue.AddSpan(turn.steady_us, turn.steady_us);
  ScheduleTick(write, MayHoldUpLocal(turn) ? turn.now_ms : request.deadline_ms);
  return true;
}

void Primary::EvaluateCommand(PendingWrite& write, const Turn& turn) {
  CHECK(write.batch == nullptr);
  switch (write.Evaluate(turn)) {
    case GuardedWrite::Outcome::kPrepared:
      TimeReplicated(write.sent_us, turn);
      replier_.AnswerIfReady(write.command, write.tally(), write.sequence(), turn);
      if (!write.command.answered) ScheduleTick(write, turn.now_ms);
      return AwaitVerdict(write, turn);
    case GuardedWrite::Outcome::kOpen:
      if (write.tally().OwnWouldDo())
        ScheduleTick(write, turn.now_ms);  // it waits for a lease to end
      return;
    case GuardedWrite::Outcome::kRejected:
      replier_.Return(write.command, {}, Abandon(write, /*taken=*/false), turn);
      break;
    case GuardedWrite::Outcome::kUnknown:
      Abandon(write, /*taken=*/true);
      break;
    case GuardedWrite::Outcome::kDecided:
      TimeReplicated(write.sent_us, turn);
      replier_.AnswerIfReady(write.command, write.tally(), write.sequence(), turn);
      if (!write.command.answered && !write.tally().AllAnswered())
        return ScheduleTick(write, turn.now_ms);
      break;
  }
  EndCommand(write, turn);
}

void Primary::TickCommand(PendingWrite& write, const Turn& turn) {
  CHECK(write.batch == nullptr);
  if (!write.is_sent()) return ScheduleTick(write, turn.now_ms);
  const uint32_t slot = write.slot;
  EvaluateCommand(write, turn);
  if (writes_.At(slot) == nullptr) return;
  // Cut off from the other sites, it would keep local writes waiting until their own deadlines.
  const bool holds_up = MayHoldUpLocal(turn);
  // Without a majority, a prepared share likewise makes way for unguarded writes.
  const ReplicaSet& replicas = write.replicas();
  const bool gives_up =
      (holds_up && !replicas.IsMajority(turn.view->AliveOf(replicas))) ||
      (write.prepared() && !replicas.IsMajority(turn.view->ReachableOf(replicas)));
  if (!gives_up && !replier_.IsLate(write.command, turn))
    return ScheduleTick(write, holds_up ? turn.now_ms : write.command.deadline_ms);
  if (write.prepared() && !gives_up) {
    if (!write.command.answered)
      replier_.AnswerNoQuorum(write.command, Outcome::kUnknown, write.tally().total(), turn);
    return;
  }
  if (!write.decided()) Abandon(write, /*taken=*/true);
  EndCommand(write, turn);
}

void Primary::EndCommand(PendingWrite& write, const Turn& turn) {
  CHECK(write.batch == nullptr);
  if (!write.command.answered)
    replier_.AnswerNoQuorum(write.command, Outcome::kUnknown, write.tally().total(), turn);
  for (CachedRecord* entry : write.entries()) queues_.Unclaim(entry);
  writes_.Remove(write);
}

}  // namespace kindred
