// The coordinator of two-phase commit (docs/internals/protocol.md, which numbers the invariants).
// It runs the jobs that no single primary can: those with keys in several vnodes or without keys,
// slow scripts, and blocking pops. The jobs run back to back, and commit together.
//
//   read, lock, compute -> prepare -> decide -> finish
//     ^               \--> validate ----------/
//     \--- restart, after a conflict or an unknown outcome
//
// Read. Contended keys are locked. Others are read optimistically from this node's copy, if it has
// one, and validated later. So an undeclared key or a page usually costs no round trip.
//
// Prepare. A key that is only read needs no share if this node's lease covers it. It is checked
// when all shares are prepared, as Silo validates its read set (Tu et al., SOSP 2013). Jobs that
// write nothing are only validated: by leases, or else by reading again.
//
// Pause. Such jobs first try to do without locks. They have all primaries at once pause the writes
// of the contended keys, until they have validated them (primary/read_pauses.h).
//
// A primary cannot serve without writing its grant. So where disks refuse writes, such jobs read
// and validate each key by a quorum read, and take no locks.
//
// Each job has its own reply. One whose key cannot be read or written is refused, and one whose
// script wants more than a few keys ends as kWants; the others go on without it.
//
// Owned by the callback of its pending step, on one loop.
#ifndef KINDRED_COORDINATOR_TRANSACTION_RUN_H_
#define KINDRED_COORDINATOR_TRANSACTION_RUN_H_

#include <functional>
#include <initializer_list>
#include <memory>
#include <vector>

#include "coordinator/commit_record.h"
#include "coordinator/computation.h"
#include "coordinator/read_set.h"
#include "loop/waits.h"
#include "routing/part_sender.h"
#include "state/flush_watermarks.h"

namespace kindred {

class ChannelDirectory;
class CommandTable;
class ContendedKeys;
class DotClock;
class EventFeed;
class JobIds;
class KeyReader;
class Keyspace;
class OwnCopy;
class Router;
class Stripes;
class TimeoutExtension;
struct Settings;

class TransactionRun : public std::enable_shared_from_this<TransactionRun> {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    const Settings& settings;
    const CommandTable& commands;
    Stripes& stripes;
    DotClock& clock;
    const TimeoutExtension& timeout_extension;
    FlushWatermarks& flushes;
    ChannelDirectory& channels;
    EventFeed& events;
    ContendedKeys& contended;
    JobIds& ids;
    Waits& waits;
    OwnCopy& own_copy;
    Router& router;
    KeyReader& reader;
    Keyspace& keyspace;
    const Computation::Deps& computation;
    const CommitRecord::Deps& commit_record;
  };

  // See TransactionStarter::Admit.
  using Admit = std::function<bool(const std::shared_ptr<const size_t>& ticket, Waits::Then then)>;

  // REQUIRES: the jobs MayRunTogether
  TransactionRun(const Deps& deps, Admit admit, std::vector<Job> jobs, const Turn& turn);

  void Start(const Turn& turn);

 private:
  enum class Phase : uint8_t {
    kIdle,  // before an attempt
    kReading,
    kComputing,
    kValidating,
    kPreparing,
    kDeciding,
    kCommitted,
    kEnded,
  };
  using Next = void (TransactionRun::*)(Votes&& votes, const Turn& turn);

  // Asserts that the run is in one of the phases `from`.
  void Enter(Phase phase, std::initializer_list<Phase> from);
  // `next` follows only if all shares have voted yes.
  void Ask(Part::Step step, std::vector<size_t> keys, Next next, const Turn& turn);
  void Describe(size_t key, Share::Key* share) const;  // to be prepared
  bool HasAnyKey(const Job& job, std::span<const size_t> keys, const Turn& turn) const;
  bool is_large() const;
  size_t FetchedBytesMax() const;
  RequestCost cost() const;
  bool IsLeased(size_t key, const Turn& turn) const;

  // --- read
  bool AwaitsRoom(void (TransactionRun::*step)(const Turn&));
  void Read(const Turn& turn);
  bool LacksWritableMajority(const ClusterView& view) const;
  void ReadByQuorum();
  void OnRead(Votes&& votes, const Turn& turn);
  void OnLocked(Votes&& votes, const Turn& turn);
  bool MayPause(const Turn& turn) const;
  void Pause(const Turn& turn);
  void OnPauseRefused(const Turn& turn);
  void OnPaused(Votes&& votes, const Turn& turn);
  // Resumes the paused writes, except at the primaries of `validated`, where validation does that.
  void Resume(std::span<const size_t> validated, const Turn& turn);
  std::optional<Record> DiscoverOwn(Job& job, const MissingInputs::Key& key,
                                    const std::string& record_key, const Turn& turn);
  void Compute(const Turn& turn);
  void OnComputed(const Turn& turn);
  bool MayDiscover(const Job& job, const MissingInputs& missing_inputs) const;
  void Discover(const Turn& turn);

