// Phase 2 of a guarded write, of one key or of a group. This node sends it to the other replicas
// and logs it in parallel. Its own copy is visible, and counts, only when it completes a majority
// (invariant 4). A write that replaces an outline could not be taken back, as the value before it
// is not loaded. So that is logged only when it is decided, as is one over an outdated record.
//
// A group (Guarded::IsKeptAside) is invisible at every replica until the primary announces its
// commit. The primary's copy counts for it only when that is synced. Otherwise a later write of
// some of its keys could survive a crash that loses the group itself.
//
// Owned by its primary; guarded by the stripe's lock.
#ifndef KINDRED_PROPOSER_GUARDED_WRITE_H_
#define KINDRED_PROPOSER_GUARDED_WRITE_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "base/check.h"
#include "message/record_messages.h"
#include "proposer/frame_sender.h"
#include "proposer/primary_deps.h"
#include "quorum/write_tally.h"
#include "replica/replica.h"
#include "request/operation.h"

namespace kindred {

class HeldGrants;
class GuardedWrite {
 public:
  enum class Outcome : uint8_t {
    kOpen,
    kDecided,   // committed, and visible here
    kPrepared,  // a majority has the share, whose commit record decides its outcome
    kRejected,  // it can never take effect, so the commands may run again
    kUnknown    // all replicas have replied, and too few have accepted it
  };

  // Of its stripe. All of them outlive it, and so does this.
  struct Deps {
    Stripe& stripe;
    const PrimaryDeps& node;
    HeldGrants& grants;
    std::span<FrameSender> senders;  // by loop
  };

  // `entries` are those of its keys.
  GuardedWrite(const Deps& deps, uint32_t vnode, CachedRecords entries)
      : deps_(deps), vnode_(vnode), entries_(std::move(entries)) {}
  GuardedWrite(const GuardedWrite&) = delete;

  // Adds it to this loop's frame (FrameSender::Write), and logs the own copy. It takes the values
  // out of `message`, whose id is the round that OnSynced is to name. Stripe::CommitLogged has to
  // follow.
  void Send(Guarded& message, std::span<const Change> patches, const ReplicaSet& replicas,
            uint32_t slot, const Turn& turn);
  // Until its frame has left it must not end, or what follows it would overtake it.
  bool is_sent() const { return place_.frame->is_sent.load(std::memory_order_acquire); }
  // Its frame stops naming its slot.
  void Detach() { place_.frame->writes[place_.index].slot = SentFrame::kNoSlot; }

  void OnAck(Peer from) { tally_.AddAck(from); }
  void OnHeard(Peer from) { tally_.AddHeard(from); }
  void OnAnswers(const WriteTally& of_part) { tally_.AddAll(of_part); }
  void OnNack(Peer from) { tally_.AddNack(from); }
  // The replica lacks the base of a delta or a marker. True: it is sent the whole value.
  bool SendWhole(Peer to, const Turn& turn);
  Outcome Evaluate(const Turn& turn);
  // Whether the reply to a decided write is to wait for another ack or for OnSynced(round),
  // whichever comes first. The ack is likely to, if the own copy has only just been logged.
  bool AwaitsAckOrSync(uint64_t round, const Turn& turn);

  // Commits or aborts a prepared share, here and at the replicas. REQUIRES: prepared()
  void Conclude(bool done, const Turn& turn);
  bool prepared() const { return prepared_; }
  bool is_kept_aside() const { return is_kept_aside_; }
  const Guarded& message() const {
    CHECK(is_kept_aside_);
    return *message_;
  }

  // The vnode is about to be granted to another node: undoes the local copy for good. A prepared
  // share stays, because its vote may have been sent.
  void Withdraw();
  // Gives up an uncommitted write. `taken`: a replica may have accepted it. Returns the log
  // sequence that has to be synced before a crash cannot restore it.
  uint64_t Abandon(bool taken);

  bool decided() const { return decided_; }
  bool is_unlogged() const { return logs_late_ && !decided_; }
  uint32_t vnode() const { return vnode_; }
  const CachedRecords& entries() const { return entries_; }
  const ReplicaSet& replicas() const { return tally_.quorum().replicas; }
  const WriteTally& tally() const { return tally_; }
  uint64_t sequence() const { return sequence_; }  // that holds the own copy

 private:
  struct Key {
    Dot dot;
    // The generation in which the record was validated for lease reads. That is suspended during
    // the write, which the other replicas may commit before this node hears of it.
    uint64_t generation = 0;
    Context base;
  };

  bool HasToLogLate(const CachedRecord& entry, const Context& base) const;
  void LogOwn(Guarded& message, std::span<const Change> patches);
  bool IsShown() const;
  bool MayBeCopied() const;
  bool OwnMayTake() const;
  bool IsOverByFlush(const Turn& turn) const;
  void Doubt();
  bool IsOwnCurrent() const;
  void Settle(const Turn& turn);
  void TellReplicas(const std::vector<Dot>& concluded, const Turn& turn) const;

  const Deps& deps_;
  Changes::Place place_;
  WriteTally tally_;
  const uint32_t vnode_;
  uint32_t sent_whole_ = 0;  // by ReplicaSet::BitOf
  bool is_kept_aside_ = false;
  bool logs_late_ = false;
  bool awaits_sync_ = false;
  bool withdrawn_ = false;
  bool prepared_ = false;
  bool decided_ = false;
  uint64_t since_ = 0;  // of the grant under which it was sent
  uint64_t sequence_ = 0;
  const CachedRecords entries_;
  OfKeys<Key> keys_;
  UndecidedGroup message_;  // only for a group or a delta
  Record next_;             // the new local record, except for a group
};

}  // namespace kindred

#endif  // KINDRED_PROPOSER_GUARDED_WRITE_H_
