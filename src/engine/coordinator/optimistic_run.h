// Jobs that no primary can run: their keys are of several vnodes, or there are none, or a script
// among them takes too long for a loop, or they are blocking pops. All keys are read, the jobs run
// here, back to back, and what they want is written as one transaction if what was read is still so
// (state/decisions.h); else all begins anew, and queues for the keys that have changed.
//
//   read -> hold? -> compute -> keep the parts -> check -> decide
//     ^                 |
//     \---- missed keys /
//
// It reads this node's own copies where it has them: the parts check them anyway. So a key that a
// job discovers, or a page that it changes, mostly joins the run at once.
//
// A vnode in which it writes nothing needs no part if this node's lease covers its keys. They are
// checked when the other parts are kept, as Silo validates its read set (Tu et al., SOSP 2013): at
// that moment all keys are as they were read. Without a lease they get a part then. What writes
// nothing at all is checked in the same way, or else read again from the primaries.
//
// Each job has its own reply. One whose key cannot be read or written is refused, and one whose
// script wants more than a few keys ends as kWants; the others go on without it.
//
// A large transaction, with more keys than fit one part, sends its parts a few at a time, and has
// time in proportion to its keys.
//
// Kept alive by what it waits for; of one loop.
#ifndef KINDRED_COORDINATOR_OPTIMISTIC_RUN_H_
#define KINDRED_COORDINATOR_OPTIMISTIC_RUN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "coordinator/computation.h"
#include "coordinator/contended_keys.h"
#include "coordinator/coordinator_parts.h"
#include "coordinator/group_job.h"
#include "coordinator/record_fetch.h"
#include "coordinator/transaction_parts.h"
#include "routing/fan_out.h"

namespace kindred {

class OptimisticRun : public std::enable_shared_from_this<OptimisticRun> {
 public:
  // Whether it has to run by itself, and takes too long for others to wait for it.
  static bool IsHeavy(const Job& job);

  // REQUIRES: the jobs have the same terms; a heavy one is the only one.
  OptimisticRun(const CoordinatorParts& parts, ContendedKeys& contended, std::vector<Job> jobs,
                const Turn& turn);

  void Start(const Turn& turn);

 private:
  using OnAnswer = void (OptimisticRun::*)(size_t index, JobResult&& result, const Turn& turn);

  // Begins a round of `count` jobs; answers to earlier rounds are not heard any more.
  void AskAll(size_t count, FanOut::CommandsOf commands_of, Router::How how, OnAnswer on_answer,
              const Turn& turn);
  Effort PartsEffort() const;
  uint64_t LargeValueBytes() const;
  bool HasTime(const Turn& turn) const;  // to ask once more

  // The keys from the `from`-th on; likewise the parts.
  void Read(size_t from, bool may_use_own, const Turn& turn);
  void OnRead(FetchedRecords&& fetched, const Turn& turn);
  void OnUnread(std::span<const size_t> keys, const JobResult& result, const Turn& turn);
  void OnAllRead(const Turn& turn);
  void Queue(size_t from, const Turn& turn);
  void OnQueued(size_t index, JobResult&& result, const Turn& turn);
  void Hold(size_t from, const Turn& turn);
  void OnHeld(size_t index, JobResult&& result, const Turn& turn);
  void Compute(const Turn& turn);
  void ComputeOnLoop(const Turn& turn);
  void OnComputed(const Turn& turn);
  bool MayDiscover(const Job& job, const ScriptWants& wants) const;
  void Discover(const Turn& turn);
  void DropFoundKeys(const Turn& turn);
  void ReadAgain(const Turn& turn);
  bool AreLeased(std::span<const size_t> keys, const Turn& turn);
  void KeepWritten(const Turn& turn);
  void KeepAsked(const Turn& turn);
  void OnKept(size_t index, JobResult&& result, const Turn& turn);
  void Decide(const Turn& turn);
  void OnDecided(size_t index, JobResult&& result, const Turn& turn);
  void AwaitPrimaries(const Turn& turn);
  void AwaitSite(const Turn& turn);
  void PlanParts(bool holds, const Turn& turn);
  void NoteContended(size_t part, const Turn& turn);
  size_t CountChangedKeys() const;
  void TellVerdict(bool done, const Turn& turn);

  // These drop what is held or kept.
  void OnOvertaken(const Turn& turn);
  // Refuses the jobs that leave, and the others begin anew. False: none does.
  bool Drop(bool (*leaves)(const Job&), const Turn& turn);
  void BeginAnew(const Turn& turn);
  bool queues() const { return !is_heavy_; }  // for contended keys; see state/decisions.h
  void Refuse(std::span<const size_t> keys, const JobResult& result, const Turn& turn);
  void EndDone(const Turn& turn);
  void End(const JobResult& result, const Turn& turn);

  const CoordinatorParts& parts_;
  ContendedKeys& contended_;
  std::vector<Job> jobs_;  // that have not ended
  Job terms_;              // of its parts
  GroupKeys keys_;
  const uint64_t writer_ = terms_.writer;  // of its jobs
  const bool is_heavy_;
  const bool is_large_;

  uint32_t tries_ = 0;
  uint32_t discoveries_ = 0;                   // in this try,
  std::vector<ScriptWants::Key> found_;        // and what they have found
  absl::btree_set<ScriptWants::Key> dropped_;  // of what earlier tries had
  uint64_t written_bytes_ = 0;                 // by the last run of the commands
  uint64_t round_ = 0;
  size_t open_ = 0;             // answers that the round waits for
  std::vector<size_t> asked_;   // by job of a round: its key, or part
  std::vector<size_t> leased_;  // parts that are only read, and have not been sent
  uint64_t computed_ms_ = 0;    // by Turn::time_ms
  uint64_t after_ = 0;
  std::vector<Record> seen_;         // by key
  bool is_unchecked_ = false;        // no majority was asked about some of these
  std::vector<bool> is_queued_;      // by key
  bool has_given_way_ = false;       // while it queued: it has to wait by reading
  std::vector<Record> seen_before_;  // what is only read is read twice
  bool has_read_again_ = false;
  bool is_overtaken_ = false;    // in one of the parts that are being written
  bool may_be_decided_ = false;  // it has asked for "done" and not learnt the outcome
  std::shared_ptr<Computation> computation_;
  TransactionParts split_;
  std::vector<SiteBarrier::Group> kept_;  // the parts of this try, at LOCAL_QUORUM
  Dot since_;                             // when it first had parts
  std::string decision_;                  // empty: nothing is held or kept, or one part needs none
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_OPTIMISTIC_RUN_H_
