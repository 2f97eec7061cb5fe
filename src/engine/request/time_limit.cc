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

uint64_t ExtraTimeMs(const Effort& work, const Turn& turn) {
  const uint64_t parts_timeouts =
      work.transaction_keys == 0 ? 0 : 1 + work.transaction_keys / kTransactionKeysPerTimeout;
  const uint64_t transaction_ms =
      std::max(parts_timeouts * (work.tries + 1) * turn.timeout_ms,
               work.value_bytes / kValueBytesPerMs * std::min(work.tries + 1, kValueTriesMax));
  const uint64_t held_timeouts = work.holds_keys ? std::min(work.tries / 2, kHeldTimeoutsMax) : 0;
  return std::max({work.written_keys / kWrittenKeysPerTimeout * turn.timeout_ms,
                   work.loaded_keys / kLoadedKeysPerMs, std::min(transaction_ms, kTransactionMsMax),
                   held_timeouts * (turn.timeout_ms + turn.view->extra_timeout_ms()),
                   work.late_ms});
}

void ExtendDeadline(uint64_t* deadline_ms, const Turn& turn, const Effort& work) {
  *deadline_ms = std::max(*deadline_ms, turn.DeadlineMs(turn.timeout_ms + ExtraTimeMs(work, turn)));
}

}  // namespace kindred
