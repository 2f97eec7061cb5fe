// The one tally of a frame's shares that have the same decision and the same replicas. A replica
// nearly always takes all of them in one answer. That is counted here, and the shares are looked at
// only when they may vote. After any other answer each share counts by itself.
//
// Part of a SentFrame. Once that is sent, it belongs to the loop of the frame's lane.
#ifndef KINDRED_QUORUM_PART_TALLY_H_
#define KINDRED_QUORUM_PART_TALLY_H_

#include <cstdint>
#include <string>

#include "absl/container/inlined_vector.h"
#include "quorum/write_tally.h"

namespace kindred {

struct PartTally {
  enum class State : uint8_t { kCounting, kSplit, kVoted };

  std::string decision;
  WriteTally answers;
  absl::InlinedVector<uint16_t, 32> shares = {};  // their indexes in the frame
  uint64_t sequence = 0;                          // that has the primary's own copies
  State state = State::kCounting;
  bool awaits_sync = false;
};

}  // namespace kindred

#endif  // KINDRED_QUORUM_PART_TALLY_H_
