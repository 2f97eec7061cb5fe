// Runs the writes of one stripe's keys while this node is their primary, and confirms keys for
// reads. docs/internals/protocol.md defines the terms, and docs/internals/writes.md follows a SET.
//
// A write that needs a majority and has no client's context is *guarded*. If two nodes act as the
// primary, one wins; the other reads what it has missed and runs its command again. That rests on
// the protocol's first six invariants, whose assertions are marked with these numbers:
//
//   1. Grant. A write's timestamp is within a majority's grant, and a grant begins where the last
//      holder's ends (replica/grants.h, proposer/held_grants.h).
//   2. Base. The first write of a key under a grant reads a majority of the grantors. This node's
//      copy is then *fresh* until the grant is interrupted (proposer/base_records.h).
//   3. Guard. A replica accepts a write only if its grant allows the dot, and the base covers all
//      that it has (MayTake in replica/replica.h).
//   4. Own copy last. It is logged at once, unless it replaces an outline, but is visible and
//   counts only when it completes a
//      majority (proposer/guarded_write.h). It is undone before the vnode is granted to another
//      node (Withdraw). A client is told that nothing was done only when the undo is synced.
//   5. Links. All messages about a stripe's writes use the same connections, which deliver in order
//      and at most once (Stripes::LaneOf, state/streams.h, network/accepted_link.h).
//   6. Committed. Only committed versions are copied. A read that finds any other has the primary
//      confirm the key (state/dot_clock.h, routing/key_reader.h).
//
// Other writes are *unguarded*, and replicas merge them (unguarded_write.h). A read-modify-write
// without a client's context is guarded at any W, because a merge could lose its update.
//
// A command whose key is free and fresh is proposed at once (FastPath). Any other waits for its
// keys as an *operation*. Operations that wait only for the same keys form a *batch*, which runs
// back to back and is replicated as one write. So a hot key costs one round trip for all of them.
//
//   lock -> grant? -> base? -> compute -> propose                         -> reply
//     ^                           |   \-> check (a majority has the same) -> reply
//     \-- load missing records <--/
//
// Primary is the state machine that moves batches along this path. The steps are done by KeyLocks,
// HeldGrants, BaseRecords, BatchRun, GuardedWrite or UnguardedWrite, and Replier. ShareParticipant
// adds two-phase commit. A batch that finds an undecided group waits until that has been recovered
// (*concluded*).
//
// Guarded by its stripe's lock, which the caller holds in every method.
#ifndef KINDRED_PRIMARY_PRIMARY_H_
#define KINDRED_PRIMARY_PRIMARY_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "loop/held_records.h"
#include "primary/fallback_actors.h"
#include "primary/fast_path.h"
#include "primary/key_locks.h"
#include "primary/operation_batch.h"
#include "primary/read_pauses.h"
#include "primary/replier.h"
#include "primary/share_participant.h"
#include "primary/stage_times.h"
#include "primary/unknown_writes.h"
#include "primary/write_tracker.h"
#include "proposer/group_fetcher.h"
#include "proposer/guarded_write.h"
#include "proposer/held_grants.h"
#include "proposer/primary_deps.h"
#include "proposer/round.h"
#include "replica/changes.h"
#include "replica/stripe.h"
#include "request/operation.h"
#include "request/request.h"
#include "request/time_limit.h"

namespace kindred {

class Primary final : private HeldGrants::Owner {
 public:
  Primary(Stripe& stripe, const PrimaryDeps& deps, std::span<FrameSender> senders, uint32_t index);
  ~Primary();

  FastPath& fast_path() { return fast_path_; }

  // See ReadPauses.
  ReadPauses::Paused Pause(ReadPause pause, const Turn& turn) {
    return pauses_.Pause(std::move(pause), turn);
  }
  void Resume(uint64_t ticket, const Turn& turn);

  // Takes this loop's job `id`, with its keys' entries. Its outcome comes as a Handover, maybe at
  // once.
  void Run(const Job& job, uint64_t id, CachedRecords entries, const Turn& turn);
  // Starts the recovery of undecided groups, ahead of all operations that wait for their keys.
  void Conclude(const OperationPtr& operation, const Turn& turn);
  // Whether the recovery of these groups is already under way.
  bool IsConcluding(const std::vector<UndecidedGroup>& groups) const;

