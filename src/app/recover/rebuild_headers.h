// After a gap in the log, a header may name another version than its body has, and either may be
// missing (store/header.h). This derives each header from its body again, and deletes halves.
//
// Reads all large values. One thread, while nobody else writes.
#ifndef KINDRED_RECOVER_REBUILD_HEADERS_H_
#define KINDRED_RECOVER_REBUILD_HEADERS_H_

#include "store/store.h"

namespace kindred {

// The changes that do so. There are no more of them than the logs had.
Batch RebuildHeaders(Store& store);

}  // namespace kindred

#endif  // KINDRED_RECOVER_REBUILD_HEADERS_H_
