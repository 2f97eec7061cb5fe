#ifndef KINDRED_TOPOLOGY_COLOCATION_H_
#define KINDRED_TOPOLOGY_COLOCATION_H_

// Prefix patterns that put keys without a hash tag in the same slot. Each * matches the shortest
// run of characters up to what follows it. The first pattern that matches a prefix of the key
// applies, and that prefix is hashed instead of the key:
//
//   bull:*:   bull:mail:wait and bull:mail:active, by bull:mail:
//
// Hash tags take precedence, so that cluster-aware clients route them correctly. A plain value. It
// is stored in the topology, because all nodes have to agree on it.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "topology/slot.h"

namespace kindred {

// Of all patterns together, with the spaces between them.
inline constexpr size_t kColocationBytesMax = 1024;

class Colocation {
 public:
  // No patterns: as in Redis Cluster.
  Colocation() = default;

  // Patterns with spaces between them. InvalidArgument with one sentence: one ends with *, so that
  // nobody could tell where what keys have in common ends; or it is too long.
  static absl::StatusOr<Colocation> Parse(std::string_view text);

  // The patterns with one space between them.
  const std::string& text() const { return text_; }
  bool empty() const { return patterns_.empty(); }
  // The same for equal ones, and never 0.
  uint64_t digest() const { return digest_; }

  // What is hashed of the key.
  std::string_view HashInputOf(std::string_view key) const;
  uint16_t SlotOf(std::string_view key) const {
    return patterns_.empty() ? KeySlot(key) : SlotOfHashed(HashInputOf(key));
  }

  // Whether the other patterns have the key in the same slot.
  bool PlacesAlike(const Colocation& other, std::string_view key) const;

  bool operator==(const Colocation& other) const { return text_ == other.text_; }

 private:
  std::string text_;
  std::vector<std::string> patterns_;
  uint64_t digest_ = 1;
};

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_COLOCATION_H_
