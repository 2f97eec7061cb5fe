// The commands of some clients that have not been answered, and the first thing that was wrong with
// an answer.
#ifndef KINDRED_TESTS_SIM_OPEN_CALLS_H_
#define KINDRED_TESTS_SIM_OPEN_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "resp/reply_parser.h"
#include "tests/sim/lincheck.h"
#include "tests/sim/world.h"

namespace kindred {

class OpenCalls {
 public:
  using Then = std::function<void(OpOutcome outcome, const ReplyNode& reply)>;

  explicit OpenCalls(World& world) : world_(world) {}

  // What is to get the reply of a command at this node. `then` is not called if the node dies.
  TestNode::Done Hear(size_t node, Then then);
  void OnCrash(size_t node);
  size_t size() const { return open_.size(); }

  void Complain(std::string what);
  // Empty: nothing.
  const std::string& wrong() const { return wrong_; }

 private:
  World& world_;
  uint64_t last_call_ = 0;
  std::map<uint64_t, size_t> open_;  // calls, and their nodes
  std::string wrong_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_OPEN_CALLS_H_
