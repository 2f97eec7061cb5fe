// Reads what a node wants to have scanned (Outbox::Scan).
#ifndef KINDRED_LOOP_READ_PAGE_H_
#define KINDRED_LOOP_READ_PAGE_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "message/outbox.h"
#include "store/store.h"

namespace kindred {

// With I/O: for worker threads. An entry of the expiry column has the record of its key as its
// value, or nothing if there is none.
Page ReadPage(Store& store, const Outbox::Scan& scan);

inline constexpr uint32_t kEntriesOnLoopMax = 2000;  // of a page: about half a millisecond

// Store::Scan for a loop. Nothing: it would wait for the disk, or take long.
using TryScan = std::function<std::optional<Page>(const ScanRequest& request)>;
// ReadPage for a loop. Nothing: it is left to a worker.
std::optional<Page> TryReadPage(const TryScan& try_scan, const Outbox::Scan& scan);

}  // namespace kindred

#endif  // KINDRED_LOOP_READ_PAGE_H_
