#include "quorum/read_tally.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kindred {

bool ReadTally::Add(Peer peer, uint64_t digest) {
  if (Has(peer) || !replicas_.Has(peer)) return false;
  digests_.at(peers_.size()) = digest;
  peers_.push_back(peer);
  return true;
}

void ReadTally::Add(Peer peer, Record record) {
  if (!Add(peer, record.Digest())) return;
  if (peers_.size() == 1) {
    merged_ = std::move(record);
  } else if (digests_[peers_.size() - 1] != first_digest()) {
    agree_ = false;
    merged_ = Merge(merged_, record);
  }
}

void ReadTally::AddSame(Peer peer) {
  CHECK(!peers_.empty());
  Add(peer, first_digest());
}

void ReadTally::Heed(const Record& record) {
  CHECK(!peers_.empty());
  if (record.Digest() == first_digest()) return;
  agree_ = false;
  merged_ = Merge(merged_, record);
}

std::vector<Peer> ReadTally::Behind() const {
  std::vector<Peer> behind;
  if (agree_) return behind;
  const uint64_t digest = merged_.Digest();
  for (size_t i = 0; i < peers_.size(); ++i) {
    if (digests_[i] != digest) behind.push_back(peers_.begin()[i]);
  }
  return behind;
}

}  // namespace kindred
