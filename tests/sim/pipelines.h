// Connections that do not wait for an answer before they send the next command. Their commands have
// to take effect in the order in which they were sent.
//
// Each client has a counter of its own and sends a few INCRs of it one behind the other to one
// node. So the numbers that it is answered only grow. An INCR of unknown outcome may take effect at
// any time. In worlds with scripts most are done by one, and some of these read a key that they
// have not declared. Half of the pipelines are on two keys instead (key_pairs.h).
#ifndef KINDRED_TESTS_SIM_PIPELINES_H_
#define KINDRED_TESTS_SIM_PIPELINES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/key_pairs.h"
#include "tests/sim/lincheck.h"
#include "tests/sim/pipelined_client.h"
#include "tests/sim/world.h"

namespace kindred {

class Pipelines {
 public:
  Pipelines(World& world, uint64_t timeout_ms)
      : world_(world), timeout_ms_(timeout_ms), pairs_(world, timeout_ms) {}

  static std::vector<std::string> Keys(uint32_t clients);

  // A client sends some INCRs to a node; nothing happens as long as earlier ones are in flight.
  void Begin(uint32_t client, size_t node);
  void Avoid(size_t node) { pairs_.Avoid(node); }

  // All INCRs in the order in which they were sent, for the check of linearizability.
  const std::vector<Op>& history() const { return history_; }
  size_t open() const;
  // Says what is wrong with the order of the answers; empty: nothing.
  std::string Wrong() const;

 private:
  PipelinedClient::Command NextIncr(uint32_t client);
  void SendAsProtocol27(uint32_t client, size_t node, std::deque<PipelinedClient::Command> incrs);
  void Intrude(size_t node, const std::string& key);
  void OnReply(uint32_t client, uint64_t incr, const std::string& reply);

  World& world_;
  const uint64_t timeout_ms_;
  std::map<uint32_t, std::shared_ptr<PipelinedClient>> connections_;  // by client
  std::map<uint32_t, size_t> open_of_protocol_27_;                    // likewise
  KeyPairs pairs_;
  std::vector<Op> history_;
  std::string wrong_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_PIPELINES_H_
