// Read repair: copies a quorum read's merged record to stale replicas, asynchronously.
//
// A temporary, used by a loop that holds no stripe's lock.
#ifndef KINDRED_ROUTING_READ_REPAIR_H_
#define KINDRED_ROUTING_READ_REPAIR_H_

#include <string>

#include "request/commands.h"
#include "routing/quorum_read.h"
#include "routing/read_deps.h"

namespace kindred {

class ReadRepair {
 public:
  // REQUIRES: read.Enough().
  ReadRepair(const ReadDeps& deps, const Commands& commands, const QuorumRead& read);

  // Whether all its guarded versions are known to be committed. If not, the primary must confirm
  // it.
  bool MaySpread(const Record& merged) const;
  // To those of the asked replicas that are behind. REQUIRES: MaySpread(merged).
  void Spread(const Record& merged, const Turn& turn);

  // For a bootstrapping node, which is not among the replicas that were read.
  bool HasAllThatWasTold() const;
  bool Fill(const Record& merged, const Turn& turn);  // false: it has to be read again

 private:
  Replicate CopyOf(const Record& merged, const Turn& turn) const {
    return {0, key_, merged, read_.as_of(), turn.view->dealt_epoch()};
  }

  const ReadDeps& deps_;
  const std::string& key_;
  const uint32_t vnode_;
  Stripe& stripe_;
  const QuorumRead& read_;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_READ_REPAIR_H_
