// Clients of a SmallCluster, for tests whose conversations are too long to be recorded.
#ifndef KINDRED_TESTS_GOLDEN_COMMAND_CLUSTER_H_
#define KINDRED_TESTS_GOLDEN_COMMAND_CLUSTER_H_

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "message/frame_entries.h"
#include "request/internal_commands.h"
#include "tests/golden/small_cluster.h"

namespace kindred {

class CommandCluster {
 public:
  using Words = std::vector<std::string_view>;
  using Answer = std::shared_ptr<std::string>;  // empty until it has come

  explicit CommandCluster(const SmallCluster::Options& options = {})
      : nodes(options, [this](const SmallCluster::Flying& flying, bool is_lost) {
          (is_lost ? lost : arrived).push_back(flying);
        }) {}

  Answer Start(size_t node, const Words& args, uint64_t timeout_ms = 1000) {
    Request request;
    request.row = NodeCommands().Find(args[0]);
    request.args = args;
    request.atomicity = atomicity;
    request.connection = connection;
    request.consistency = &consistency;
    request.deadline_ms = nodes.now_ms() + timeout_ms;
    auto answer = std::make_shared<std::string>();
    nodes.Submit(node, request, [answer](const std::string& reply) { *answer = reply; });
    return answer;
  }
  std::string Await(const Answer& answer) {
    nodes.RunUntilQuiet();
    for (int ticks = 0; answer->empty() && ticks < 1000; ++ticks) nodes.Tick(10);
    return *answer;
  }
  std::string Run(size_t node, const Words& args) { return Await(Start(node, args, 10'000)); }
  void DeliverOnce() {
    for (size_t from = 0; from < SmallCluster::kNodes; ++from) {
      for (size_t to = 0; to < SmallCluster::kNodes; ++to) {
        if (from != to) nodes.Deliver(from, to);
      }
    }
  }

  // Those at one node, or at any; also as entries of frames.
  template <typename M>
  std::vector<M> Arrived(size_t node = SIZE_MAX) const {
    std::vector<M> messages;
    for (const SmallCluster::Flying& each : arrived) {
      if (node != SIZE_MAX && each.to != node) continue;
      for (const Message& message :
           each.message.Is<M>() ? std::vector{each.message} : Unframe(each.message)) {
        if (message.Is<M>()) messages.push_back(message.Get<M>());
      }
    }
    return messages;
  }

  Consistency consistency;
  uint64_t connection = 0;
  Atomicity atomicity = Atomicity::kOff;
  std::vector<SmallCluster::Flying> arrived, lost;
  SmallCluster nodes;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_GOLDEN_COMMAND_CLUSTER_H_
