// Clients that stay at their nodes and send one command after the other, and the two checkers of
// liveness: every client is served within a bound, and replicas agree within a bound.
//
// Each node has five clients. They increment a few shared counters, read them, run a script on two
// shared keys of one slot, run a transaction on two keys of their own in different slots, and set
// and delete keys that are never used again.
#ifndef KINDRED_TESTS_SIM_STEADY_CLIENTS_H_
#define KINDRED_TESTS_SIM_STEADY_CLIENTS_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/world.h"

namespace kindred {

class SteadyClients {
 public:
  explicit SteadyClients(World& world);

  void Stop() { stopped_ = true; }

  // Between these times every client of a running node has to be answered without an error, at
  // least once in `gap_us`. Empty: that holds. The clients of the node `except` do not count.
  std::string Unserved(uint64_t from_us, uint64_t until_us, uint64_t gap_us,
                       size_t except = SIZE_MAX) const;
  // The fewest answers that any client got between these times, as a share of its answers in as
  // long a time before `before_us`.
  double LowestShare(uint64_t from_us, uint64_t until_us, uint64_t before_us) const;
  // The running replicas of each key have to hold the same value, or none. Empty: they do.
  std::string Disagreement();
  // A counter that has lost an increment or has counted one twice, or an error that no fault
  // explains. Empty: there is none.
  std::string Wrong();

 private:
  enum class Kind : uint8_t { kIncr, kGet, kScript, kTransaction, kSetAndDelete };
  struct Answer {
    uint64_t at_us = 0;
    std::string error;  // empty: none
  };
  struct Client {
    size_t node = 0;
    Kind kind = Kind::kIncr;
    uint64_t sent = 0;
    bool waits = false;
    std::vector<Answer> answers = {};
  };

  std::vector<std::vector<std::string>> NextCommands(Client& client);
  std::string Use(std::string key) { return *keys_.insert(std::move(key)).first; }
  void Send(size_t index);
  void OnReply(size_t index, const std::string& reply);
  // The value of the key at each of its running replicas.
  std::vector<std::string> ValuesOf(const std::string& key);

  World& world_;
  std::vector<Client> clients_;
  std::set<std::string> keys_;
  int64_t increments_sent_ = 0, increments_done_ = 0;
  std::string wrong_;
  bool stopped_ = false;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_STEADY_CLIENTS_H_
