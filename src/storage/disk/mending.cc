#include "disk/mending.h"

#include <algorithm>

namespace kindred {

bool Mending::MayTry(const rocksdb::Status& failure, TimePoint now) {
  if (!failing_) {
    failing_ = true;
    const bool relapsed = done_at_ != TimePoint::min() && now < done_at_ + kTrustAfter;
    relapses_ = relapsed ? relapses_ + 1 : 0;
    try_at_ = now + Wait();
  }
  is_damaged_ = is_damaged_ || failure.IsCorruption();
  if (is_damaged_ || now < try_at_) return false;
  try_at_ = now + kTryEvery;
  return true;
}

void Mending::Done(TimePoint now) {
  failing_ = false;
  done_at_ = now;
}

Mending::Duration Mending::Wait() const {
  if (relapses_ == 0) return Duration::zero();
  Duration wait = kWaitMin;
  for (int i = 1; i < relapses_ && wait < kWaitMax; ++i) wait *= 2;
  return std::min(wait, kWaitMax);
}

}  // namespace kindred
