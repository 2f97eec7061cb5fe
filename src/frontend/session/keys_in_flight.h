#ifndef KINDRED_SESSION_KEYS_IN_FLIGHT_H_
#define KINDRED_SESSION_KEYS_IN_FLIGHT_H_

// Keeps the commands of one connection in their order where it matters: which keys its requests in
// flight touch, and whether the next command has to wait for one of them. It has to if they share a
// key and either of them writes it, except that writes on the same route follow each other at once,
// because they stay in order on the way; and a script follows another, as the node holds it back
// (coordinator/group_queue.h). A command over the whole keyspace (or over very many keys)
// waits for all before it, and those behind wait for it; so does a script that may touch keys which
// it does not declare, but for scripts on its own key. PUBLISH waits for what writes: whoever gets
// the message may look at what it is about.
//
// Owned by a session. Keys are known by a hash: two that share one just wait for each other.

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "message/outbox.h"

namespace kindred {

// A command with more keys counts as one over the whole keyspace.
inline constexpr size_t kOrderedKeysMax = 64;
// Keys in flight beyond which the next command waits for a reply, whatever its keys.
inline constexpr size_t kKeysInFlightMax = 4096;

class KeysInFlight {
 public:
  // The route of a write that may run again, so that nothing follows it at once.
  static constexpr uint32_t kNoRoute = UINT32_MAX;

  // What a command touches.
  struct Key {
    uint64_t hash = 0;
    uint32_t route = 0;  // Where it would be written (Node::PathOf); meaningless for reads.
  };
  struct Touch {
    bool everything = false;
    bool write = false;
    bool is_script = false;            // It may run again: only scripts follow it at once.
    bool any_key = false;              // A script that may touch others than its own.
    bool after_writes = false;         // Waits for whatever writes.
    absl::InlinedVector<Key, 1> keys;  // Empty if everything.
  };
  static uint64_t HashOf(std::string_view key, uint8_t db);

  // The request in flight that a command has to wait for; 0 if it can run. When that request has
  // been answered the question is to be asked again.
  uint64_t BlockerOf(const Touch& touch) const;

  void Add(uint64_t request, const Touch& touch);
  void Remove(uint64_t request);

  const std::vector<uint64_t>& requests() const { return requests_; }
  bool empty() const { return requests_.empty(); }

 private:
  struct Entry {
    uint64_t hash = 0;
    uint64_t request = 0;
    uint32_t route = 0;
    bool write = false;
    bool is_script = false;
    bool any_key = false;
  };

  std::vector<Entry> entries_;
  std::vector<uint64_t> requests_;  // All in flight, in no order.
  uint64_t everything_ = 0;         // The request over the whole keyspace; 0 if none.
};

}  // namespace kindred

#endif  // KINDRED_SESSION_KEYS_IN_FLIGHT_H_
