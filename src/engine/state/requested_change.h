// A cluster-wide change that a client has requested: CONFIG SET colocate, or one of
// topology/moves.h. It is the mailbox between the sessions of all loops and loop 0's Members, which
// runs the change.
//
// Any thread.
#ifndef KINDRED_STATE_REQUESTED_CHANGE_H_
#define KINDRED_STATE_REQUESTED_CHANGE_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"

namespace kindred {

class RequestedChange {
 public:
  // Its number; nothing: another one is under way.
  std::optional<uint64_t> Request(std::vector<std::string> words) {
    std::lock_guard lock(mutex_);
    if (is_running_) return std::nullopt;
    is_running_ = true;
    wanted_ = std::move(words);
    return ++last_number_;
  }
  // What has come of it, once: empty, or an error in one sentence. Nothing: it is under way.
  std::optional<std::string> TakeOutcome(uint64_t number) {
    std::lock_guard lock(mutex_);
    const auto found = outcomes_.extract(number);
    return found.empty() ? std::nullopt : std::optional(std::move(found.mapped()));
  }

  // For Members: what has just been asked for; and that it is over.
  std::optional<std::vector<std::string>> TakeNew() {
    std::lock_guard lock(mutex_);
    return std::exchange(wanted_, std::nullopt);
  }
  void End(std::string error) {
    std::lock_guard lock(mutex_);
    if (std::exchange(is_running_, false)) outcomes_[last_number_] = std::move(error);
  }

 private:
  Mutex mutex_;
  bool is_running_ GUARDED_BY(mutex_) = false;
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  std::optional<std::vector<std::string>> wanted_ GUARDED_BY(mutex_);
  // Not yet taken; a session waits for each.
  std::map<uint64_t, std::string> outcomes_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_STATE_REQUESTED_CHANGE_H_
