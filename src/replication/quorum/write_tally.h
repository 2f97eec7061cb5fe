// The tally of one write: who has taken it, who has refused it, and what follows. A value without
// I/O.
#ifndef KINDRED_QUORUM_WRITE_TALLY_H_
#define KINDRED_QUORUM_WRITE_TALLY_H_

#include <algorithm>
#include <array>
#include <cstdint>

#include "quorum/replica_set.h"

namespace kindred {

class WriteTally {
 public:
  WriteTally() = default;
  explicit WriteTally(const ReplicaSet& replicas) : replicas_(replicas) {}

  void AddAck(Peer peer) { AddTo(&took_, peer); }
  // It was refused, or never sent.
  void AddNack(Peer peer) { AddTo(&refused_, peer); }
  // The writer's own copy counts only now.
  void AddOwn() { AddTo(&took_, kSelf); }

  uint32_t total() const { return static_cast<uint32_t>(took_.size()); }
  const PeerList& took() const { return took_; }
  bool own() const { return HasAck(kSelf); }
  bool HasAck(Peer peer) const { return took_.Has(peer); }
  bool Suffices(uint32_t need) const { return replicas_.SufficeToKeep(took_, need); }
  // Whether it would without the writer's own copy.
  bool OthersSuffice(uint32_t need) const {
    PeerList others;
    for (Peer peer : took_) {
      if (peer != kSelf) others.push_back(peer);
    }
    return replicas_.SufficeToKeep(others, need);
  }
  // A majority has taken it: whoever asks one meets it.
  bool Decided() const { return replicas_.IsMajority(took_); }
  // Enough others have taken it for the writer's own copy to make a majority.
  bool OwnWouldDo() const {
    PeerList with_own = took_;
    if (!own()) with_own.push_back(kSelf);
    return replicas_.IsMajority(with_own);
  }
  bool AllAnswered() const {
    return std::all_of(replicas_.begin(), replicas_.end(), [this](Peer peer) {
      return peer == kSelf || took_.Has(peer) || refused_.Has(peer);
    });
  }
  // REQUIRES: !Decided(). Nobody has it, so that the command may be run again.
  bool NobodyTook() const { return AllAnswered() && took_.empty(); }

  // Under a lease a peer may answer what was before, until then or until it has heard of the write.
  void AddReader(Peer peer, uint64_t until_us) {
    until_us_.at(readers_.size()) = until_us;
    readers_.push_back(peer);
  }
  bool HasReader(Peer peer) const { return readers_.Has(peer); }
  void AddHeard(Peer peer) {
    if (readers_.Has(peer) && !heard_.Has(peer)) heard_.push_back(peer);
  }
  bool MayBeReadStale(uint64_t now_us) const {
    for (size_t i = 0; i < readers_.size(); ++i) {
      const Peer reader = readers_.begin()[i];
      if (now_us < until_us_[i] && !heard_.Has(reader) && !HasAck(reader)) return true;
    }
    return false;
  }

 private:
  void AddTo(PeerList* peers, Peer peer) {
    if (replicas_.Has(peer) && !took_.Has(peer) && !refused_.Has(peer)) peers->push_back(peer);
  }

  ReplicaSet replicas_;
  PeerList took_;
  PeerList refused_;
  PeerList readers_;
  std::array<uint64_t, PeerList::kMax> until_us_{};
  PeerList heard_;
};

}  // namespace kindred

#endif  // KINDRED_QUORUM_WRITE_TALLY_H_
