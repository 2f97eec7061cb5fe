// A read where fewer replicas can be reached than it asks for: whoever may keep hints counts, too
// (request/fallback_nodes.h), and what all of them have together is answered. It may be older than
// what the replicas have that are away, and is not copied anywhere.
//
// A plain value.
#ifndef KINDRED_ROUTING_HINTED_READ_H_
#define KINDRED_ROUTING_HINTED_READ_H_

#include <cstdint>

#include "causal/record.h"
#include "request/fallback_nodes.h"

namespace kindred {

class HintedRead {
 public:
  // All are waited for, as each may have what the others lack; from `until_ms` on `need` will do.
  HintedRead(const FallbackNodes& with, uint32_t need, uint64_t until_ms)
      : need_(need), until_ms_(until_ms), replicas_(with.replicas), asked_(with.replicas) {
    for (Peer peer : with.others) asked_.push_back(peer);
  }

  void Add(Peer from, const Record& record) {
    if (!asked_.Has(from) || told_.Has(from)) return;
    told_.push_back(from);
    merged_ = Merge(merged_, record);
    is_known_ = is_known_ || replicas_.Has(from) || !record.empty();
  }

  bool Enough(uint64_t now_ms) const {
    return told_.size() == asked_.size() || (told_.size() >= need_ && now_ms >= until_ms_);
  }
  // There is a word on the key itself: that a stand-in keeps nothing says nothing of it.
  bool is_known() const { return is_known_; }
  const Record& merged() const { return merged_; }
  const PeerList& asked() const { return asked_; }

 private:
  const uint32_t need_;
  const uint64_t until_ms_;
  const PeerList replicas_;
  PeerList asked_, told_;
  Record merged_;
  bool is_known_ = false;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_HINTED_READ_H_
