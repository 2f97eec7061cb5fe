// A connection to a simulated node that does not wait for answers. It has a server's pipeline
// (pipeline/pipeline.h), and gives it commands as a session does.
#ifndef KINDRED_TESTS_SIM_PIPELINED_CLIENT_H_
#define KINDRED_TESTS_SIM_PIPELINED_CLIENT_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "pipeline/pipeline.h"
#include "tests/sim/world.h"

namespace kindred {

// Kept alive by its events, until it is done or its node has ended.
class PipelinedClient final : public std::enable_shared_from_this<PipelinedClient>,
                              private Pipeline::Owner {
 public:
  struct Command {
    std::vector<std::string> words;
    TestNode::Done done;  // of a transaction: with its only element, or its error
    bool is_transaction = false;
  };

  // REQUIRES: the node can serve clients.
  PipelinedClient(World& world, size_t node, uint64_t connection, PipelineOrder order,
                  uint64_t timeout_ms);

  // Sends them, with short gaps between some. Once.
  void Send(std::deque<Command> commands);
  // Commands that may still be answered.
  size_t open() const { return IsConnected() ? unsent_.size() + sent_.size() + unsynced_ : 0; }

 private:
  struct Sent {
    Command command;
    std::vector<std::string_view> args;
  };

  bool IsConnected() const;
  void Later(uint64_t delay_us);
  void Turn();
  void SendNext();
  // A session holds a reply back until `after` is durable.
  void Answer(const TestNode::Done& done, const std::string& reply, uint64_t after);
  void OnStarted(uint64_t, uint64_t) override {}
  void OnSubmitted(uint64_t request) override;
  void OnAnswered(uint64_t id, std::string_view reply, const Failure& failure, uint64_t after,
                  uint64_t now_ms) override;
  void CountLookups(const Lookups&) override {}

  World& world_;
  const size_t node_;
  const uint64_t life_;
  const uint64_t connection_;
  const PipelineOrder order_;
  const uint64_t timeout_ms_;
  Pipeline pipeline_;
  std::deque<Command> unsent_;
  size_t unsynced_ = 0;                             // replies
  std::map<uint64_t, std::unique_ptr<Sent>> sent_;  // by id
  std::vector<Outbox::Reply> replies_;              // that the pipeline has not seen
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_PIPELINED_CLIENT_H_
