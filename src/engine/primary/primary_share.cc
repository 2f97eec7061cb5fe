// How a primary locks, prepares and concludes the shares of transactions (state/decisions.h).
#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/hash.h"
#include "primary/operation_batch.h"
#include "primary/primary.h"
#include "proposer/named_changes.h"
#include "proposer/round.h"
#include "request/decision_key.h"
#include "request/part.h"
#include "state/decisions.h"
#include "state/event_feed.h"

namespace kindred {

namespace {

// A blind share is still good after another transaction, so it waits before it gives way. Two that
// wait for each other lose this much time, and then queue for locks.
constexpr uint64_t kBlindWaitMs = 40;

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

// For clients that track the keys, or wait for them. The coordinator tells keyspace events.
void NoteChangedKeys(const Share& share, KeyEvents* events) {
  for (const Share::Key& each : share.keys) {
    if (each.change.what == Change::What::kNone || IsPageKey(each.key)) continue;
    events->push_back({each.key.substr(kRecordKeyPrefixBytes), DbOf(each.key), 'g'});
  }
}

bool HasLiveMajority(uint32_t vnode, const ClusterView& view) {
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  return replicas.IsMajority(view.AliveOf(replicas));
}

bool IsLockOf(const OperationBatch& batch, const std::string& decision) {
  return batch.state == BatchState::kHeld &&
         batch.operations.front()->job.commands->decision == decision;
}

}  // namespace

bool Primary::TryPrepareShare(const Job& part, const Share& share, uint64_t request,
                              const CachedRecords& entries, uint32_t vnode, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  CHECK(!part.commands->decision.empty());
  CHECK(entries.size() == share.keys.size());
  const BaseRecords base(stripe_, entries);
  const auto is_free = [this](const CachedRecord* entry) { return IsFree(*entry, 1); };
  if (!std::ranges::all_of(entries, is_free) || part.deadline_ms <= turn.now_ms ||
      part.consistency.write.IsLocalQuorum() || !IsReady(part.consistency, base, vnode, turn))
    return false;
  if (IsFlushedSince(part.commands->decision, base)) return false;
  const ReplicaSet& replicas = turn.view->ReplicasOf(vnode);
  PendingReply vote{.request = request,
                    .loop = turn.loop,
                    .need = part.consistency.write.Of(replicas.n()),
                    .deadline_ms = part.deadline_ms,
                    .writer = part.writer};
  for (size_t i = 0; i < base.size(); ++i) {
    const std::optional<WatchedState>& seen = share.keys[i].seen;
    if (!seen.has_value() || seen->IsUnchanged(base[i], turn.time_ms)) continue;
    replier_.Answer(vote, Outcome::kDone, "*-1\r\n", 0, turn);
    return true;
  }
  std::optional<std::vector<Change>> changes = ChangesOf(share, base);
  NamedChanges named;
  const auto may_mark = [](size_t) { return true; };
  if (!changes.has_value() ||
      !NameChanges(deps_, base, *std::move(changes), may_mark, /*alone=*/false,
                   grants_.UntilOf(vnode), turn.now_ms, &named))
    return false;
  if (KeyEvents* events = deps_.events.ListenTo(&vote.events)) NoteChangedKeys(share, events);

  SLOW_CHECK(IsFresh(base, vnode));  // rule 2
  for (CachedRecord* entry : named.entries) queues_.Claim(entry);
  PendingWrite& write = writes_.Add(write_deps_, vnode, std::move(named.entries));
  write.command = std::move(vote);
  write.sent_us = turn.steady_us;
  named.message.id = RoundOf(index_, kFirstShareRound + write.slot);
  named.message.history = named.history.Encode();
  named.message.decision = part.commands->decision;
  write.Send(named.message, named.patches, replicas, write.slot, turn);
  stage_times_.queue.AddSpan(turn.steady_us, turn.steady_us);
  ScheduleTick(write, MayHoldUpLocal(turn) ? turn.now_ms : part.deadline_ms);
  return true;
}

void Primary::QueueShare(const OperationPtr& share, const Turn& turn) {
  CHECK(!share->job.commands->decision.empty());
  const Commands& commands = *share->job.commands;
  const CachedRecords others = Unlock(*share);
  const bool had_locks = others.size() < share->entries.size();
  if (!Sabotaged(deps_.settings.rules.give_way) && MustAbortNoWait(commands, others, *turn.view)) {
    if (!commands.MayWrite() || !commands.watches.empty()) return replier_.AnswerNil(*share, turn);
    const uint64_t until_ms = std::min(share->deadline_ms, turn.DeadlineMs(kBlindWaitMs));
    share->full_deadline_ms = std::exchange(share->deadline_ms, until_ms);
  } else if (had_locks || !commands.Queues()) {
    // Its transaction may hold a key for which one of those that wait here is waiting, too.
    return queues_.AddFirst(share);
  }
  if (!queues_.Add(share)) replier_.Refuse(*share, {FailureReason::kQueueFull}, turn);
}

CachedRecords Primary::Unlock(const Operation& share) {
  const Commands& commands = *share.job.commands;
  CachedRecords others = share.entries;
  for (Batch* batch : HoldersOf(share.entries)) {
    if (!IsLockOf(*batch, commands.decision)) continue;
    CachedRecords still_locked;
    for (CachedRecord* entry : batch->base.entries()) {
      if (const auto wanted = std::ranges::find(others, entry); wanted != others.end()) {
        others.erase(wanted);
        queues_.Release({&entry, 1});
      } else {
        still_locked.push_back(entry);
      }
    }
    batch->base.Reset(std::move(still_locked));
    if (batch->base.entries().empty()) End(*batch);
  }
  return others;
}

// Whether it would wait for a transaction that it must not wait for (state/decisions.h).
bool Primary::MustAbortNoWait(const Commands& share, const CachedRecords& entries,
                              const ClusterView& view) {
  const auto is_free = [this](CachedRecord* entry) { return queues_.IsFree(entry); };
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
      entries, [&](CachedRecord* entry) { return queues_.AnyWaits(entry, is_of_rival); });
  for (const Batch* batch : HoldersOf(entries))
    meets = meets || is_of_rival(*batch->operations.front());
  if (meets || std::ranges::none_of(entries, [](const auto* entry) { return entry->is_claimed; }))
    return meets;
  writes_.ForVnode(share.vnode, [&](const PendingWrite& write) {
    if (meets || write.batch != nullptr || !write.is_kept_aside()) return;
    meets = std::ranges::find_first_of(entries, write.entries()) != entries.end() &&
            is_rival(write.message().decision);
  });
  return meets;
}

