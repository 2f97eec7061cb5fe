#include "loop/share_pass.h"

#include "base/check.h"
#include "store/keys.h"

namespace kindred {
namespace {

bool WritesPartRecords(const ClusterState& cluster, const Rules& rules) {
  return cluster.finalized_format() >= kFormatOfHeaders || Sabotaged(rules.parts_when_final);
}

}  // namespace

SharePass::SharePass(Stripes& stripes) : stripes_(stripes), batch_(stripes.store()) {}

SharePass::SharePass(Stripes& stripes, const ClusterState& cluster, const Rules& rules)
    : stripes_(stripes),
      batch_(stripes.store(),
             WritesPartRecords(cluster, rules) ? &stripes.part_records() : nullptr) {}

Stripe& SharePass::Lock(uint32_t index) {
  if (!locked_.empty() && batch_.groups() == groups_before_) UnlockLast();
  if (!locked_.empty() && stripes_.LaneOf(locked_.back()) != stripes_.LaneOf(index)) End();
  // The order of state/stripe_locks.h.
  CHECK(locked_.empty() || locked_.back() < index);
  SLOW_CHECK(!locked_.empty() || Stripe::Mutex::IsNoneHeld());
  Stripe& stripe = stripes_[locked_.emplace_back(index)];
  stripe.mutex().lock();
  stripe.set_group_batch(&batch_);
  groups_before_ = batch_.groups();
  return stripe;
}

void SharePass::UnlockLast() {
  Stripe& stripe = stripes_[locked_.back()];
  locked_.pop_back();
  stripe.set_group_batch(nullptr);
  stripe.mutex().unlock();
}

uint64_t SharePass::End() {
  const uint64_t sequence = batch_.Commit();
  while (!locked_.empty()) UnlockLast();
  return sequence;
}

}  // namespace kindred
