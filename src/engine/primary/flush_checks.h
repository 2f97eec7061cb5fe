// How FLUSHDB and FLUSHALL restrict a primary's writes (docs/internals/holds.md).
#ifndef KINDRED_PRIMARY_FLUSH_CHECKS_H_
#define KINDRED_PRIMARY_FLUSH_CHECKS_H_

#include <span>
#include <string>

#include "proposer/base_records.h"
#include "request/holds.h"
#include "request/rules.h"

namespace kindred {

// Whether writes to the database of one of these keys have to wait.
bool IsHeldByFlush(const Holds& holds, const Rules& rules, std::span<CachedRecord* const> entries);

// Whether one of the keys was flushed after the transaction began, which then has to abort.
// `decision` is empty for a write that is no share.
bool IsFlushedSince(const std::string& decision, const BaseRecords& base, const Rules& rules);

}  // namespace kindred

#endif  // KINDRED_PRIMARY_FLUSH_CHECKS_H_
