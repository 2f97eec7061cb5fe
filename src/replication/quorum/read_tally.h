// The tally of one read: the records that replicas told, what they add up to, and who is behind. A
// value without I/O, with four verbs: add, enough, outcome (merged, agree), repairs (behind). The
// shape is that of Riak's get core.
#ifndef KINDRED_QUORUM_READ_TALLY_H_
#define KINDRED_QUORUM_READ_TALLY_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "causal/record.h"
#include "quorum/replica_set.h"

namespace kindred {

class ReadTally {
 public:
  ReadTally() = default;
  // `need`: how many replicas have to answer.
  ReadTally(const ReplicaSet& replicas, uint32_t need) : replicas_(replicas), need_(need) {}

  // A replica's record. The first one is what the others' "same" refers to, when it is this node's
  // own.
  void Add(Peer peer, Record record);
  // A replica whose record has the digest that it was asked with: the one that was added first.
  void AddSame(Peer peer);

  // A record that does not count, but that is not to be overlooked.
  void Heed(const Record& record);
  // One of those that were counted on does not count; but a majority it must be.
  void DoWithout() { need_ = std::max(replicas_.Majority(), need_ - 1); }

  bool Has(Peer peer) const { return peers_.Has(peer); }
  uint32_t answers() const { return replicas_.Count(peers_); }  // that count
  uint32_t need() const { return need_; }
  bool Enough() const { return replicas_.Suffice(peers_, need_); }
  // It takes a majority, so that it sees what is decided.
  bool IsQuorum() const { return need_ >= replicas_.Majority(); }

  // All have told the same record.
  bool Agree() const { return agree_; }
  const Record& merged() const { return merged_; }
  Record TakeMerged() { return std::move(merged_); }          // the tally is of no use then
  uint64_t first_digest() const { return digests_.front(); }  // of the record that was added first
  // Those whose record is not the merged one.
  std::vector<Peer> Behind() const;

 private:
  bool Add(Peer peer, uint64_t digest);  // false: it does not count, or has answered

  ReplicaSet replicas_;
  uint32_t need_ = 1;
  bool agree_ = true;
  Record merged_;
  PeerList peers_;
  std::array<uint64_t, PeerList::kMax> digests_{};  // of their records
};

}  // namespace kindred

#endif  // KINDRED_QUORUM_READ_TALLY_H_
