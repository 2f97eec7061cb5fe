// Correlation ids, which match answers to the jobs of one loop. They increase.
//
// Owned by its loop.
#ifndef KINDRED_LOOP_JOB_IDS_H_
#define KINDRED_LOOP_JOB_IDS_H_

#include <cstdint>
#include <utility>

#include "message/frame_messages.h"

namespace kindred {

class JobIds {
 public:
  explicit JobIds(uint32_t loop) : loop_(loop) {}

  // The first of `count` (EntryId). None has kRoundBit (proposer/round.h).
  uint64_t Next(size_t count = 1) {
    return EntryId(loop_, std::exchange(last_, last_ + count) + 1);
  }

  // What a question is numbered with: the job below, the attempt above. "The same as you have"
  // must not be taken for an answer to what was asked with another record in hand.
  static uint64_t Question(uint64_t id, uint8_t attempt) {
    return id | (uint64_t{attempt} << kAttemptShift);
  }
  static uint64_t OfQuestion(uint64_t question) {
    return question & ((uint64_t{1} << kAttemptShift) - 1);
  }

 private:
  static constexpr int kAttemptShift = 55;

  const uint32_t loop_;
  uint64_t last_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_LOOP_JOB_IDS_H_
