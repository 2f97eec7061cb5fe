// What a forced recovery means, for the operator. Pure functions.
#ifndef KINDRED_RECOVER_RECOVERY_TEXT_H_
#define KINDRED_RECOVER_RECOVERY_TEXT_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kindred {

// As KINDRED RECOVER tells it.
struct RecoveryFacts {
  struct Lost {
    std::string id;
    std::string address;
    bool is_outdated = false;
  };
  std::vector<Lost> lost;
  int64_t nodes = 0;
  int64_t replicas = 0;
  int64_t vnodes = 0;
  int64_t without_majority = 0;
  int64_t at_risk = 0;
  int64_t without_copy = 0;
  bool is_moving = false;
  std::string slots_at_risk;
  std::string slots_without_copy;

  bool is_needed() const { return !lost.empty() || without_majority > 0; }
  int64_t survivors() const { return nodes - static_cast<int64_t>(lost.size()); }
};

// Which nodes are given up, and what may be lost with them.
std::string LossText(const RecoveryFacts& facts);
// The ways to go on, as commands for the node at `address`.
std::string ChoicesText(const RecoveryFacts& facts, std::string_view address);

}  // namespace kindred

#endif  // KINDRED_RECOVER_RECOVERY_TEXT_H_
