#ifndef KINDRED_REST_PRECONDITIONS_H_
#define KINDRED_REST_PRECONDITIONS_H_

// Judges If-Match and If-None-Match. The key is watched, so what holds here still holds when the
// transaction commits. A pure function.

#include <optional>

#include "http/http_problem.h"
#include "rest/key_operation.h"
#include "session/transaction.h"

namespace kindred {

// 412, or nothing. `state` was read after `transaction` began to watch the key.
std::optional<HttpProblem> CheckPrecondition(const KeyOperation& write, const KeyState& state,
                                             const Transaction& transaction);

}  // namespace kindred

#endif  // KINDRED_REST_PRECONDITIONS_H_
