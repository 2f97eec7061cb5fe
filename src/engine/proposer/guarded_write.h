// A guarded write on its way to the replicas: of one key, or of several as one. The others are sent
// it and this node logs it at the same moment; its own copy shows, and counts, only when it makes a
// majority with theirs (rule 4 in primary/primary.h).
//
// What is kept aside (Guarded::IsKeptAside) shows nowhere before it is decided; its writer tells
// when that is. Where it takes the own copy for that, that has to be synced: what is computed from
// the write may touch some of its keys only, and others would have that while a crash of this node
// has taken the write itself away.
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
    kDecided,   // a majority has it, and it shows here
    kPrepared,  // a majority has it: what becomes of it its decision says
    kRejected,  // nor will anybody: the commands may be run again
    kUnknown    // all have answered, and too few have taken it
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
  // The replica has not got the value that a part or a marker was made for. True: it is sent the
  // whole.
  bool SendWhole(Peer to, const Turn& turn);
  Outcome Evaluate(const Turn& turn);

  // Commits or aborts a prepared share, here and at the replicas. REQUIRES: prepared()
  void Conclude(bool done, const Turn& turn);
  bool prepared() const { return prepared_; }
  bool is_kept_aside() const { return is_kept_aside_; }
  const Guarded& message() const {
    CHECK(is_kept_aside_);
    return *message_;
  }

  // The vnode is about to be granted to another: the own copy is taken back for good. What is kept
  // stays: that it is may have been told.
  void Withdraw();
  // It is over, as far as this node is concerned. `taken`: somebody may have it. Returns the
  // sequence from which on a crash does not bring it back.
  uint64_t Abandon(bool taken);

  bool decided() const { return decided_; }
  uint32_t vnode() const { return vnode_; }
  const CachedRecords& entries() const { return entries_; }
  const ReplicaSet& replicas() const { return tally_.quorum().replicas; }
  const WriteTally& tally() const { return tally_; }
  uint64_t sequence() const { return sequence_; }  // that holds the own copy

 private:
  struct Key {
    Dot dot;
    // What the own record was in step with. While the write is on its way others may all have it
    // that this node has not heard of.
    uint64_t generation = 0;
    Context base;
  };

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
  bool awaits_sync_ = false;
  bool withdrawn_ = false;
  bool prepared_ = false;
  bool decided_ = false;
  uint64_t since_ = 0;  // of the grant under which it was sent
  uint64_t sequence_ = 0;
  const CachedRecords entries_;
  OfKeys<Key> keys_;
  UndecidedGroup message_;  // only if it is kept aside, or was sent as a patch
  Record next_;             // what it makes of the own record, unless it is kept aside
};

}  // namespace kindred

#endif  // KINDRED_PROPOSER_GUARDED_WRITE_H_
