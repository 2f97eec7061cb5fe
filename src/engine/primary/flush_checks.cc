#include "primary/flush_checks.h"

#include <algorithm>

#include "request/decision_key.h"
#include "store/keys.h"

namespace kindred {

bool IsHeldByFlush(const Holds& holds, const Rules& rules, std::span<CachedRecord* const> entries) {
  const uint16_t dbs = holds.flushed_dbs();
  if (dbs == 0 || Sabotaged(rules.hold_writes)) return false;
  return std::ranges::any_of(entries, [dbs](const CachedRecord* entry) {
    return (dbs & BitOfDb(DbOf(entry->key()))) != 0;
  });
}

// A share's dots are later than the timestamp in its commit record's key. So if a flush removes any
// share of a transaction, this is true of each share that arrives after the flush.
bool IsFlushedSince(const std::string& decision, const BaseRecords& base, const Rules& rules) {
  if (decision.empty() || Sabotaged(rules.flush_shares)) return false;
  uint64_t flushed = 0;
  for (size_t i = 0; i < base.size(); ++i) flushed = std::max(flushed, base.FlushedOf(i));
  return flushed != 0 && TimeOfDecision(decision) <= flushed;
}

}  // namespace kindred
