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
#ifndef KINDRED_PRIMARY_GUARDED_WRITE_H_
#define KINDRED_PRIMARY_GUARDED_WRITE_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "message/record_messages.h"
#include "primary/primary_parts.h"
#include "quorum/write_tally.h"
#include "replica/replica.h"
#include "request/operation.h"

namespace kindred {

class HeldGrants;
class GuardedWrite {
 public:
  enum class Outcome : uint8_t {
    kOpen,
    kDecided,     // a majority has it, and it shows here
    kKept,        // a majority has it: what becomes of it its decision says
    kNobodyTook,  // nor will anybody: the commands may be run again
    kUnknown      // all have answered, and too few have taken it
  };

  // `message`: with whole values, and numbered with the round. `entries` are those of its keys.
  GuardedWrite(Stripe& stripe, const PrimaryParts& parts, HeldGrants& grants,
               const ReplicaSet& replicas, uint32_t vnode, CachedRecords entries, Guarded message);

  // `patches`: what is sent in the place of the message's changes, if there are any.
  void Send(std::vector<Change> patches, const Turn& turn);
  void OnAck(Peer from) { tally_.AddAck(from); }
  void OnHeard(Peer from) { tally_.AddHeard(from); }
  void OnNack(Peer from) {
    tally_.AddNack(from);
    if (!refused_.Has(from)) refused_.push_back(from);
  }
  // The replica has not got the value that a part or a marker was made for. True: it is sent the
  // whole.
  bool SendWhole(Peer to, const Turn& turn);
  Outcome Evaluate(const Turn& turn);

  // What the decision of a part that is kept says. REQUIRES: kept()
  void Conclude(bool done, const Turn& turn);
  bool kept() const { return kept_; }
  const Guarded& message() const { return *message_; }

  // The vnode is about to be granted to another: the own copy is taken back for good. What is kept
  // stays: that it is may have been told.
  void Withdraw();
  // It is over, as far as this node is concerned. `taken`: somebody may have it. Returns the
  // sequence from which on a crash does not bring it back.
  uint64_t Abandon(bool taken);

  bool decided() const { return decided_; }
  uint32_t vnode() const { return vnode_; }
  const WriteTally& tally() const { return tally_; }
  uint64_t sequence() const { return sequence_; }  // that holds the own copy

 private:
  void SendTo(Peer peer, const std::vector<Change>& patches, const Turn& turn);
  Record Next() const;  // what it makes of the own record. REQUIRES: it is not kept aside.
  void LogOwn(const Turn& turn);
  bool OwnMayTake() const;
  bool IsOverByFlush(const Turn& turn) const;
  void Doubt();
  void Settle(const Turn& turn);

  Stripe& stripe_;
  const PrimaryParts& parts_;
  HeldGrants& grants_;
  const ReplicaSet replicas_;
  const uint32_t vnode_;
  const CachedRecords entries_;
  const UndecidedGroup message_;
  std::vector<Change> patches_;
  WriteTally tally_;
  PeerList sent_whole_;
  PeerList refused_;    // by a Nack, which would have told of another primary
  uint64_t since_ = 0;  // of the grant under which it was sent
  // What the own records were in step with. While the write is on its way others may all have it
  // that this node has not heard of.
  absl::InlinedVector<uint64_t, 1> generations_;
  uint64_t sequence_ = 0;
  bool withdrawn_ = false;
  bool kept_ = false;
  bool decided_ = false;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_GUARDED_WRITE_H_