  // Runs the command and writes its reply at once, if this node is the key's only replica and no
  // write of the key is in flight. False: it has to go through Run.
  bool TryAlone(CachedRecord& entry, const CommandRow& row, Args args, const Call& call,
                const Turn& turn, ReplyWriter& reply, uint64_t* after);
  // The record after the change, for a key of which this node is the only replica.
  static Record NextAlone(DotClock& clock, const Record& record, Change change, const Turn& turn);

  // Replies of replicas. Each carries the number of its round.
  void OnPrepared(Peer from, const Prepared& prepared, const Turn& turn);
  void OnTell(Peer from, Tell tell, const Turn& turn);
  void OnGroupTell(GroupTell tell, const Turn& turn);
  void OnUnguardedAnswer(Peer from, uint64_t round, bool is_taken, const Turn& turn);
  // Replies to a write of a frame. `standing`: null unless the replica has just accepted it.
  void OnAck(Peer from, const SentFrame& frame, size_t index, bool heard, const Standing* standing,
             const Turn& turn);
  void OnNack(Peer from, const Changes::Place& place, const Nack& nack, const Turn& turn);
  // Passes on the acks that were counted for the share's whole part. True: the share has voted.
  bool OnPartTally(const SentFrame& frame, size_t index, const Turn& turn);

  // See ShareParticipant. If it has_queues(), Drain has to follow OnVerdict, once the stripe's
  // group batch is committed.
  bool OnVerdict(const Verdict& verdict, size_t* keys_left, const Turn& turn);
  void OnInDoubt(const std::string& decision, const Turn& turn);
  void ListPrepared(std::set<std::string>* decisions);

  bool has_queues() const { return locks_.has_queues(); }
  void Drain(const Turn& turn);  // starts the operations that can lock their keys

  // The records that a batch has missed (Outbox::Missed), in that order.
  void OnFound(uint64_t batch, const CachedRecords& entries, const Turn& turn);
  // The local log is synced as far as this round needs.
  void OnSynced(uint64_t round, const Turn& turn);

  // A peer is reachable again. The next tick repeats the requests that may have been lost.
  void OnLinkUp();

  // Deadlines, lost rounds, and renewal of the grants that are in use.
  void OnTick(const Turn& turn);

  // Another node requests the vnode's grant, so this one starts no more writes under its own. True
  // when none is in flight either.
  bool Yield(uint32_t vnode, const Turn& turn);
  // As a replica, this node is about to grant the vnode to another: undoes its own copies of the
  // writes in flight. The new primary's base read does not see them, so they must never complete a
  // majority.
  void Withdraw(uint32_t vnode);
  void WantGrantForReads(uint32_t vnode, const Turn& turn) { grants_.WantForReads(vnode, turn); }
  // As a replica, this node has granted the vnode to `actor`.
  void OnGranted(uint32_t vnode, uint64_t actor, const Turn& turn);

  const StageTimes& stage_times() const { return stage_times_; }

  bool idle() const { return !has_queues() && writes_.empty(); }
  // Nothing is being written.
  bool IsAtRest();
  // Whether an undecided group in flight has keys in several databases, of which one is in this bit
  // set. Shares do not count.
  bool HasGroupAcross(uint16_t dbs);
  // The record keys that are locked.
  std::vector<std::string> KeysInFlight();
  // Replicas may have writes of this incarnation that this node lacks. It then needs a new
  // incarnation after a restart, or its next dot would cover them.
  bool HasUnknown();

 private:
  using State = BatchState;

  // `held` has the draft's entry. False: a page is not at hand, and nothing was written.
  bool WriteAloneWithPages(Draft& draft, HeldRecords& held, const Turn& turn);

  // --- starting batches, and ticks (primary.cc)
  void Begin(OperationBatch& batch, const Turn& turn);
  void Start(OperationBatch& batch, const Turn& turn);
  static void TakeReplicas(OperationBatch& batch, const Turn& turn);
  void PassOn(OperationBatch& batch, const Turn& turn);
  void PassOnWaiting(const Turn& turn);
  void NeedGrant(OperationBatch& batch, const Turn& turn);
  bool WaitsForGrant(uint64_t batch) const override;
  void OnGrantEnded(uint64_t batch, bool granted, const Turn& turn) override;

  void Tick(OperationBatch& batch, const Turn& turn);
  // For its operations, and those that wait for their keys.
  void RenewDeadlines(OperationBatch& batch, const RequestCost& cost, const Turn& turn);
  void TickDue(const Turn& turn);
  void TimeSent(OperationBatch& batch, const Turn& turn);

