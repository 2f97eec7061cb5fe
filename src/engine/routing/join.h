// Collects the replies to a command's parts, one for each key, until all are there.
#ifndef KINDRED_ROUTING_JOIN_H_
#define KINDRED_ROUTING_JOIN_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "command/per_key.h"
#include "message/forward_messages.h"

namespace kindred {

class JoinState {
 public:
  JoinState(Join join, size_t parts)
      : join_(join), replies_(join == Join::kArray ? parts : 0), left_(parts) {}

  // The reply of part `index`, RESP bytes. REQUIRES: each part once.
  void Add(size_t index, Outcome outcome, uint64_t after, std::string bytes,
           const Failure& failure = {}) {
    CHECK(left_ > 0);
    CHECK(index != first_error_);
    CHECK(join_ != Join::kArray || replies_.at(index).empty());
    if (bytes.starts_with('-') && index < first_error_) {
      first_error_ = index;
      failure_ = failure;
      error_ = std::move(bytes);
    } else if (join_ == Join::kArray) {
      replies_[index] = std::move(bytes);
    } else if (!bytes.starts_with('-')) {
      replies_.push_back(std::move(bytes));
      if (replies_.size() == kUnjoinedMax) replies_ = {JoinReplies(join_, replies_, 2)};
    }
    after_ = std::max(after_, after);
    has_run_ = has_run_ || outcome != Outcome::kRefused;
    outcome_ = std::max(outcome_, outcome);
    --left_;
  }
  // So many have no reply, as another part's is an error.
  void Skip(size_t parts) {
    CHECK(parts <= left_);
    left_ -= parts;
  }
  bool Complete() const { return left_ == 0; }
  uint64_t after() const { return after_; }
  Outcome outcome() const { return outcome_; }  // the worst of the parts'

  const Failure& failure() const { return failure_; }  // of which Reply tells

  // That part was refused, but another has run, or may have.
  bool is_partial() const { return failure_.is_refused() && has_run_; }
  // The first error, where there is one. REQUIRES: Complete()
  std::string Reply(int protocol) const {
    CHECK(Complete());
    return error_.empty() ? JoinReplies(join_, replies_, protocol) : error_;
  }

 private:
  // Sums and OKs are joined as they come, so their memory does not grow with the keys.
  static constexpr size_t kUnjoinedMax = 256;

  Join join_;
  std::vector<std::string> replies_;
  size_t left_;
  uint64_t after_ = 0;
  Outcome outcome_ = Outcome::kDone;
  size_t first_error_ = SIZE_MAX;
  std::string error_;
  Failure failure_;
  bool has_run_ = false;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_JOIN_H_
