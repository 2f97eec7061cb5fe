// Holds the locks of several stripes, which are taken in one order everywhere.
#ifndef KINDRED_STATE_STRIPE_LOCKS_H_
#define KINDRED_STATE_STRIPE_LOCKS_H_

#include <algorithm>
#include <cstdint>
#include <mutex>

#include "absl/container/inlined_vector.h"
#include "state/stripes.h"

namespace kindred {

class StripeLocks {
 public:
  using Indexes = absl::InlinedVector<uint32_t, 16>;

  StripeLocks(Stripes& stripes, Indexes indexes) {
    std::ranges::sort(indexes);
    indexes.erase(std::unique(indexes.begin(), indexes.end()), indexes.end());
    for (uint32_t index : indexes) locks_.emplace_back(stripes[index].mutex());
  }

  // One more, which is out of order and so is not waited for. False: another thread has it.
  bool TryAdd(Stripe& stripe) {
    const auto is_its = [&](const auto& lock) { return lock.mutex() == &stripe.mutex(); };
    if (std::ranges::any_of(locks_, is_its)) return true;
    if (!stripe.mutex().try_lock()) return false;
    locks_.emplace_back(stripe.mutex(), std::adopt_lock);
    return true;
  }

 private:
  absl::InlinedVector<std::unique_lock<Stripe::Mutex>, 16> locks_;
};

}  // namespace kindred

#endif  // KINDRED_STATE_STRIPE_LOCKS_H_