  // --- prepare, or validate
  void Validate(const Turn& turn);
  void OnValidated(Votes&& votes, const Turn& turn);
  void Prepare(const Turn& turn);
  void OnPrepareVotes(Votes&& votes, const Turn& turn);

  // --- decide
  void Decide(const Turn& turn);
  void OnDecided(CommitRecord::Result result, const Turn& turn);
  void AnnounceCommit(const Turn& turn);

  // --- finish
  void AwaitPrimaries(const Turn& turn);
  void Finish(const Turn& turn);
  // Ends the locks and pauses of a read-only transaction that has succeeded.
  void ReleaseReadKeys(const Turn& turn);
  void Fail(const JobResult& result, const Turn& turn);

  // --- abort
  // Has the participants drop the attempt's shares, locks and pauses. If "commit" may have been
  // written, they are told nothing and recover from the commit record. Idempotent.
  void AbortAttempt(const Turn& turn);
  uint16_t Dbs() const;  // of its keys, as a bit set
  // Whether one of them was flushed since it began to read, or is about to be.
  bool MeetsFlush() const;
  // `next` follows unless the holds of the script's barrier have lapsed.
  void CommitBarrier(void (TransactionRun::*next)(const Turn&), const Turn& turn);
  // Ends wide segments, unless it pays to lock the contended keys. False: all jobs go on.
  bool DismissNoWait(const Turn& turn);
  void RestartAfterFlush(const Turn& turn);
  void OnConflict(std::span<const size_t> keys, const Turn& turn);
  void OnNotBorrowed(std::span<const size_t> keys, const Turn& turn);
  void OnFailure(const JobResult& result, std::span<const size_t> keys, const Turn& turn);
  void RestartWithMoreTime(const Turn& turn);
  void NoteRoom(const Turn& turn);
  void OnFull(std::span<const size_t> keys, const Turn& turn);
  // Goes on without the jobs that do not fit, or with the values that they delete. False: neither
  // would help.
  bool OnDiskFull(std::span<const size_t> keys, const Turn& turn);
  // If `leaves` selects any job, aborts the attempt, fails those jobs and returns true.
  bool Dismiss(absl::FunctionRef<bool(const Job&)> leaves, const JobResult& refusal,
               const Turn& turn);
  void Restart(const Turn& turn);
  void ReadAt(uint64_t at_ms, const Turn& turn);

  const Deps& deps_;
  const Admit admit_;
  std::shared_ptr<const size_t> ticket_;
  std::vector<Job> jobs_;                  // that have not ended
  Job terms_;                              // the consistency and deadline of its requests
  const uint64_t writer_ = terms_.writer;  // of its jobs
  ReadSet reads_;
  CommitRecord decision_{deps_.commit_record};
  Phase phase_ = Phase::kIdle;
  bool reads_by_quorum_ = false;  // in place of asking the primaries
  uint32_t restarts_ = 0;
  uint32_t conflicts_ = 0;  // that have caused some of them
  uint64_t asked_ms_ = 0;   // when the last step was sent
  uint64_t late_ms_ = 0;    // extra time, since an attempt has run out of it
  uint32_t failed_validations_ = 0;
  uint32_t failed_borrowings_ = 0;
  uint32_t pauses_ = 0;                          // attempts with one
  uint32_t flushes_ = deps_.flushes.count();     // before its records were read
  absl::btree_set<MissingInputs::Key> dropped_;  // keys that earlier attempts have found
  uint64_t after_ = 0;                           // see JobResult

  // Of the last run of the commands.
  std::shared_ptr<Computation> computation_;
  uint64_t computed_ms_ = 0;  // by Turn::time_ms
  uint64_t worker_ms_ = 0;    // how long it took on a worker

  struct {
    std::vector<size_t> to_lock;
    uint64_t pause_ticket = 0;   // 0: it has paused nothing
    std::vector<size_t> paused;  // keys whose writes are still to be resumed
    uint32_t discoveries = 0;
    std::vector<MissingInputs::Key> found;
    std::vector<size_t> leased;  // keys that are only read, and have no share
    std::vector<SiteGroup> prepared;
    size_t prepared_keys = 0;
    std::vector<bool> needs_room;       // by key, if it gets data
    std::vector<bool> takes_disk_room;  // likewise
  } attempt_;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_TRANSACTION_RUN_H_
