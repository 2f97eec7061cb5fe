#include "roster/roster_doubt.h"

#include <algorithm>

namespace kindred {

void RosterDoubt::OnAnswer(Peer from, uint64_t asked_ms) {
  std::lock_guard lock(mutex_);
  asked_ms_[from] = std::max(asked_ms_[from], asked_ms);
}

void RosterDoubt::Review(const ClusterView& view, bool is_behind, uint64_t now_ms,
                         uint64_t patience_ms) {
  std::lock_guard lock(mutex_);
  now_ms = std::max(now_ms, reviewed_ms_.value_or(0));  // another loop may have come first
  const bool has_majority = view.IsMajority([&](Peer peer) { return view.responds(peer); });
  const bool has_stood_still = now_ms > reviewed_ms_.value_or(now_ms) + patience_ms;
  if (has_stood_still || (has_majority && !had_majority_)) returned_ms_ = now_ms;
  reviewed_ms_ = now_ms;
  had_majority_ = has_majority;

  if (returned_ms_.has_value()) {
    // The answer by which a member is known to be back was asked for a little earlier.
    const auto has_answered = [&,
                               since_ms = *returned_ms_](Peer peer) ABSL_NO_THREAD_SAFETY_ANALYSIS {
      const auto asked = asked_ms_.find(peer);
      return asked != asked_ms_.end() && asked->second + patience_ms / 2 >= since_ms;
    };
    if (now_ms >= *returned_ms_ + patience_ms || view.IsMajority(has_answered))
      returned_ms_.reset();
  }
  behind_since_ms_ = is_behind ? std::optional(behind_since_ms_.value_or(now_ms)) : std::nullopt;
  const bool is_fetching = is_behind && now_ms < behind_since_ms_.value_or(0) + patience_ms;
  const uint64_t until_ms = returned_ms_.has_value() || is_fetching ? 0 : now_ms + patience_ms;
  sure_until_ms_.store(view.is_alone() ? UINT64_MAX : until_ms, std::memory_order_release);
}

}  // namespace kindred
