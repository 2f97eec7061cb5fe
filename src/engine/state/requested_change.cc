#include "state/requested_change.h"

namespace kindred {

std::optional<std::string> RequestedChange::TakeOutcome(uint64_t number) {
  std::lock_guard lock(mutex_);
  const auto found = outcomes_.extract(number);
  return found.empty() ? std::nullopt : std::optional(std::move(found.mapped()));
}

void RequestedChange::End(std::string error) {
  std::lock_guard lock(mutex_);
  if (std::exchange(is_running_, false)) outcomes_[last_number_] = std::move(error);
}

}  // namespace kindred
