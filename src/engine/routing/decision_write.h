// Names and writes a commit record (state/decisions.h), for a transaction or a barrier.
//
// On one loop.
#ifndef KINDRED_ROUTING_DECISION_WRITE_H_
#define KINDRED_ROUTING_DECISION_WRITE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "request/job.h"
#include "request/rules.h"

namespace kindred {

class DotClock;
class Router;

// A new record key, in a vnode that is quick to write. "Done" can be written until `until_ms`.
std::string NewDecisionKey(DotClock& clock, uint64_t until_ms, const Turn& turn);

enum class DecisionResult : uint8_t {
  kCommitted,
  kAborted,  // by a node that was in doubt
  kExpired,  // aborted, as it has taken too long
  kRefused,  // nothing was written
  kUnknown,  // the nodes in doubt recover the outcome
};

struct DecisionWrite {
  using Then = std::function<void(DecisionResult, const Turn&)>;

  // Writes `done` unless the record exists.
  void Begin(std::string_view done, const Turn& turn);

  Router& router;
  const Rules& rules;
  std::string key;
  const Job& terms;  // `then` keeps it alive
  Then then;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_DECISION_WRITE_H_
