// Decides when the commands of one connection start, and which of them run together as a *segment*:
// in their order, on shared drafts, with one commit. A transaction counts as one command.
//
// A command starts when all that it depends on has ended (pipeline/dependencies.h), or together
// with that. Commands of one slot join each other whenever they can. A segment that is refused runs
// again in halves.
//
// A segment over several slots is a transaction. Its *width* is the number of keys that would be in
// none without it. It is made only where it saves more round trips than it costs. That is more on a
// busy node: there others use the time of a round trip, while a transaction takes more processor
// time and holds keys that they want. A wide one aborts if it meets other writers, and the next
// ones are narrower for a while.
//
// A plain value, which knows neither nodes nor time.
#ifndef KINDRED_PIPELINE_SCHEDULER_H_
#define KINDRED_PIPELINE_SCHEDULER_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "pipeline/dependencies.h"
#include "pipeline/footprint.h"

namespace kindred {

class Scheduler {
 public:
  // Bounds of a segment. Its keys leave room for some pages in a transaction that is not large.
  static constexpr size_t kCommandsMax = 512;
  static constexpr size_t kScriptsMax = 128;
  static constexpr size_t kKeysMax = 200;
  static constexpr size_t kBytesMax = size_t{1} << 20;
  static constexpr size_t kNarrowWidthMax = 4;

  struct Segment {
    absl::InlinedVector<uint64_t, 1> ids;  // of commands, in their order; most often one
    size_t width = 0;

    bool no_wait() const { return width > kNarrowWidthMax; }
  };

  // `rules` outlives it.
  explicit Scheduler(const Rules& rules);

  // Whether the next command may start at once. If in doubt it may not, and TakeReady decides.
  bool IsFree(const Footprint& command) const { return known_.IsFree(command); }
  // The next command. REQUIRES of the first: IsFree
  void AddStarted(uint64_t id, Footprint command);
  void AddWaiting(uint64_t id, Footprint command);

  // What starts now, in this order. `load`: how many requests the loop has on their way.
  std::vector<Segment> TakeReady(size_t load);
  // Since the last call of that something has happened that may let a command start.
  bool may_have_ready() const { return has_changed_ && waiting_ > 0; }

  void OnEnded(uint64_t id);
  // Nothing of it was done. REQUIRES: it has several commands
  void OnRefused(const Segment& segment);

  bool writes(uint64_t id) const;
  bool empty() const { return commands_.empty(); }
  size_t waiting() const { return waiting_; }

 private:
  struct Command {
    uint64_t id = 0;
    Footprint footprint;
    bool is_started = false;
    size_t together_max = kCommandsMax;
  };
  class Draft;  // a segment that is being put together

  void Add(Command command);
  void TakeTransaction(size_t load, std::vector<Segment>* ready);
  void TakeBySlot(std::vector<Segment>* ready);
  void Start(Command& command);

  std::list<Command> commands_;  // that have not ended, in their order
  absl::flat_hash_map<uint64_t, std::list<Command>::iterator> by_id_;
  Dependencies known_;  // on all of these, and on some that have ended
  size_t ended_ = 0;    // those
  size_t waiting_ = 0;
  double width_max_ = kKeysMax;
  bool has_changed_ = false;
};

}  // namespace kindred

#endif  // KINDRED_PIPELINE_SCHEDULER_H_
