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
//   keys (key_queues.h) -> grant? -> base? -> compute -> write                        -> answer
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
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "base/duration_histogram.h"
#include "primary/fallback_actors.h"
#include "primary/key_queues.h"
#include "primary/operation_batch.h"
#include "primary/replier.h"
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

struct Share;

class Primary final : private HeldGrants::Owner {
 public:
  Primary(Stripe& stripe, const PrimaryDeps& deps, std::span<FrameSender> senders, uint32_t index);
  ~Primary();

  struct Origin {
    uint64_t request = 0;  // of this loop
    Peer sender = kSelf;
    Attempt attempt;  // a first one
  };
  // Runs a command on one key, and adds its write to this loop's frame. Stripe::CommitLogged has to
  // follow. Its outcome comes as a Handover, which is kNotHere if no replica has taken it.
  // A command that changes nothing is answered at once if the entry `is_leased`.
  // False: nothing was done, and it needs an operation.
  bool TryWrite(const Request& request, const Origin& origin, CachedRecord& entry, uint32_t vnode,
                absl::FunctionRef<bool()> is_leased, const Turn& turn);

  // The same for a share of the job's part, whose entries the caller has pinned once.
  bool TryPrepareShare(const Job& part, const Share& share, uint64_t request,
                       const CachedRecords& entries, uint32_t vnode, const Turn& turn);
  void FetchForWrite(uint32_t vnode);  // a hint that TryWrite follows

  struct ReadPause {
    std::shared_ptr<const Share> share;
    uint64_t ticket = 0;   // see Part
    uint64_t request = 0;  // of `loop`; 0: it has been answered
    uint32_t loop = 0;
    uint64_t until_ms = 0;
  };
  // kLater: a Handover follows, which is kDone when no write of the keys is in flight any more.
  enum class Paused : uint8_t { kNow, kLater, kRefused };
  // New writes of the share's keys wait until its reader resumes them, or for a short time.
  Paused Pause(ReadPause pause, const Turn& turn);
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
  // What becomes of a transaction of which this primary may keep shares. They are shown as long
  // as `keys_left`, which counts down, is above 0. False: some are left for another call.
  // Drain has to follow if it has_queues(), once the stripe's group batch is committed.
  bool OnVerdict(const Verdict& verdict, size_t* keys_left, const Turn& turn);
  bool has_queues() const { return !queues_.empty(); }
  void Drain(const Turn& turn);  // begins the batches that can begin
  // Adds the decisions of the shares that are prepared and wait for their verdict.
  void ListPrepared(std::set<std::string>* decisions);
  // The decision cannot be looked up: refuses the commands that wait for its shares.
  void OnInDoubt(const std::string& decision, const Turn& turn);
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

  // How long writes have waited before they were sent, and then for their quorum.
  struct StageTimes {
    DurationHistogram queue;
    DurationHistogram replication;
  };
  const StageTimes& stage_times() const { return stage_times_; }

  bool idle() const { return queues_.empty() && writes_.empty(); }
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
  void Begin(const OperationPtr& first, const Turn& turn);
  void Start(Batch& batch, const Turn& turn);
  static void TakeReplicas(Batch& batch, const Turn& turn);
  void PassOn(Batch& batch, const Turn& turn);
  void PassOnWaiting(const Turn& turn);
  void NeedGrant(Batch& batch, const Turn& turn);
  bool WaitsForGrant(uint64_t batch) const override;
  void OnGrantEnded(uint64_t batch, bool granted, const Turn& turn) override;

  void End(Batch& batch);
  void EndWithoutQuorum(Batch& batch, Outcome outcome, const Turn& turn);
  void Tick(Batch& batch, const Turn& turn);
  // For its operations, and those that wait for their keys.
  void RenewDeadlines(Batch& batch, const RequestCost& cost, const Turn& turn);
  // A tick looks only at what is due.
  void ScheduleTick(Batch& batch, uint64_t at_ms);
  void ScheduleTick(PendingWrite& write, uint64_t at_ms);
  void TickDue(const Turn& turn);
  // The batches that have some of these keys, by number.
  std::vector<Batch*> HoldersOf(const CachedRecords& entries) const;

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
  bool IsHeld(std::span<CachedRecord* const> entries) const;
  bool AwaitsFlush(Batch& batch, const Turn& turn);  // true: it starts anew with a later tick
  bool IsFlushedSince(const std::string& decision, const BaseRecords& base) const;
  void GiveUpWrite(Batch& batch, bool taken);
  uint64_t Abandon(GuardedWrite& write, bool taken);
  PendingWrite* WriteAt(const SentFrame& frame, size_t index);  // null: it is over
  void JoinStep(std::string_view key, uint64_t time, Peer from, const Standing& standing,
                const Turn& turn);

