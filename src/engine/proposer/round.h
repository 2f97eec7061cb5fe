// The numbers of a primary's rounds. Answers name them, and so find the primary that has asked.
#ifndef KINDRED_PROPOSER_ROUND_H_
#define KINDRED_PROPOSER_ROUND_H_

#include <cstdint>

#include "message/frame_messages.h"

namespace kindred {

// Tells a primary's rounds from a coordinator's; the stripe's index is below it.
inline constexpr uint64_t kRoundBit = uint64_t{1} << 12;

// With it: the id is that of a write in a frame, and the loop that has sent it is below.
inline constexpr uint64_t kFrameBit = uint64_t{1} << 11;

constexpr uint64_t RoundOf(uint32_t stripe, uint64_t number) {
  return EntryId(kRoundBit | stripe, number);
}
// A share or a write that has no batch is numbered from here, by its slot among the pending writes.
inline constexpr uint64_t kFirstShareRound = uint64_t{1} << 50;

constexpr uint32_t StripeOfRound(uint64_t round) {
  return static_cast<uint32_t>(round & (kRoundBit - 1));
}

}  // namespace kindred

#endif  // KINDRED_PROPOSER_ROUND_H_
