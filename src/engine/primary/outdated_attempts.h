// The attempts that a primary must send back without running them.
//
// Attempts of one pipeline that are in flight together have the same `Once::sent`. When one of them
// fails the later ones are outdated, or they would take effect before its retry. And a first
// attempt is outdated if its retry may have come here before it.
//
// Part of a Primary, under its lock.
#ifndef KINDRED_PRIMARY_OUTDATED_ATTEMPTS_H_
#define KINDRED_PRIMARY_OUTDATED_ATTEMPTS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

#include "request/operation.h"

namespace kindred {

class OutdatedAttempts {
 public:
  // Nothing is known of retries from before the time `start`.
  explicit OutdatedAttempts(uint64_t start) : retried_up_to_(start) {}

  void OnFailed(const Operation& operation) {
    if (operation.attempt.pipeline == 0) return;
    uint64_t& first = failed_.try_emplace(operation.once.sent, UINT64_MAX).first->second;
    first = std::min(first, operation.attempt.request.time);
    if (failed_.size() <= kFailedMax) return;
    failed_up_to_ = std::max(failed_up_to_, failed_.begin()->first);
    failed_.erase(failed_.begin());
  }
  bool FollowsFailure(const Operation& operation) const {
    if (operation.attempt.pipeline == 0) return false;
    const auto failed = failed_.find(operation.once.sent);
    return operation.once.sent <= failed_up_to_ ||
           (failed != failed_.end() && failed->second < operation.attempt.request.time);
  }

  void OnRetry(const Attempt& retry) { retried_up_to_ = std::max(retried_up_to_, retry.since); }
  bool MayFollowRetry(const Attempt& first) const { return first.since <= retried_up_to_; }

 private:
  static constexpr size_t kFailedMax = 256;  // then all that are as old as the oldest are outdated

  std::map<uint64_t, uint64_t> failed_;  // by Once::sent: the time of the first request
  uint64_t failed_up_to_ = 0;
  uint64_t retried_up_to_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_OUTDATED_ATTEMPTS_H_
