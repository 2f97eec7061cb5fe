// The actors in the dots of a fallback node's edits (causal/collection_head.h). A dot covers all
// earlier writes of its actor, and a fallback node forgets the hints that it has delivered. So it
// uses a new actor, unless it still has its last edit of the key.
//
// Part of a Primary, under its lock.
#ifndef KINDRED_PRIMARY_FALLBACK_ACTORS_H_
#define KINDRED_PRIMARY_FALLBACK_ACTORS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "base/hash.h"
#include "causal/context.h"

namespace kindred {

class FallbackActors {
 public:
  // `own` is a new dot of this node, and `kept` the context of its hint for the key.
  Dot Rename(const Dot& own, const std::string& record_key, const Context& kept);

 private:
  static constexpr size_t kKeysMax = 1024;  // to forget one only costs an actor

  absl::flat_hash_map<std::string, Dot> last_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_FALLBACK_ACTORS_H_