  // --- shares of transactions (primary_share.cc)
  void QueueShare(const OperationPtr& share, const Turn& turn);
  CachedRecords Unlock(const Operation& share);  // returns its keys that were not locked for it
  bool MustAbortNoWait(const Commands& share, const CachedRecords& entries,
                       const ClusterView& view);
  void AwaitVerdict(PendingWrite& share, const Turn& turn);

  // --- the write of one command or share (primary_command.cc)
  bool IsFree(const CachedRecord& entry, uint32_t own_pins) const;
  bool IsReady(const Consistency& consistency, const BaseRecords& base, uint32_t vnode,
               const Turn& turn);
  bool MayWriteAtOnce(const Request& request, const Origin& origin, const BaseRecords& base,
                      uint32_t vnode, const Turn& turn);
  std::optional<Change> RunAtOnce(const Request& request, const Record& record, uint32_t vnode,
                                  PendingReply* command, const Turn& turn);
  void EvaluateCommand(PendingWrite& write, const Turn& turn);
  void TickCommand(PendingWrite& write, const Turn& turn);
  void EndCommand(PendingWrite& write, const Turn& turn);

  // --- pauses for readers (primary_pauses.cc)
  Paused StateOf(const ReadPause& pause);
  bool IsPaused(std::span<CachedRecord* const> entries, uint64_t last_reader = UINT64_MAX) const;
  bool IsOver(uint64_t pause_until_ms, const Turn& turn) const;
  bool AwaitsReaders(Batch& batch, const Turn& turn);  // true: it begins anew after them
  void MakeWayFor(const Operation& operation);
  void EndPauses(const Turn& turn);  // that are over
  void AnswerReaders(const Turn& turn);

  // --- what it may compute from (primary_base.cc)
  bool IsFresh(const BaseRecords& base, uint32_t vnode) const;
  void NeedBase(Batch& batch, const Turn& turn);
  void DoubtBase(Batch& batch);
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
  bool MayHoldUpLocal(const Turn& turn) const;
  bool MayHoldUpLocal(const Batch& batch, const Turn& turn) const;
  bool HoldsUpLocal(const Batch& batch, const Turn& turn) const;

  // --- rounds
  Batch* BatchOf(uint64_t round, State state);
  void BeginRound(Batch& batch, State state, const Turn& turn);
  void EndRound(Batch& batch);
  void TimeSent(Batch& batch, const Turn& turn);
  void TimeReplicated(uint64_t& sent_us, const Turn& turn);

  Stripe& stripe_;
  const PrimaryDeps& deps_;
  const uint32_t index_;
  HeldGrants grants_;
  const GuardedWrite::Deps write_deps_;
  PendingWrites writes_;
  OperationQueues queues_;
  Replier replier_;
  FallbackActors fallback_actors_;
  GroupFetcher fetcher_;
  std::vector<std::weak_ptr<const Operation>> conclusions_;  // that wait or run
  // Keys of which a guarded write has come to an unknown end, until a later one is decided.
  std::set<std::string, std::less<>> unknown_;
  uint64_t last_round_ = 0;
  // By number: the order of what is done with many can be seen from outside.
  absl::btree_map<uint64_t, std::unique_ptr<Batch>> batches_;
  absl::flat_hash_map<uint64_t, Batch*> rounds_;
  // Numbers of batches, so that no step has to search them all.
  absl::btree_set<std::pair<uint64_t, uint64_t>> timers_;  // behind their due_ms
  absl::btree_set<std::pair<uint64_t, uint64_t>> locks_;   // kHeld, behind a hash of the decision
  absl::btree_set<uint64_t> awaiting_conclusion_;
  absl::btree_set<uint64_t> lacking_group_;
  std::vector<uint64_t> paused_batches_;  // some may have ended
  std::vector<ReadPause> pauses_;
  bool looks_at_all_ = false;    // the next tick does
  uint64_t ticked_view_ = 0;     // the version of the last tick's view
  uint64_t local_until_ms_ = 0;  // the latest deadline of a local write
  StageTimes stage_times_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_PRIMARY_H_
