// Correlation ids, which match answers to the jobs of one loop. They increase.
//
// Owned by its loop.
#ifndef KINDRED_LOOP_JOB_IDS_H_
#define KINDRED_LOOP_JOB_IDS_H_

#include <cstdint>

namespace kindred {

class JobIds {
 public:
  explicit JobIds(uint32_t loop) : loop_(loop) {}

  uint64_t Next() { return (++last_ << 13) | loop_; }  // without kRoundBit (primary/round.h)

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
