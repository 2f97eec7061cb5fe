// Commands on several keys that run key by key, each for itself, like MGET and MSET of a cluster,
// in no order. However many there are, only some are on their way at a time: that bounds their
// memory, lets others have their turn while the disk takes what they write, and keeps them from
// filling a key's queue if all are on the same. The window grows while parts are quick, and shrinks
// when they queue, as they would make busy nodes look dead.
//
// Kept alive by its parts; of one loop.
#ifndef KINDRED_ROUTING_SPLIT_RUN_H_
#define KINDRED_ROUTING_SPLIT_RUN_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "request/job.h"
#include "routing/frame_router.h"
#include "routing/join.h"
#include "routing/key_reader.h"

namespace kindred {

class SplitRun : public std::enable_shared_from_this<SplitRun> {
 public:
  static constexpr size_t kAtOnceMax = 5000;  // parts

  // Who runs the parts.
  struct Runners {
    OwnCopy& own_copy;
    KeyReader& reader;
    FrameRouter& frames;
  };
  SplitRun(const Store& store, Waits& waits, Runners runners, const Request& request,
           Job::Then then, uint64_t now_ms);

  // Begins as many parts as may be on their way.
  void GoOn(const Turn& turn);

 private:
  // The parts that began at one reading of the clock. They are counted across calls, because a part
  // that ends within its turn begins the next one.
  struct Burst {
    uint64_t at_ms = 0;
    uint64_t sequence = 0;  // the last before them
    size_t parts = 0;
  };

  void Pause(const Turn& turn);
  size_t Window(const Turn& turn) const;
  void Pace(uint64_t took_ms);
  void BeginPart(size_t index, const Turn& turn);
  void Add(size_t index, JobResult&& result);

  const Store& store_;
  Waits& waits_;
  const Runners runners_;
  const CommandRow& row_;
  const OwnedArgs args_;
  const KeyRange keys_;
  const uint8_t db_;
  const int protocol_;
  const Consistency consistency_;
  const uint64_t writer_;
  const uint64_t connection_;
  const uint64_t timeout_ms_;  // of each part, from when it begins
  Job::Then then_;             // empty: it has ended

  JoinState join_;
  size_t reply_room_;         // what the client's limit leaves for further values
  size_t largest_reply_ = 1;  // of a part
  Lookups lookups_;
  size_t next_ = 0;                    // the first part that has not begun
  size_t running_ = 0;                 // that have, and are not answered
  bool begins_ = false;                // GoOn is at work
  size_t growth_ = 0;                  // of the window
  uint64_t quickest_ms_ = UINT64_MAX;  // of the parts that had to wait
  Burst burst_;
  bool is_paused_ = false;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_SPLIT_RUN_H_
