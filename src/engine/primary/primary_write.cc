// How a primary writes what its commands have made, and what follows from the answers.
#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "primary/named_changes.h"
#include "primary/primary.h"
#include "request/decision_key.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kTriesMax = 8;  // in a row, of what nobody takes; then it waits for a tick

// A work that runs again keeps its last write until it has the next.
bool IsCurrent(const PendingWrite& write) {
  return write.work == nullptr || write.work->state == WorkState::kWrite;
}

}  // namespace

void Primary::Write(Work& work, std::vector<Change> changes, const Turn& turn) {
  CHECK(changes.empty() || changes.size() == work.base.size());
  // Replicas that have come to the next epoch would ignore it, and its outcome would be unknown.
  // Whoever has replaced the view and then found this primary at rest is seen here, under the lock.
  if (turn.view->paused() || turn.view->version() != parts_.cluster.view_version()) {
    EndRound(work);
    return AwaitReplicas(work, turn);
  }
  if (AwaitsFlush(work, turn)) return;
  const bool alone = work.replicas.size() == 1;
  const uint64_t until =
      alone || Sabotaged(parts_.settings.rules.grants) ? UINT64_MAX : grants_.UntilOf(work.vnode);
  NamedChanges named;
  // A marker's dot would cover an earlier write of this actor, and replace nothing of what that has
  // replaced where it was taken.
  const auto may_mark = [&](size_t key) {
    const bool is_unknown = unknown_.contains(work.base.entries()[key]->key());
    return work.may_mark && (!is_unknown || Sabotaged(parts_.settings.rules.mark_known_only));
  };
  if (!NameChanges(parts_, work.base, std::move(changes), may_mark, alone, until, turn.now_ms,
                   &named)) {
    if (until == UINT64_MAX || grants_.Has(work.vnode, turn)) return RunAgain(work, turn);
    // The grant has run out meanwhile. If it is renewed without a break, the base is still fresh.
    EndRound(work);
    return NeedGrant(work, turn);
  }
  auto& [message, entries, patches, history] = named;
  if (!alone) {
    for (const OperationPtr& each : work.batch) {
      if (each->is_recorded && !each->answered) history.completions.push_back(each->completion());
    }
    message.history = history.Encode();
  }
  for (const UndecidedGroup& each : work.batch.front()->concludes) {
    message.concluded.push_back(NameOf(*each));
  }
  const Commands* commands = work.batch.front()->job.commands.get();
  if (commands != nullptr && !commands->HoldsKeys() && !work.confirming) {
    message.decision = commands->decision;
  }
  const Effort effort{.written_keys = entries.size()};
  if (ExtraTimeMs(effort, turn) > 0) RenewDeadlines(work, effort, turn);
  BeginRound(work, State::kWrite, turn);
  message.id = work.round;
  message.of_epoch = work.replicas.epoch();
  if (work.write != nullptr) writes_.Remove(*work.write);
  work.write = &writes_.Add(write_deps_, work.vnode, std::move(entries));
  work.write->work = &work;
  work.write->Send(message, patches, work.replicas, work.write->slot, turn);
  stripe_.CommitLogged();
  Evaluate(work, turn);
}

void Primary::Evaluate(Work& work, const Turn& turn) {
  CHECK(work.state == State::kWrite);
  switch (work.write->Evaluate(turn)) {
    case GuardedWrite::Outcome::kOpen:
      // Enough have taken it: it waits for a lease to end, or for the disk.
      if (work.write->tally().OwnWouldDo()) LookAt(work, turn.now_ms);
      return;
    case GuardedWrite::Outcome::kKept:
      TimeReplicated(work.sent_us, turn);
      AnswerWritten(work, turn);
      return AwaitVerdict(*work.write, turn);
    case GuardedWrite::Outcome::kNobodyTook:
      return RunAgain(work, turn);
    case GuardedWrite::Outcome::kUnknown:
      // What only confirms has written nothing of the operations'.
      for (const OperationPtr& operation : work.batch) {
        if (work.confirming && !operation->answered)
          replier_.AnswerNoQuorum(*operation, Outcome::kRefused, work.got(), turn);
      }
      GiveUpWrite(work, true);
      return EndWithoutQuorum(work, Outcome::kUnknown, turn);
    case GuardedWrite::Outcome::kDecided:
      break;
  }
  TimeReplicated(work.sent_us, turn);
  if (!unknown_.empty()) {
    for (const CachedRecord* entry : work.base.entries()) unknown_.erase(std::string(entry->key()));
  }
  if (work.confirming)
    return work.batch.front()->is_guarded ? Requeue(work) : WriteUnguarded(work, true, turn);
  if (!work.batch.front()->concludes.empty()) OnConcluded(work);
  AnswerWritten(work, turn);
  // More replicas may have been asked for than there are to be had.
  if (!work.answered() && !work.write->tally().AllAnswered()) return LookAt(work, turn.now_ms);
  EndWithoutQuorum(work, Outcome::kUnknown, turn);
}

void Primary::AnswerWritten(Work& work, const Turn& turn) {
  CHECK(work.write->tally().Decided());
  if (turn.view->has_sites() && work.write->is_kept_aside() &&
      !Sabotaged(parts_.settings.rules.site_barrier)) {
    for (const OperationPtr& operation : work.batch) {
      if (operation->awaits_site)
        operation->group_time = work.write->message().items.front().dot.time;
    }
  }
  replier_.AnswerReady(work.batch, work.write->tally(), work.write->sequence(), turn);
}

