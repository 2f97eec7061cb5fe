#include "request/time_limit.h"

#include <algorithm>

namespace kindred {

namespace {

// To give up on a large write costs more than to write it: it leaves an undecided group.
constexpr uint64_t kWrittenKeysPerTimeout = 2000;
constexpr uint64_t kLoadedKeysPerMs = 10;
constexpr uint64_t kTransactionKeysPerTimeout = 10'000;
// If a transaction's coordinator dies, its keys wait for as long as its parts may take.
constexpr uint64_t kTransactionMsMax = 300'000;
// Without this time, the primary of a small part would drop the transaction while a large one is on
// its way.
constexpr uint64_t kValueBytesPerMs = 16'384;
constexpr uint32_t kValueTriesMax = 8;
constexpr uint32_t kHeldTimeoutsMax = 9;  // one more after every second try

}  // namespace

uint64_t ExtraTimeMs(const RequestCost& cost, const Turn& turn) {
  const uint64_t parts_timeouts =
      cost.transaction_keys == 0 ? 0 : 1 + cost.transaction_keys / kTransactionKeysPerTimeout;
  const uint64_t transaction_ms =
      std::max(parts_timeouts * (cost.tries + 1) * turn.timeout_ms,
               cost.value_bytes / kValueBytesPerMs * std::min(cost.tries + 1, kValueTriesMax));
  const uint64_t held_timeouts = cost.holds_keys ? std::min(cost.tries / 2, kHeldTimeoutsMax) : 0;
  return std::max({cost.written_keys / kWrittenKeysPerTimeout * turn.timeout_ms,
                   cost.loaded_keys / kLoadedKeysPerMs, std::min(transaction_ms, kTransactionMsMax),
                   held_timeouts * (turn.timeout_ms + turn.view->extra_timeout_ms()),
                   cost.late_ms});
}

void ExtendDeadline(uint64_t* deadline_ms, const Turn& turn, const RequestCost& cost) {
  *deadline_ms = std::max(*deadline_ms, turn.DeadlineMs(turn.timeout_ms + ExtraTimeMs(cost, turn)));
}

}  // namespace kindred
