// Clients that expect what a program written for Redis does: no error, and every write applied once
// and in the order of its connection. They increment counters by commands, pipelines, scripts and
// transactions across slots, and pass jobs through lists.
#ifndef KINDRED_TESTS_SIM_EXACT_CLIENTS_H_
#define KINDRED_TESTS_SIM_EXACT_CLIENTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tests/sim/pipelines.h"
#include "tests/sim/world.h"

namespace kindred {

class ExactClients {
 public:
  // They stay at the first `nodes` nodes.
  ExactClients(World& world, size_t nodes);

  // Waits for the last replies, and reads all keys. Empty: all was as expected.
  std::string Finish();

 private:
  void Next(uint32_t client);
  void Send(uint32_t client, const TestNode::Done& done);
  std::string Count(const std::string& prefix);  // a counter that is about to be incremented
  std::string Ask(const std::string& command, const std::string& key);

  World& world_;
  const size_t nodes_;
  Pipelines pipelines_;
  std::map<std::string, int64_t> counters_;
  std::multiset<std::string> pushed_, popped_;  // as bulk replies
  size_t open_ = 0;
  bool stopped_ = false;
  std::string error_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_EXACT_CLIENTS_H_
