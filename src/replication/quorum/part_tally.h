// One tally for a frame's shares that have the same commit record and replicas. A replica nearly
// always accepts all of them in one ack. That is counted here, and the shares are visited only when
// they can vote. After any other reply, each share is counted separately.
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
  uint64_t sequence = 0;  // of the storage batch with the primary's own copies
  State state = State::kCounting;
  bool awaits_sync = false;
};

}  // namespace kindred

#endif  // KINDRED_QUORUM_PART_TALLY_H_
