// The order of one connection's commands (docs/develop/pipelines.md). A command comes after
//
//   1. earlier commands on one of its slots;
//   2. earlier writes that hand nothing over, if it does; all earlier writes, if it publishes. A
//      confined script may do either, so it counts as both, except towards another of its kind;
//   3. everything, if it is ordered; and whatever is ordered;
//   4. the earlier one of two commands of which one reads a key and the other writes it, if it
//      stands behind both;
//   5. earlier writes, if it searches; and earlier searches, if it writes.
//
// Commands are added in their order, each with its *round*: how many round trips it has to wait
// for. Commands of one slot that wait only for each other have the same round, because its primary
// runs them as one.
//
// A plain value.
#ifndef KINDRED_PIPELINE_DEPENDENCIES_H_
#define KINDRED_PIPELINE_DEPENDENCIES_H_

#include <cstdint>

#include "absl/container/flat_hash_map.h"
#include "pipeline/footprint.h"
#include "request/rules.h"

namespace kindred {

class Dependencies {
 public:
  // The round of a command that runs or cannot be planned, and so of all that depends on it.
  static constexpr int kLater = 1 << 20;
  static constexpr size_t kSearchesMax = 16;  // side by side

  // `rules` outlives it.
  explicit Dependencies(const Rules& rules);

  // Of the next command. `slot`: where it could run together with earlier ones; kNoSlot: nowhere.
  int RoundOf(const Footprint& command, uint16_t slot) const;
  // Whether it depends on nothing.
  bool IsFree(const Footprint& command) const { return RoundOf(command, Footprint::kNoSlot) == 0; }
  // Nothing that is added from now on can be planned.
  bool is_closed() const { return barrier_.round == kLater; }

  void Add(const Footprint& command, int round);
  // It runs, or is about to.
  void AddStarted(const Footprint& command);
  void Clear();

 private:
  // The last round of some commands, and the slot of those in that round if they have only one.
  struct Front {
    int round = -1;  // there are none
    uint16_t slot = Footprint::kNoSlot;

    void Merge(const Front& other);
    int RoundBehind(uint16_t next_slot) const;
  };
  struct Slot {
    Front front;
    uint64_t read_keys = 0;  // a bit for each key, by its hash
    uint64_t written_keys = 0;
  };

  void AddKeys(const Footprint& command, const Front& own);

  const Rules* rules_;
  absl::flat_hash_map<uint16_t, Slot> slots_;
  Front all_;      // but PUBLISH by itself
  Front barrier_;  // everything comes after it
  Front writes_;
  Front plain_writes_;   // that hand nothing over
  Front script_writes_;  // of confined scripts
  Front searches_;
  size_t search_count_ = 0;
  bool has_message_ = false;
  bool has_waiting_message_ = false;
};

}  // namespace kindred

#endif  // KINDRED_PIPELINE_DEPENDENCIES_H_
