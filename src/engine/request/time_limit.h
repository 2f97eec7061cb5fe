// How long one step of a request may take: a request timeout, and more for much work. Whether it
// gets another step after a timeout is up to routing/request_timeouts.h. Pure functions.
#ifndef KINDRED_REQUEST_TIME_LIMIT_H_
#define KINDRED_REQUEST_TIME_LIMIT_H_

#include <cstddef>
#include <cstdint>

#include "request/turn.h"

namespace kindred {

struct RequestCost {
  size_t written_keys = 0;      // by one guarded write
  size_t loaded_keys = 0;       // from this node's disk
  size_t transaction_keys = 0;  // of a large transaction, which sends its parts a few at a time
  uint64_t value_bytes = 0;     // of large values that a transaction reads or writes
  bool holds_keys = false;      // while the transaction queues for its other keys
  uint32_t tries = 0;           // that the transaction has lost
  uint64_t late_ms = 0;         // since its first deadline
};

// What the step gets beyond one request timeout.
uint64_t ExtraTimeMs(const RequestCost& cost, const Turn& turn);

// A step begins now. The deadline never moves back.
void ExtendDeadline(uint64_t* deadline_ms, const Turn& turn, const RequestCost& cost = {});

}  // namespace kindred

#endif  // KINDRED_REQUEST_TIME_LIMIT_H_
