// Proposes a command, or a share of a transaction, that has nothing to wait for: its keys are free
// and fresh, and this node holds the grant. Such a write needs no Operation and no batch. All of
// its state is in its PendingWrite.
//
// Part of a Primary, under its lock.
#ifndef KINDRED_PRIMARY_FAST_PATH_H_
#define KINDRED_PRIMARY_FAST_PATH_H_

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "primary/read_pauses.h"
#include "primary/share_participant.h"
#include "primary/stage_times.h"
#include "proposer/guarded_write.h"
#include "request/request.h"

namespace kindred {

class FastPath {
 public:
  // All of them outlive it.
  struct Deps : GuardedWrite::Deps {
    KeyLocks& locks;
    PendingWrites& writes;
    UnknownWrites& unknown;
    WriteTracker& tracker;
    Replier& replier;
    const ReadPauses& pauses;
    ShareParticipant& participant;
    StageTimes& stage_times;
  };

  struct Origin {
    uint64_t request = 0;  // of this loop
    Peer sender = kSelf;
    Attempt attempt;  // not a retry
  };

  FastPath(const Deps& deps, uint32_t stripe_index) : deps_(deps), stripe_index_(stripe_index) {}
  FastPath(const FastPath&) = delete;

  // Runs a command on one key, and adds its write to this loop's frame. Stripe::CommitLogged has to
  // follow. Its outcome comes as a Handover, which is kNotHere if all replicas have rejected it.
  // A command that changes nothing is answered at once if the entry `is_leased`.
  // False: nothing was done, and the command has to go through Primary::Run.
  bool TryWrite(const Request& request, const Origin& origin, CachedRecord& entry, uint32_t vnode,
                absl::FunctionRef<bool()> is_leased, const Turn& turn);
  // The same for a share of the job's part, whose entries the caller has pinned once.
  bool TryPrepareShare(const Job& part, const Share& share, uint64_t request,
                       const CachedRecords& entries, uint32_t vnode, const Turn& turn);
  void FetchForWrite(uint32_t vnode);  // prefetches the memory that those two use

  // A replica has answered the write, or it is due. Both may end it.
  void Evaluate(PendingWrite& write, const Turn& turn);
  void Tick(PendingWrite& write, const Turn& turn);

 private:
  bool IsFree(const CachedRecord& entry, uint32_t own_pins) const;
  bool IsReady(const Consistency& consistency, const BaseRecords& base, uint32_t vnode,
               const Turn& turn);
  bool MayWriteAtOnce(const Request& request, const Origin& origin, const BaseRecords& base,
                      uint32_t vnode, const Turn& turn);
  std::optional<Change> RunAtOnce(const Request& request, const Record& record, uint32_t vnode,
                                  PendingReply* command, const Turn& turn);

  const Deps deps_;
  const uint32_t stripe_index_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_FAST_PATH_H_
