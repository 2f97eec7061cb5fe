// Counts the keys that one loop's clients use (cache/key_uses.h), and finds out how keys are used
// in the whole cluster. A command counts once, at its client's node, so reads send nothing for it.
// Whoever needs the total polls all live members.
//
//     this node                          each other member
//       |--- UseAsk keys ------------------->|
//       |<-- UseTell counters, idle times ---|
//
// Owned by its loop.
#ifndef KINDRED_LOOP_USE_TRACKER_H_
#define KINDRED_LOOP_USE_TRACKER_H_

#include <array>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cache/key_uses.h"
#include "loop/rounds.h"
#include "message/keyspace_messages.h"
#include "request/request.h"
#include "request/turn.h"

namespace kindred {

class UseTracker {
 public:
  using Then = std::function<void(std::vector<KeyUsage> by_key, const Turn&)>;

  // Both outlive it.
  UseTracker(KeyUses& uses, Rounds& rounds) : uses_(uses), rounds_(rounds) {}

  // Other loops and nodes see these uses after the next Flush.
  void Count(const Request::Command& command, KeyRange keys, const Turn& turn);
  void Flush() {
    if (pending_ != 0) uses_.Count(std::span(hashes_).first(std::exchange(pending_, 0)));
  }
  bool by_frequency() const { return uses_.rules().by_frequency; }

  // Leaves out members that take `wait_ms` more than a round trip. `then` may be called at once.
  void Poll(std::vector<std::string> record_keys, uint64_t wait_ms, Then then, const Turn& turn);

  void OnUseAsk(LinkId link, const UseAsk& ask, const Turn& turn);

 private:
  std::vector<KeyUsage> Find(std::span<const std::string> record_keys);

  KeyUses& uses_;
  Rounds& rounds_;
  std::array<uint32_t, 32> hashes_{};
  size_t pending_ = 0;  // of those
};

}  // namespace kindred

#endif  // KINDRED_LOOP_USE_TRACKER_H_