void Primary::GiveUpWrite(Work& work, bool taken) {
  if (work.state != State::kWrite || work.write->decided()) return;
  const uint64_t undone = Abandon(*work.write, taken);
  for (const OperationPtr& operation : work.batch) operation->undone = undone;
}

uint64_t Primary::Abandon(GuardedWrite& write, bool taken) {
  for (const CachedRecord* entry : write.entries()) {
    if (taken) unknown_.emplace(entry->key());
  }
  return write.Abandon(taken);
}

// Nobody has taken it.
void Primary::RunAgain(Work& work, const Turn& turn) {
  GiveUpWrite(work, false);
  EndRound(work);
  DoubtBase(work);
  // Local writes of other sites may spoil every try. The coordinator sends it again.
  if (work.tries > 0 && HoldsUpLocal(work, turn))
    return EndWithoutQuorum(work, Outcome::kRefused, turn);
  if (++work.tries < kTriesMax) return NeedGrant(work, turn);
  AwaitReplicas(work, turn);
}

void Primary::AwaitReplicas(Work& work, const Turn& turn) {
  work.state = State::kAwaitsReplicas;
  LookAt(work, turn.now_ms);
}

bool Primary::IsHeld(std::span<CachedRecord* const> entries) const {
  const uint16_t dbs = parts_.holds.dbs();
  if (dbs == 0 || Sabotaged(parts_.settings.rules.hold_writes)) return false;
  return std::ranges::any_of(entries, [dbs](const CachedRecord* entry) {
    return (dbs & BitOfDb(DbOf(entry->key()))) != 0;
  });
}

bool Primary::AwaitsFlush(Work& work, const Turn& turn) {
  if (!IsHeld(work.base.entries())) return false;
  EndRound(work);
  AwaitReplicas(work, turn);
  return true;
}

// Every share has later dots than its decision's name. So if a flush ends any share of a
// transaction, this is true of each that comes after the flush.
bool Primary::IsFlushedSince(const std::string& decision, const BaseRecords& base) const {
  if (decision.empty() || Sabotaged(parts_.settings.rules.flush_shares)) return false;
  uint64_t flushed = 0;
  for (size_t i = 0; i < base.size(); ++i) flushed = std::max(flushed, base.FlushedOf(i));
  return flushed != 0 && TimeOfDecision(decision) <= flushed;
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
    write->work != nullptr ? Evaluate(*write->work, turn) : EvaluateCommand(*write, turn);
  }
  for (const SentFrame::Key& key : frame.KeysOf(index)) {
    if (standing != nullptr && key.size != 0)
      JoinStep(frame.NameOf(key), key.time, from, *standing, turn);
  }
  Drain(turn);
}

// A replica has taken a write, so what it has of the key is what is shown here, if no other write
// has come since.
void Primary::JoinStep(std::string_view key, uint64_t time, Peer from, const Standing& standing,
                       const Turn& turn) {
  CachedRecord* entry = stripe_.Find(key);
  if (entry == nullptr || parts_.changes.HasUndecided(key)) return;
  const Version* newest = Newest(entry->record);
  const auto parts = SplitRecordKey(key);
  if (newest == nullptr || newest->dot != Dot{parts_.clock.actor(), time} || !parts.has_value())
    return;
  parts_.lease_keeper.ValidateAfterWrite(*entry, turn.view->topology().VnodeOf(parts->slot),
                                         *turn.view, from, standing);
}

void Primary::OnNack(Peer from, const Changes::Place& place, const Nack& nack, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  PendingWrite* const write = WriteAt(*place.frame, place.index);
  if (nack.lacks_base && write != nullptr && write->SendWhole(from, turn)) return;
  parts_.changes.OnNack(from, place);
  if (!Sabotaged(parts_.settings.rules.conclude_groups)) ConcludeTold(nack.undecided, from, turn);
  if (write != nullptr) {
    if (nack.holder_is_another && write->replicas().Counts(from))
      grants_.GiveUp(write->vnode(), turn);
    write->OnNack(from);
    write->work != nullptr ? Evaluate(*write->work, turn) : EvaluateCommand(*write, turn);
  }
  Drain(turn);
}

void Primary::OnSynced(uint64_t round, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (Work* work = WorkOf(round, State::kWrite); work != nullptr) Evaluate(*work, turn);
  if (const uint64_t first = RoundOf(index_, kFirstShareRound); round >= first) {
    PendingWrite* const share = writes_.At(static_cast<uint32_t>(EntryIndex(first, round)));
    if (share != nullptr && share->work == nullptr) EvaluateCommand(*share, turn);
  }
  Drain(turn);
}

bool Primary::Yield(uint32_t vnode, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.GiveUp(vnode, turn);
  bool is_open = false;
  writes_.ForVnode(vnode, [&](const PendingWrite& write) {
    is_open = is_open || (IsCurrent(write) && !write.decided() && !write.kept());
  });
  return !is_open;
}

void Primary::Withdraw(uint32_t vnode) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  writes_.ForVnode(vnode, [](PendingWrite& write) {
    if (IsCurrent(write)) write.Withdraw();
  });
}

}  // namespace kindred
