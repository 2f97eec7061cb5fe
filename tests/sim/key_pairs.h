// The order of a pipeline across keys, as other clients see it. A client counts up two keys in
// turn, in one of the ways for which that order is promised. Others read the second key and then
// the first: whoever sees a write has to see those that were sent before it, and were acknowledged.
#ifndef KINDRED_TESTS_SIM_KEY_PAIRS_H_
#define KINDRED_TESTS_SIM_KEY_PAIRS_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/pipelined_client.h"
#include "tests/sim/world.h"

namespace kindred {

class KeyPairs {
 public:
  KeyPairs(World& world, uint64_t timeout_ms) : world_(world), timeout_ms_(timeout_ms) {}

  // Sends a pipeline, and starts its readers. REQUIRES: the client's last one has ended.
  std::shared_ptr<PipelinedClient> Begin(uint32_t client, size_t node);
  // No further reader goes to this node.
  void Avoid(size_t node) { avoided_ = node; }

  // Empty: nothing is.
  std::string Wrong() const;

 private:
  enum class Way : uint8_t { kOneSlot, kHandOver, kTransactions, kScripts, kStrict, kReadBack };
  // What the two keys have counted; -1: it was not answered with a number.
  struct Counts {
    int64_t first = -1;
    int64_t second = -1;
    int64_t read_back = -1;  // the first, between the two writes
  };
  struct Pair {
    Way way = Way::kOneSlot;
    std::string first;
    std::string second;
    std::deque<Counts> written;  // in the order in which they were sent
    std::deque<Counts> read;
  };

  Pair& PairOf(uint32_t client, Way way);
  void AddWrites(Pair& pair, std::deque<PipelinedClient::Command>* commands);
  void Read(Pair& pair);
  TestNode::Done Into(int64_t* count);
  static std::string WrongOf(const Pair& pair);

  World& world_;
  size_t avoided_ = SIZE_MAX;
  const uint64_t timeout_ms_;
  std::map<std::pair<uint32_t, Way>, Pair> pairs_;
  std::string wrong_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_KEY_PAIRS_H_
