// A sloppy read, for when too few replicas are reachable. Fallback nodes count too
// (request/fallback_nodes.h), and all replies are merged. The result may be stale, and is not used
// for read repair.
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
  // Waits for all nodes, since each may have different hints. From `until_ms` on, `need` suffice.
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
  // A replica or a hint was read. A fallback without a hint does not show that the key is absent.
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
