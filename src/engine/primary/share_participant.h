// The participant of two-phase commit for the keys of one stripe (state/decisions.h). It is given
// *shares*, the keys of a transaction in one vnode. routing/participant.h splits a coordinator's
// request into shares, and collects their votes.
//
//   1. Enqueue decides whether a share may wait for its locks, or aborts to avoid a deadlock.
//   2. The share is validated and replicated like any guarded write. It is then *prepared*.
//   3. AwaitVerdict keeps it, with its locks. After a timeout it has the commit record looked up.
//   4. OnVerdict commits or aborts it, and releases the transaction's locks.
//
// Part of a Primary, under its lock. The caller starts the operations that a call has unblocked.
#ifndef KINDRED_PRIMARY_SHARE_PARTICIPANT_H_
#define KINDRED_PRIMARY_SHARE_PARTICIPANT_H_

#include <cstddef>
#include <set>
#include <string>

#include "primary/key_locks.h"
#include "primary/pending_writes.h"
#include "primary/replier.h"
#include "primary/unknown_writes.h"
#include "primary/write_tracker.h"
#include "proposer/held_grants.h"
#include "state/decisions.h"

namespace kindred {

class ShareParticipant {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    const Decisions& decisions;
    HeldGrants& grants;
    KeyLocks& locks;
    PendingWrites& writes;
    UnknownWrites& unknown;
    WriteTracker& tracker;
    Replier& replier;
  };

  explicit ShareParticipant(const Deps& deps) : deps_(deps) {}

  void Enqueue(const OperationPtr& share, const Turn& turn);
  // Whether a lock that is kept for a transaction may be part of a deadlock, and has to end.
  bool MayDeadlock(const OperationBatch& held) const;
  // Is called whenever a prepared share is evaluated.
  void AwaitVerdict(PendingWrite& share, const Turn& turn);
  // Ends shares while `keys_left`, which counts down, is above 0. False: some are left.
  bool OnVerdict(const Verdict& verdict, size_t* keys_left, const Turn& turn);
  // The commit record is unavailable: refuses the commands that wait for its shares.
  void OnInDoubt(const std::string& decision, const Turn& turn);
  // Adds the commit records of the prepared shares.
  void ListPrepared(std::set<std::string>* decisions);

 private:
  // Releases its transaction's locks on its keys, so that it can take them. Returns its other keys.
  CachedRecords Unlock(const Operation& share);
  bool MustAbortNoWait(const Commands& share, const CachedRecords& entries,
                       const ClusterView& view);

  const Deps deps_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_SHARE_PARTICIPANT_H_
