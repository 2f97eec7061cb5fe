// Empties segments. It lists a segment's bodies, asks their headers which are live, and appends
// those again, a few at a time. Commits then give the headers their new places (vlog/placer.h).
//
// It keeps nothing that matters: a step that is lost, or repeated, costs only time and space.
//
// Threads: one. Blocks on the disk.
#ifndef KINDRED_VLOG_LOG_RECLAIMER_H_
#define KINDRED_VLOG_LOG_RECLAIMER_H_

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "vlog/appender.h"
#include "vlog/body_reader.h"
#include "vlog/placer.h"
#include "vlog/value_log.h"

namespace kindred {

class LogReclaimer {
 public:
  explicit LogReclaimer(ValueLog& log) : log_(log), appender_(log) {}

  // REQUIRES: it is sealed
  void Begin(const ValueLog::Segment& victim);
  // 0: it has none.
  uint64_t victim() const { return victim_; }
  // Moves about `bytes`. `*work` is to be committed also after an error, which ends the victim.
  // DataLoss: a live body is damaged. The others have been moved all the same.
  absl::Status Step(BodyIndex& index, uint64_t bytes, LogWork* work);
  // So that the two open segments can be reclaimed.
  LogWork SealAll();

 private:
  absl::Status ListAhead(BodyReader& reader, uint64_t bytes);
  struct Window {  // bytes of the victim
    uint64_t offset = 0;
    std::string_view bytes;
  };

  Window ReadWindow(uint64_t live_bytes);
  absl::Status ReadNext(uint64_t live_bytes, Window* window, std::string* stored);
  absl::Status MoveSome(BodyReader& reader, uint64_t bytes, LogWork* work);

  ValueLog& log_;
  Appender appender_;
  uint64_t victim_ = 0;
  uint64_t mendings_ = 0;        // when it began
  std::string from_;             // the next listing; empty: there is none
  std::deque<ListedBody> live_;  // that are still to be moved
  size_t fetched_ = 0;           // of those
  absl::Status damage_;
};

}  // namespace kindred

#endif  // KINDRED_VLOG_LOG_RECLAIMER_H_