bool Primary::OnPartTally(const SentFrame& frame, size_t index, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (PendingWrite* const share = WriteAt(frame, index)) {
    share->OnAnswers(frame.writes[index].part->answers);
    EvaluateCommand(*share, turn);
  }
  if (const PendingWrite* const share = WriteAt(frame, index)) return share->command.answered;
  Drain(turn);
  return true;
}

// The keys are its own until then.
void Primary::AwaitVerdict(PendingWrite& share, const Turn& turn) {
  CHECK(share.prepared());
  CHECK(!share.decided());
  const std::string& decision = share.message().decision;
  if (share.doubt_ms == 0) {
    writes_.Tag(share, Hash64(decision));
    const bool is_known = deps_.decisions.Find(decision).has_value();
    share.doubt_ms = is_known ? turn.now_ms : turn.DeadlineMs(deps_.settings.doubt_ms);
  } else if (turn.now_ms >= share.doubt_ms) {
    share.doubt_ms = turn.DeadlineMs(deps_.settings.doubt_ms);
    turn.out->doubts.push_back({decision});
  }
  ScheduleTick(share, share.doubt_ms);
}

void Primary::ListPrepared(std::set<std::string>* decisions) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  writes_.ForEach([decisions](const PendingWrite& share) {
    if (share.prepared()) decisions->insert(share.message().decision);
  });
}

bool Primary::OnVerdict(const Verdict& verdict, size_t* keys_left, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (idle()) return true;
  std::vector<Batch*> locks;
  const uint64_t tag = Hash64(verdict.decision);
  for (auto each = locks_.lower_bound({tag, 0}); each != locks_.end() && each->first == tag;
       ++each) {
    Batch& batch = *batches_.at(each->second);
    if (IsLockOf(batch, verdict.decision)) locks.push_back(&batch);
  }
  for (Batch* batch : locks) End(*batch);
  bool is_whole = true;
  writes_.ForTagged(tag, [&](PendingWrite& share) {
    if (!share.prepared() || share.message().decision != verdict.decision) return;
    is_whole = *keys_left > 0;
    if (!is_whole) return;
    *keys_left -= std::min(*keys_left, share.entries().size());
    share.Conclude(verdict.done, turn);
    if (share.batch == nullptr) return EndCommand(share, turn);
    if (!verdict.done && share.batch->base.AnyDiffers()) DoubtBase(*share.batch);
    if (verdict.done && !unknown_.empty()) {
      for (const CachedRecord* entry : share.entries()) unknown_.erase(std::string(entry->key()));
    }
    EndWithoutQuorum(*share.batch, Outcome::kUnknown, turn);
  });
  return is_whole;
}

// The replicas of these keys respond, so the commands would get more and more time
// (routing/request_timeouts.h). Where they do not, a share makes way for unguarded writes.
void Primary::OnInDoubt(const std::string& decision, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  const auto refuse = [&](const auto& operations) {
    for (const OperationPtr& each : operations) {
      if (!each->answered) replier_.Refuse(*each, {FailureReason::kInDoubt}, turn);
    }
  };
  writes_.ForTagged(Hash64(decision), [&](PendingWrite& share) {
    if (!share.prepared() || share.message().decision != decision ||
        !HasLiveMajority(share.vnode(), *turn.view))
      return;
    const auto is_command = [](const OperationPtr& each) { return each->concludes.empty(); };
    for (CachedRecord* entry : share.entries()) refuse(queues_.TakeWaiting(entry, is_command));
  });
  std::vector<Batch*> waiting;
  for (const uint64_t number : awaiting_conclusion_) {
    const auto& batch = batches_.at(number);
    if (HasLiveMajority(batch->vnode, *turn.view) &&
        std::ranges::count(batch->awaited_decisions, decision) > 0)
      waiting.push_back(batch.get());
  }
  for (Batch* batch : waiting) {
    refuse(batch->operations);
    End(*batch);
  }
  Drain(turn);
}

}  // namespace kindred
