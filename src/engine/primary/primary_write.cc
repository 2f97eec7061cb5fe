// How a primary proposes a batch's changes, and handles the replies.
#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "primary/flush_checks.h"
#include "primary/full_disk.h"
#include "primary/primary.h"
#include "proposer/named_changes.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kTriesMax = 8;  // rejections in a row, after which a batch waits for a tick

// A batch that runs again keeps its last write until it has the next.
bool IsCurrent(const PendingWrite& write) {
  return write.batch == nullptr || write.batch->state == BatchState::kWrite;
}

}  // namespace

void Primary::Write(OperationBatch& batch, std::vector<Change> changes, const Turn& turn) {
  CHECK(changes.empty() || changes.size() == batch.base.size());
  // Replicas in the next epoch would ignore the write, and its outcome would be unknown. The
  // stripe's lock ensures that a view that was installed before a call of IsAtRest is seen here.
  if (turn.view->paused() || turn.view->version() != deps_.cluster.view_version()) {
    tracker_.EndRound(batch);
    return AwaitReplicas(batch, turn);
  }
  if (AwaitsFlush(batch, turn)) return;
  // A key that stays as it is may be confirmed, or sent to a replica that lacks it.
  const auto stays = [&](size_t key) { return changes.empty() || !IsWholeChange(changes[key]); };
  if (std::ranges::any_of(batch.outlines, stays) &&
      !Sabotaged(deps_.settings.rules.load_to_rewrite))
    return AwaitBodies(batch, turn);
  const bool alone = batch.replicas.size() == 1;
  const uint64_t until =
      alone || Sabotaged(deps_.settings.rules.grants) ? UINT64_MAX : grants_.UntilOf(batch.vnode);
  NamedChanges named;
  // After a write of unknown outcome the value has to be sent again. A marker's dot would cover
  // that write, without restoring the value that it has replaced at some replicas.
  const auto may_mark = [&](size_t key) {
    const bool is_unknown = unknown_.contains(batch.base.entries()[key]->key());
    return batch.may_mark && (!is_unknown || Sabotaged(deps_.settings.rules.mark_known_only));
  };
  if (!NameChanges(deps_, batch.base, std::move(changes), may_mark, alone, until, turn.now_ms,
                   &named)) {
    if (until == UINT64_MAX || grants_.Has(batch.vnode, turn)) return RunAgain(batch, turn);
    // The grant has run out meanwhile. If it is renewed without a break, the base is still fresh.
    tracker_.EndRound(batch);
    return NeedGrant(batch, turn);
  }
  auto& [message, entries, patches, history] = named;
  if (!alone) {
    for (const OperationPtr& each : batch.operations) {
      if (each->is_recorded && !each->answered) history.completions.push_back(each->completion());
    }
    message.history = history.Encode();
  }
  for (const UndecidedGroup& each : batch.operations.front()->concludes) {
    message.concluded.push_back(NameOf(*each));
  }
  const Commands* commands = batch.operations.front()->job.commands.get();
  if (commands != nullptr && !commands->HoldsKeys() && !batch.confirming) {
    message.decision = commands->decision;
  }
  if (HasDiskTrouble(*turn.view, batch.replicas) && !batch.takes_room && !OnlyDeletes(message) &&
      turn.view->peer_version() >= kFreeingVersion)
    message.fits_full_disk = 1;
  const RequestCost cost{.written_keys = entries.size()};
  if (ExtraTimeMs(cost, turn) > 0) RenewDeadlines(batch, cost, turn);
  tracker_.BeginRound(batch, State::kWrite, turn);
  TimeSent(batch, turn);
  message.id = batch.round;
  message.of_epoch = batch.replicas.epoch();
  if (batch.write != nullptr) writes_.Remove(*batch.write);
  batch.write = &writes_.Add(write_deps_, batch.vnode, std::move(entries));
  batch.write->batch = &batch;
  batch.write->Send(message, patches, batch.replicas, batch.write->slot, turn);
  stripe_.CommitLogged();
  Evaluate(batch, turn);
}

