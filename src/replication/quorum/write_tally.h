// The tally of one write: who has taken it, who has refused it, and what follows. A value without
// I/O.
#ifndef KINDRED_QUORUM_WRITE_TALLY_H_
#define KINDRED_QUORUM_WRITE_TALLY_H_

#include <algorithm>
#include <bit>
#include <cstdint>

#include "absl/container/inlined_vector.h"
#include "quorum/replica_set.h"

namespace kindred {

// Under a lease a peer may answer what was before, until then or until it has heard of the write.
struct LeaseHolder {
  Peer peer = kSelf;
  uint64_t until_us = 0;
};
using LeaseHolders = absl::InlinedVector<LeaseHolder, 4>;

// What the writes of a frame share that go to the same replicas.
struct WriteQuorum {
  ReplicaSet replicas;
  uint32_t sent = 0, spared = 0;  // the other replicas, by ReplicaSet::BitOf
  LeaseHolders readers = {};

  bool HasReader(Peer peer) const {
    return std::ranges::count(readers, peer, &LeaseHolder::peer) > 0;
  }
};

class WriteTally {
 public:
  WriteTally() = default;  // only total() may be called
  // `quorum` outlives it. A replica that is spared counts as one that has refused.
  explicit WriteTally(const WriteQuorum* quorum)
      : quorum_(quorum), self_(BitOf(kSelf)), refused_(quorum->spared) {}

  // A peer's first answer counts.
  void AddAck(Peer peer) { took_ |= BitOf(peer) & ~refused_; }
  void AddNack(Peer peer) { refused_ |= BitOf(peer) & ~took_; }
  void AddHeard(Peer peer) { heard_ |= BitOf(peer); }
  // The acks of a tally of the same quorum.
  void AddAll(const WriteTally& other) {
    took_ |= other.took_ & ~refused_;
    heard_ |= other.heard_;
  }
  // The writer's own copy counts only now.
  void AddOwn() { took_ |= self_; }

  const WriteQuorum& quorum() const { return *quorum_; }
  uint32_t total() const { return static_cast<uint32_t>(std::popcount(took_)); }
  PeerList took() const {
    PeerList peers;
    for (Peer peer : replicas()) {
      if ((took_ & BitOf(peer)) != 0) peers.push_back(peer);
    }
    return peers;
  }
  bool own() const { return (took_ & self_) != 0; }

  // See ReplicaSet::SufficeToKeep.
  bool Suffices(uint32_t need) const { return Suffice(took_, need); }
  // Whether it would without the writer's own copy.
  bool OthersSuffice(uint32_t need) const { return Suffice(took_ & ~self_, need); }
  // A majority has taken it: whoever asks one meets it.
  bool Decided() const { return IsMajority(took_); }
  // Enough others have taken it for the writer's own copy to make a majority.
  bool OwnWouldDo() const { return IsMajority(took_ | self_); }
  // The writer and those that have sent a Nack are a majority.
  bool MajorityNacked() const { return IsMajority((refused_ & ~quorum_->spared) | self_); }
  bool AllAnswered() const { return (took_ | refused_ | self_) + 1 == 1u << replicas().size(); }
  // REQUIRES: !Decided(). Nobody has it, so that the command may be run again.
  bool NobodyTook() const { return AllAnswered() && took_ == 0; }

  bool MayBeReadStale(uint64_t now_us) const {
    return std::ranges::any_of(quorum_->readers, [&](const LeaseHolder& reader) {
      return now_us < reader.until_us && ((heard_ | took_) & BitOf(reader.peer)) == 0;
    });
  }

 private:
  const ReplicaSet& replicas() const { return quorum_->replicas; }
  uint32_t BitOf(Peer peer) const { return replicas().BitOf(peer); }
  bool IsMajority(uint32_t who) const { return replicas().IsMajority(ReplicaSet::Mask{who}); }
  bool Suffice(uint32_t who, uint32_t need) const {
    return static_cast<uint32_t>(std::popcount(who)) >= need &&
           replicas().Suffice(ReplicaSet::Mask{who}, std::min(need, replicas().Majority()));
  }

  const WriteQuorum* quorum_ = nullptr;
  uint32_t self_ = 0, took_ = 0, refused_ = 0, heard_ = 0;  // by ReplicaSet::BitOf
};

}  // namespace kindred

#endif  // KINDRED_QUORUM_WRITE_TALLY_H_
