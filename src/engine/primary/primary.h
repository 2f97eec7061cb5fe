// Runs the writes of one stripe's keys when this node is their primary: guarded writes under
// grants, the unguarded ones that a client asked for, and the confirmation of reads. See
// docs/internals/writes.md, "The way of a SET".
//
// A write that needs a majority and has no client's context is *guarded*. Six rules make plain
// commands linearizable per key as long as a majority of its replicas can be reached, though no
// node is the leader. Where two take themselves for the primary, one wins; the other reads what it
// has missed and runs its command again.
//
//   1. Grant. Guarded dots are named only below a time that a majority of the vnode's replicas has
//      granted, and a grant begins where another's ends: whoever takes over names later dots than
//      all before (replica/grants.h, held_grants.h).
//   2. Base. The first write to a key under an unbroken grant reads a majority of those who gave
//      it. From then on this node's own record is fresh (base_records.h). Equal roots show that
//      for all keys of a vnode at once (held_grants.h).
//   3. Guard. A replica takes a version only if it has granted the writer its dot, and knows
//      nothing beyond the context that it was computed from (MayTake in replica/replica.h).
//   4. Own copy last. It is logged at once, but shows and counts only when it makes a majority with
//      the others' acks (guarded_write.h). Before the vnode is granted to another it is taken back
//      for good, as a crash would show it, and the new primary has not heard of it (Withdraw).
//      "Nothing was done" is said only when that is durable.
//   5. Links. They deliver in order and at most once, and all about a stripe's writes takes the
//      same ones (Stripes::LaneOf, state/streams.h, network/accepted_link.h).
//   6. Decided. Only what a majority has durably is copied by others. A read that meets anything
//      else has the primary confirm the key (state/dot_clock.h, key_reader.h).
//
// The assertions of these rules are marked with their numbers.
//
// An unguarded write is put beside what its context has not seen, and travels as the whole record,
// to be merged. After a guarded write of unknown outcome the key is first written anew, as the next
// name of this actor would cover that write, which others may have, with what it had replaced
// there. Whatever W says, a command that reads what it changes is guarded, unless it comes with a
// context: an INCR on one replica could not be told from a lost one.
// A command of a frame is written at once if its key is free and fresh (TryWrite). All else waits
// for some cause as an *operation*, and its write enters a later frame.
//
// A *batch* is what runs at a time on some keys of a vnode: an operation, and with it those that
// wait for nothing but its keys. That *batch* runs back to back (batch_run.h) and travels as one
// write, so a hot key costs one round for all that have gathered, be they commands, transactions or
// scripts. Its way:
//
//   keys (key_locks.h) -> grant? -> base? -> compute -> write                        -> answer
//     ^                                          |    \-> check (a quorum has the same) -> answer
//     \--------- records that were missed <-----/
//
// The primary only leads batches along it. Each step is an object's, which has its state:
// KeyQueues, HeldGrants, BaseRecords, BatchRun, GuardedWrite or UnguardedWrite, Replier.
//
// Who meets a write of several keys whose outcome is unknown waits until it is concluded
// (AwaitsConclusion).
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
  // Takes the conclusion of undecided groups, which comes before all that waits for these keys.
  void Conclude(const OperationPtr& operation, const Turn& turn);
  // Whether another conclusion of these groups would add nothing to one that is under way.
  bool IsConcluding(const std::vector<UndecidedGroup>& groups) const;

  // The short way where this node is the key's only replica and nothing is in flight on it: runs
  // the command and writes its reply at once. False: it has to go the long way.
  bool TryAlone(CachedRecord& entry, const CommandRow& row, Args args, const Call& call,
                const Turn& turn, ReplyWriter& reply, uint64_t* after);
  // What a change makes of a key of which this node is the only replica.
  static Record NextAlone(DotClock& clock, const Record& record, Change change, const Turn& turn);

  // Answers to its rounds, which their numbers name.
  void OnPrepared(Peer from, const Prepared& prepared, const Turn& turn);
  void OnTell(Peer from, Tell tell, const Turn& turn);
  void OnGroupTell(GroupTell tell, const Turn& turn);
  void OnUnguardedAnswer(Peer from, uint64_t round, bool is_taken, const Turn& turn);
  // Answers to a write of a frame. `standing`: null unless the replica has just taken it.
  void OnAck(Peer from, const SentFrame& frame, size_t index, bool heard, const Standing* standing,
             const Turn& turn);
  void OnNack(Peer from, const Changes::Place& place, const Nack& nack, const Turn& turn);
  // What the tally of a share's part has counted. True: the share has voted.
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
  // The own log has got to where a round asked to hear of it.
  void OnSynced(uint64_t round, const Turn& turn);

  // Some peer can be reached again: what was asked into its absence is asked anew with the next
  // tick.
  void OnLinkUp();

  // Deadlines, lost rounds, and renewal of the grants that are in use.
  void OnTick(const Turn& turn);

  // Another asks for the vnode: no write is begun under our grant any more. True when none is in
  // flight either.
  bool Yield(uint32_t vnode, const Turn& turn);
  // As a replica, this node is about to grant it: takes back the own copies of what is in flight.
  // Whoever is granted the vnode is told nothing of that, and with the copies of others it could
  // make a majority of which the new primary, who had asked one, does not know.
  void Withdraw(uint32_t vnode);
  void WantGrantForReads(uint32_t vnode, const Turn& turn) { grants_.WantForReads(vnode, turn); }
  // As a replica, this node has granted the vnode to `actor`.
  void OnGranted(uint32_t vnode, uint64_t actor, const Turn& turn);

  const StageTimes& stage_times() const { return stage_times_; }

  bool idle() const { return !has_queues() && writes_.empty(); }
  // Nothing is being written.
  bool IsAtRest();
  // Record keys of all that has begun and is not over.
  std::vector<std::string> KeysInFlight();
  // Others may have writes of this life that do not show here: its actor must not go on after a
  // restart, as its next write would cover them.
  bool has_unknown() const { return !unknown_.empty(); }

 private:
  using Batch = OperationBatch;
  using State = BatchState;

  // --- a batch's way (primary.cc)
  void Begin(Batch& batch, const Turn& turn);
  void Start(Batch& batch, const Turn& turn);
  static void TakeReplicas(Batch& batch, const Turn& turn);
  void PassOn(Batch& batch, const Turn& turn);
  void PassOnWaiting(const Turn& turn);
  void NeedGrant(Batch& batch, const Turn& turn);
  bool WaitsForGrant(uint64_t batch) const override;
  void OnGrantEnded(uint64_t batch, bool granted, const Turn& turn) override;

  void Tick(Batch& batch, const Turn& turn);
  // For its operations, and those that wait for their keys.
  void RenewDeadlines(Batch& batch, const RequestCost& cost, const Turn& turn);
  void TickDue(const Turn& turn);
  void TimeSent(Batch& batch, const Turn& turn);

  // --- batches (primary_batch.cc)
  void Gather(Batch& batch, const Turn& turn);
  // `validated`: a majority had the same records after the batch had begun.
  void Compute(Batch& batch, bool validated, const Turn& turn);
  bool RefuseDisplaced(Batch& batch, const Turn& turn);  // true: some were, and the batch has ended
  bool MayHaveRival(const Batch& batch, const Turn& turn) const;
  void RewriteFirst(Batch& batch, const Turn& turn);
  void EndUnchanged(Batch& batch, bool validated, bool has_retry, const Turn& turn);
  void Requeue(Batch& batch);  // ends it

  // --- writing (primary_write.cc)
  void Write(Batch& batch, std::vector<Change> changes, const Turn& turn);
  void Evaluate(Batch& batch, const Turn& turn);
  void AnswerWritten(Batch& batch, const Turn& turn);
  void RunAgain(Batch& batch, const Turn& turn);
  void AwaitReplicas(Batch& batch, const Turn& turn);  // it starts anew with a later tick
  bool AwaitsFlush(Batch& batch, const Turn& turn);    // true: it starts anew with a later tick
  void GiveUpWrite(Batch& batch, bool taken);
  PendingWrite* WriteAt(const SentFrame& frame, size_t index);  // null: it is over
  void JoinStep(std::string_view key, uint64_t time, Peer from, const Standing& standing,
                const Turn& turn);

  // --- what it may compute from (primary_base.cc)
  void NeedBase(Batch& batch, const Turn& turn);
  void AskOthers(Batch& batch, State state, const Turn& turn);
  void AskSilent(const Batch& batch, const Turn& turn);
  bool MayKeepRound(const Batch& batch, const Turn& turn) const;
  void TickQuestion(Batch& batch, uint64_t over_ms, const Turn& turn);
  bool AwaitsConclusion(Batch& batch, const Turn& turn);
  void ConcludeTold(const std::vector<Guarded>& told, Peer from, const Turn& turn);
  void OnConcluded(const Batch& batch);

  // --- unguarded writes (primary_unguarded.cc)
  void StartUnguarded(Batch& batch, const Turn& turn);
  // False: a time is too far ahead, and the batch has ended.
  bool HearsContext(Batch& batch, const Record& base, const Context& seen, const Turn& turn);
  void TrySloppyQuorum(Batch& batch, const Turn& turn);
  UnguardedWrite& BeginUnguarded(Batch& batch, const Turn& turn);
  void WriteUnguarded(Batch& batch, bool spread, const Turn& turn);
  void EvaluateUnguarded(Batch& batch, const Turn& turn);

  // --- writes at LOCAL_QUORUM (primary_local.cc)
  void StartLocal(Batch& batch, const Turn& turn);
  void WriteLocal(Batch& batch, const Turn& turn);
  void PassToAllSites(Batch& batch, const Turn& turn);
  bool MayHoldUpLocal(const Batch& batch, const Turn& turn) const;
  bool HoldsUpLocal(const Batch& batch, const Turn& turn) const;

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
  bool ticks_all_ = false;                                   // everything is due at the next tick
  uint64_t ticked_view_ = 0;                                 // the version of the last tick's view
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_PRIMARY_H_