void Primary::Evaluate(OperationBatch& batch, const Turn& turn) {
  CHECK(batch.state == State::kWrite);
  switch (batch.write->Evaluate(turn)) {
    case GuardedWrite::Outcome::kOpen:
      // Enough replicas have accepted it. It waits for a lease to end, or for the local sync.
      if (batch.write->tally().OwnWouldDo()) tracker_.ScheduleTick(batch, turn.now_ms);
      return;
    case GuardedWrite::Outcome::kPrepared:
      stage_times_.AddReplicated(batch.sent_us, turn.steady_us);
      AnswerWritten(batch, turn);
      return participant_.AwaitVerdict(*batch.write, turn);
    case GuardedWrite::Outcome::kRejected:
      return RunAgain(batch, turn);
    case GuardedWrite::Outcome::kUnknown:
      // A confirmation contains none of the operations' changes, so they have certainly failed.
      for (const OperationPtr& operation : batch.operations) {
        if (batch.confirming && !operation->answered)
          replier_.AnswerNoQuorum(*operation, Outcome::kRefused, batch.got(), turn);
      }
      GiveUpWrite(batch, true);
      return tracker_.EndWithoutQuorum(batch, Outcome::kUnknown, turn);
    case GuardedWrite::Outcome::kDecided:
      break;
  }
  stage_times_.AddReplicated(batch.sent_us, turn.steady_us);
  unknown_.OnCommitted(batch.base.entries());
  if (batch.confirming)
    return batch.operations.front()->is_guarded ? Requeue(batch)
                                                : WriteUnguarded(batch, true, turn);
  if (!batch.operations.front()->concludes.empty()) OnConcluded(batch);
  if (batch.write->AwaitsAckOrSync(batch.round, turn)) return;
  AnswerWritten(batch, turn);
  // An operation's W may be more than a majority.
  if (!batch.answered() && !batch.write->tally().AllAnswered())
    return tracker_.ScheduleTick(batch, turn.now_ms);
  tracker_.EndWithoutQuorum(batch, Outcome::kUnknown, turn);
}

void Primary::AnswerWritten(OperationBatch& batch, const Turn& turn) {
  CHECK(batch.write->tally().Decided());
  if (turn.view->has_sites() && batch.write->is_kept_aside() &&
      !Sabotaged(deps_.settings.rules.site_barrier)) {
    for (const OperationPtr& operation : batch.operations) {
      if (operation->awaits_site)
        operation->group_time = batch.write->message().items.front().dot.time;
    }
  }
  replier_.AnswerReady(batch.operations, batch.write->tally(), batch.write->sequence(), turn);
}

void Primary::GiveUpWrite(OperationBatch& batch, bool taken) {
  if (batch.state != State::kWrite || batch.write->decided()) return;
  const uint64_t undone = unknown_.Abandon(*batch.write, taken);
  for (const OperationPtr& operation : batch.operations) operation->undone = undone;
}

// No replica has the write, so its commands can run again on a new base.
void Primary::RunAgain(OperationBatch& batch, const Turn& turn) {
  GiveUpWrite(batch, false);
  tracker_.EndRound(batch);
  batch.DoubtBase(grants_);
  // Local writes of other sites may spoil every try. The coordinator sends it again.
  if (batch.tries > 0 && HoldsUpLocal(batch, turn))
    return tracker_.EndWithoutQuorum(batch, Outcome::kRefused, turn);
  if (++batch.tries < kTriesMax) return NeedGrant(batch, turn);
  AwaitReplicas(batch, turn);
}

void Primary::AwaitReplicas(OperationBatch& batch, const Turn& turn) {
  batch.state = State::kAwaitsReplicas;
  tracker_.ScheduleTick(batch, turn.now_ms);
}

bool Primary::AwaitsFlush(OperationBatch& batch, const Turn& turn) {
  if (!IsHeldByFlush(deps_.holds, deps_.settings.rules, batch.base.entries())) return false;
  tracker_.EndRound(batch);
  AwaitReplicas(batch, turn);
  return true;
}

PendingWrite* Primary::WriteAt(const SentFrame& frame, size_t index) {
  PendingWrite* const write = writes_.At(frame.writes[index].slot);
  return write != nullptr && IsCurrent(*write) ? write : nullptr;
}