  // --- batches (primary_batch.cc)
  void Gather(OperationBatch& batch, const Turn& turn);
  // `validated`: a majority had the same records after the batch had begun.
  void Compute(OperationBatch& batch, bool validated, const Turn& turn);
  // True: some were, and the batch has ended.
  bool RefuseDisplaced(OperationBatch& batch, const Turn& turn);
  bool MayHaveRival(const OperationBatch& batch, const Turn& turn) const;
  // Its operations begin anew when their records are whole.
  void AwaitBodies(OperationBatch& batch, const Turn& turn);
  void RewriteFirst(OperationBatch& batch, const Turn& turn);
  void EndUnchanged(OperationBatch& batch, bool validated, bool has_retry, const Turn& turn);
  void Requeue(OperationBatch& batch);  // ends it

  // --- writing (primary_write.cc)
  void Write(OperationBatch& batch, std::vector<Change> changes, const Turn& turn);
  void Evaluate(OperationBatch& batch, const Turn& turn);
  void AnswerWritten(OperationBatch& batch, const Turn& turn);
  void RunAgain(OperationBatch& batch, const Turn& turn);
  // It starts anew with a later tick.
  void AwaitReplicas(OperationBatch& batch, const Turn& turn);
  // True: it starts anew with a later tick.
  bool AwaitsFlush(OperationBatch& batch, const Turn& turn);
  void GiveUpWrite(OperationBatch& batch, bool taken);
  PendingWrite* WriteAt(const SentFrame& frame, size_t index);  // null: it is over
  void JoinStep(std::string_view key, uint64_t time, Peer from, const Standing& standing,
                const Turn& turn);

  // --- base reads and recovery (primary_base.cc)
  void NeedBase(OperationBatch& batch, const Turn& turn);
  void AskOthers(OperationBatch& batch, State state, const Turn& turn);
  Ask QuestionOf(const OperationBatch& batch) const;
  void AskSilent(const OperationBatch& batch, const Turn& turn);
  // False: it has asked nobody. `awaited`: see BaseRecords::TakeNeeded.
  bool AskForWithheld(OperationBatch& batch, const PeerList& awaited, const Turn& turn);
  bool MayKeepRound(const OperationBatch& batch, const Turn& turn) const;
  void TickQuestion(OperationBatch& batch, uint64_t over_ms, const Turn& turn);
  bool AwaitsConclusion(OperationBatch& batch, const Turn& turn);
  void ConcludeTold(const std::vector<Guarded>& told, Peer from, const Turn& turn);
  void OnConcluded(const OperationBatch& batch);

  // --- unguarded writes (primary_unguarded.cc)
  void StartUnguarded(OperationBatch& batch, const Turn& turn);
  // False: a time is too far ahead, and the batch has ended.
  bool HearsContext(OperationBatch& batch, const Record& base, const Context& seen,
                    const Turn& turn);
  void TrySloppyQuorum(OperationBatch& batch, const Turn& turn);
  UnguardedWrite& BeginUnguarded(OperationBatch& batch, const Turn& turn);
  void WriteUnguarded(OperationBatch& batch, bool spread, const Turn& turn);
  void EvaluateUnguarded(OperationBatch& batch, const Turn& turn);

  // --- writes at LOCAL_QUORUM (primary_local.cc)
  void StartLocal(OperationBatch& batch, const Turn& turn);
  void WriteLocal(OperationBatch& batch, const Turn& turn);
  void PassToAllSites(OperationBatch& batch, const Turn& turn);
  bool MayHoldUpLocal(const OperationBatch& batch, const Turn& turn) const;
  bool HoldsUpLocal(const OperationBatch& batch, const Turn& turn) const;

  Stripe& stripe_;
  const PrimaryDeps& deps_;
  const uint32_t index_;
  HeldGrants grants_;
  const GuardedWrite::Deps write_deps_;
  PendingWrites writes_;
  UnknownWrites unknown_;
  StageTimes stage_times_;
  KeyLocks locks_;
  Replier replier_;
  WriteTracker tracker_;
  ReadPauses pauses_;
  ShareParticipant participant_;
  FastPath fast_path_;
  FallbackActors fallback_actors_;
  GroupFetcher fetcher_;
  std::vector<std::weak_ptr<const Operation>> conclusions_;  // that wait or run

  bool ticks_all_ = false;    // everything is due at the next tick
  uint64_t ticked_view_ = 0;  // the version of the last tick's view
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_PRIMARY_H_
