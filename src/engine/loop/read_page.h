// Reads what a node wants to have scanned (Outbox::Scan), with I/O: for worker threads.
#ifndef KINDRED_LOOP_READ_PAGE_H_
#define KINDRED_LOOP_READ_PAGE_H_

#include "message/outbox.h"
#include "store/store.h"

namespace kindred {

// An entry of the expiry column has the record of its key as its value, or nothing if there is
// none.
Page ReadPage(Store& store, const Outbox::Scan& scan);

}  // namespace kindred

#endif  // KINDRED_LOOP_READ_PAGE_H_
