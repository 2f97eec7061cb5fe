// Holds the locks of several stripes, which are taken in one order everywhere.
#ifndef KINDRED_NODE_STRIPE_LOCKS_H_
#define KINDRED_NODE_STRIPE_LOCKS_H_

#include <algorithm>
#include <cstdint>
#include <mutex>

#include "absl/container/inlined_vector.h"
#include "node/shared.h"

namespace kindred {

class StripeLocks {
 public:
  using Indexes = absl::InlinedVector<uint32_t, 16>;
  // A command on more keys runs key by key, as it would hold up everybody.
  static constexpr size_t kKeysMax = 1000;

  StripeLocks(Shared& shared, Indexes stripes) {
    std::ranges::sort(stripes);
    stripes.erase(std::unique(stripes.begin(), stripes.end()), stripes.end());
    for (uint32_t index : stripes) locks_.emplace_back(shared.stripe(index).stripe.mutex());
  }

 private:
  absl::InlinedVector<std::unique_lock<std::mutex>, 16> locks_;
};

}  // namespace kindred

#endif  // KINDRED_NODE_STRIPE_LOCKS_H_
