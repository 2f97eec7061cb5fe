// What a command or a transaction touches, as far as the order of its connection's commands depends
// on it (pipeline/dependencies.h). A plain value.
#ifndef KINDRED_PIPELINE_FOOTPRINT_H_
#define KINDRED_PIPELINE_FOOTPRINT_H_

#include <cstddef>
#include <cstdint>

#include "absl/container/inlined_vector.h"
#include "command/row.h"
#include "topology/topology.h"

namespace kindred {

// The option `pipeline-order`.
enum class PipelineOrder : uint8_t { kSlot, kStrict };

struct Footprint {
  // With more keys it is ordered, and runs by itself.
  static constexpr size_t kKeysMax = 64;
  static constexpr uint16_t kNoSlot = UINT16_MAX;

  struct Key {
    uint32_t hash = 0;  // of its name and database
    uint16_t slot = 0;
    bool is_written = false;
  };

  // Adds a command of a transaction, or the only one. `is_alone`: the node has no peers.
  void Add(const CommandRow& row, Args args, uint8_t db, const Topology& topology, bool is_alone);
  // It is one script that touches only the key that it declares (script/declared_keys.h). In
  // segments such scripts would compete for their keys, and many pipelines of them, as rate
  // limiters send, would get a seventh to two fifths of the rate.
  void Confine() {
    is_ordered = follows_messages = false;
    is_confined = true;
  }
  // Gives it exactly the place that it has on the connection.
  void MakeStrict() { is_ordered = follows_messages = true; }

  // The slot of all its keys, or kNoSlot.
  uint16_t OnlySlot() const;

  absl::InlinedVector<Key, 1> keys;
  bool writes = false;
  bool hands_over = false;  // see kFlagHandsOver
  bool is_ordered = false;  // it comes after all earlier commands, and before all later ones
  bool is_confined = false;
  bool searches = false;          // it may read any key
  bool publishes = false;         // by PUBLISH, which only the client's node runs
  bool follows_messages = false;  // it comes after an earlier PUBLISH, too
  bool may_join = true;           // a segment
  uint32_t terms = 0;             // only those with the same number run together
  size_t scripts = 0;
  size_t bytes = 0;
};

}  // namespace kindred

#endif  // KINDRED_PIPELINE_FOOTPRINT_H_
