#include "primary/share_participant.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/hash.h"
#include "request/decision_key.h"

namespace kindred {

namespace {

// A share that has read nothing is still valid after another transaction, so it waits before it
// aborts. Two that deadlock lose this much time, and then queue for locks.
constexpr uint64_t kBlindWaitMs = 40;

bool HasLiveMajority(uint32_t vnode, const ClusterView& view) {
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  return replicas.IsMajority(view.AliveOf(replicas));
}

}  // namespace

void ShareParticipant::Enqueue(const OperationPtr& share, const Turn& turn) {
  CHECK(!share->job.commands->decision.empty());
  const Commands& commands = *share->job.commands;
  const CachedRecords others = Unlock(*share);
  const bool had_locks = others.size() < share->entries.size();
  if (!Sabotaged(deps_.settings.rules.give_way) && MustAbortNoWait(commands, others, *turn.view)) {
    if (!commands.MayWrite() || !commands.watches.empty())
      return deps_.replier.AnswerNil(*share, turn);
    const uint64_t until_ms = std::min(share->deadline_ms, turn.DeadlineMs(kBlindWaitMs));
    share->full_deadline_ms = std::exchange(share->deadline_ms, until_ms);
  } else if (had_locks || !commands.Queues()) {
    // Its transaction may hold a key for which one of those that wait here is waiting, too.
    return deps_.locks.EnqueueFirst(share);
  }
  if (!deps_.locks.Enqueue(share)) deps_.replier.Refuse(*share, {FailureReason::kQueueFull}, turn);
}

CachedRecords ShareParticipant::Unlock(const Operation& share) {
  const Commands& commands = *share.job.commands;
  CachedRecords others = share.entries;
  for (OperationBatch* batch : deps_.locks.HoldersOf(share.entries)) {
    if (!KeyLocks::IsHeldFor(*batch, commands.decision)) continue;
    deps_.locks.ReleaseSome(*batch, &others);
    if (batch->base.entries().empty()) deps_.tracker.End(*batch);
  }
  return others;
}

// Whether it would wait for a transaction that it must not wait for (state/decisions.h).
bool ShareParticipant::MustAbortNoWait(const Commands& share, const CachedRecords& entries,
                                       const ClusterView& view) {
  const auto is_free = [this](CachedRecord* entry) { return deps_.locks.IsFree(entry); };
  if (std::ranges::all_of(entries, is_free)) return false;
  const auto is_rival = [&](const std::string& other) {
    if (other.empty() || other == share.decision || deps_.decisions.Find(other).has_value())
      return false;
    // It cannot be decided, so a restart would only meet it again. OnInDoubt ends the wait.
    if (!HasLiveMajority(view.VnodeOfRecordKey(other), view)) return false;
    return !share.Queues() || !IsOfQueueing(other);
  };
  const auto is_of_rival = [&](const Operation& other) {
    return is_rival(other.job.commands->decision);
  };
  bool meets = std::ranges::any_of(
      entries, [&](CachedRecord* entry) { return deps_.locks.AnyWaits(entry, is_of_rival); });
  for (const OperationBatch* batch : deps_.locks.HoldersOf(entries))
    meets = meets || is_of_rival(*batch->operations.front());
  if (meets || std::ranges::none_of(entries, [](const auto* entry) { return entry->is_claimed; }))
    return meets;
  deps_.writes.ForVnode(share.vnode, [&](const PendingWrite& write) {
    if (meets || write.batch != nullptr || !write.is_kept_aside()) return;
    meets = std::ranges::find_first_of(entries, write.entries()) != entries.end() &&
            is_rival(write.message().decision);
  });
  return meets;
}

// An operation that has discovered a key returns to the front of its queues. If it waits there for
// this lock, it may have overtaken the share of a transaction for which this one waits in another
// vnode. Of two locks the younger gives way, as in wound-wait. Its keys are validated anyway.
bool ShareParticipant::MayDeadlock(const OperationBatch& held) const {
  const Operation& lock = *held.operations.front();
  if (!lock.job.commands->Queues() || Sabotaged(deps_.settings.rules.yield_to_older)) return false;
  const auto is_wanted = [this](CachedRecord* entry) {
    return deps_.locks.AnyWaits(entry, [](const Operation& each) { return each.has_returned; });
  };
  const auto comes_first = [&](const Operation& other) {
    const Commands& commands = *other.job.commands;
    return !commands.decision.empty() && commands.vnode == held.vnode &&
           (!commands.Queues() || other.number < lock.number);
  };
  return std::ranges::any_of(held.base.entries(), is_wanted) && deps_.locks.AnyWaits(comes_first);
}

// The share keeps its locks meanwhile.
void ShareParticipant::AwaitVerdict(PendingWrite& share, const Turn& turn) {
  CHECK(share.prepared());
  CHECK(!share.decided());
  const std::string& decision = share.message().decision;
  if (share.doubt_ms == 0) {
    deps_.writes.Tag(share, Hash64(decision));
    const bool is_known = deps_.decisions.Find(decision).has_value();
    share.doubt_ms = is_known ? turn.now_ms : turn.DeadlineMs(deps_.settings.doubt_ms);
  } else if (turn.now_ms >= share.doubt_ms) {
    share.doubt_ms = turn.DeadlineMs(deps_.settings.doubt_ms);
    turn.out->doubts.push_back({decision});
  }
  deps_.tracker.ScheduleTick(share, share.doubt_ms);
}

void ShareParticipant::ListPrepared(std::set<std::string>* decisions) {
  deps_.writes.ForEach([decisions](const PendingWrite& share) {
    if (share.prepared()) decisions->insert(share.message().decision);
  });
}

bool ShareParticipant::OnVerdict(const Verdict& verdict, size_t* keys_left, const Turn& turn) {
  for (OperationBatch* batch : deps_.locks.HeldFor(verdict.decision)) deps_.tracker.End(*batch);
  bool is_whole = true;
  deps_.writes.ForTagged(Hash64(verdict.decision), [&](PendingWrite& share) {
    if (!share.prepared() || share.message().decision != verdict.decision) return;
    is_whole = *keys_left > 0;
    if (!is_whole) return;
    *keys_left -= std::min(*keys_left, share.entries().size());
    share.Conclude(verdict.done, turn);
    if (share.batch == nullptr) return deps_.tracker.EndFastWrite(share, turn);
    if (!verdict.done && share.batch->base.AnyDiffers()) share.batch->DoubtBase(deps_.grants);
    if (verdict.done) deps_.unknown.OnCommitted(share.entries());
    deps_.tracker.EndWithoutQuorum(*share.batch, Outcome::kUnknown, turn);
  });
  return is_whole;
}

// The replicas of these keys respond, so the commands' deadlines would be extended again and again
// (routing/request_timeouts.h). A share without a majority is abandoned by a tick instead.
void ShareParticipant::OnInDoubt(const std::string& decision, const Turn& turn) {
  const auto refuse = [&](const auto& operations) {
    for (const OperationPtr& each : operations) {
      if (!each->answered) deps_.replier.Refuse(*each, {FailureReason::kInDoubt}, turn);
    }
  };
  deps_.writes.ForTagged(Hash64(decision), [&](PendingWrite& share) {
    if (!share.prepared() || share.message().decision != decision ||
        !HasLiveMajority(share.vnode(), *turn.view))
      return;
    const auto is_command = [](const OperationPtr& each) { return each->concludes.empty(); };
    for (CachedRecord* entry : share.entries()) refuse(deps_.locks.TakeWaiting(entry, is_command));
  });
  std::vector<OperationBatch*> waiting;
  for (const uint64_t number : deps_.tracker.awaiting_conclusion()) {
    OperationBatch* const batch = &deps_.locks.At(number);
    if (HasLiveMajority(batch->vnode, *turn.view) &&
        std::ranges::count(batch->awaited_decisions, decision) > 0)
      waiting.push_back(batch);
  }
  for (OperationBatch* batch : waiting) {
    refuse(batch->operations);
    deps_.tracker.End(*batch);
  }
}

}  // namespace kindred