void Primary::OnAck(Peer from, const SentFrame& frame, size_t index, bool heard,
                    const Standing* standing, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (PendingWrite* write = WriteAt(frame, index)) {
    heard ? write->OnHeard(from) : write->OnAck(from);
    write->batch != nullptr ? Evaluate(*write->batch, turn) : fast_path_.Evaluate(*write, turn);
  }
  for (const SentFrame::Key& key : frame.KeysOf(index)) {
    if (standing != nullptr && key.size != 0)
      JoinStep(frame.NameOf(key), key.time, from, *standing, turn);
  }
  Drain(turn);
}

// Validates the key for lease reads. A replica that has accepted a write has the same record as
// this node, unless another write has followed.
void Primary::JoinStep(std::string_view key, uint64_t time, Peer from, const Standing& standing,
                       const Turn& turn) {
  if (deps_.changes.HasUndecided(key)) return;
  CachedRecord* entry = stripe_.Find(key, [](const Record*) { return true; });
  if (entry == nullptr) return;
  const Version* newest = Newest(entry->record);
  const auto parts = SplitRecordKey(key);
  if (newest == nullptr || newest->dot != Dot{deps_.clock.actor(), time} || !parts.has_value())
    return;
  deps_.lease_keeper.ValidateAfterWrite(*entry, turn.view->topology().VnodeOf(parts->slot),
                                        *turn.view, from, standing);
}

void Primary::OnNack(Peer from, const Changes::Place& place, const Nack& nack, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  PendingWrite* const write = WriteAt(*place.frame, place.index);
  if (nack.lacks_base && write != nullptr && write->SendWhole(from, turn)) return;
  deps_.changes.OnNack(from, place);
  if (!Sabotaged(deps_.settings.rules.conclude_groups)) ConcludeTold(nack.undecided, from, turn);
  if (write != nullptr) {
    if (nack.holder_is_another && write->replicas().Counts(from))
      grants_.GiveUp(write->vnode(), turn);
    write->OnNack(from);
    write->batch != nullptr ? Evaluate(*write->batch, turn) : fast_path_.Evaluate(*write, turn);
  }
  Drain(turn);
}

bool Primary::OnPartTally(const SentFrame& frame, size_t index, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (PendingWrite* const share = WriteAt(frame, index)) {
    share->OnAnswers(frame.writes[index].part->answers);
    fast_path_.Evaluate(*share, turn);
  }
  if (const PendingWrite* const share = WriteAt(frame, index)) return share->command.answered;
  Drain(turn);
  return true;
}

void Primary::OnSynced(uint64_t round, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (OperationBatch* batch = tracker_.OfRound(round, State::kWrite); batch != nullptr)
    Evaluate(*batch, turn);
  if (const uint64_t first = RoundOf(index_, kFirstShareRound); round >= first) {
    PendingWrite* const share = writes_.At(static_cast<uint32_t>(EntryIndex(first, round)));
    if (share != nullptr && share->batch == nullptr) fast_path_.Evaluate(*share, turn);
  }
  Drain(turn);
}

bool Primary::Yield(uint32_t vnode, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.GiveUp(vnode, turn);
  bool is_open = false;
  writes_.ForVnode(vnode, [&](const PendingWrite& write) {
    is_open = is_open || (IsCurrent(write) && !write.decided() && !write.prepared());
  });
  return !is_open;
}

bool Primary::HasGroupAcross(uint16_t dbs) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  const auto is_inside = [dbs](const Guarded::Item& item) {
    return (dbs >> DbOf(item.key) & 1) != 0;
  };
  bool has_any = false;
  writes_.ForEach([&](const PendingWrite& write) {
    if (!IsCurrent(write) || write.decided() || !write.is_kept_aside()) return;
    const Guarded& group = write.message();
    const auto is_in_another = [&](const Guarded::Item& item) {
      return DbOf(item.key) != DbOf(group.items.front().key);
    };
    has_any = has_any || (group.decision.empty() && std::ranges::any_of(group.items, is_inside) &&
                          std::ranges::any_of(group.items, is_in_another));
  });
  return has_any;
}

void Primary::Withdraw(uint32_t vnode) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  writes_.ForVnode(vnode, [](PendingWrite& write) {
    if (IsCurrent(write)) write.Withdraw();
  });
}

}  // namespace kindred
