#ifndef KINDRED_REST_OPERATION_RUN_H_
#define KINDRED_REST_OPERATION_RUN_H_

// Runs gets, puts and deletes as commands of the request's session.
//
// They go in rounds. A round is an atomic batch, or one conditional write, or else as many
// operations as have different keys. It has three steps, each of them one pipeline:
//
//   inspect     WATCH the keys with conditions; SIBLINGS of the keys to write, for their types
//   apply       SIBLINGS, SET and DEL; within MULTI and EXEC if atomic or conditional
//   read back   SIBLINGS of the written keys, for their new contexts
//
// A context that was read back may cover a value of another writer, which the client's next write
// would replace unseen. So it is returned only if the key holds nothing but what was written.
//
// The exchange's loop.

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

#include "http/http_route.h"
#include "rest/key_operation.h"

namespace kindred {

// A transaction is tried so often while other writers come between its check and its commit; then
// 503.
inline constexpr int kTransactionAttemptsMax = 16;
// Of the values that the gets of a batch return; further gets fail with 413.
inline constexpr size_t kBatchValueBytesMax = size_t{64} << 20;

struct BatchOutcome {
  std::vector<KeyResult> results;  // One for each operation.
  // An atomic batch has failed as a whole. Only the result at this index counts.
  std::optional<size_t> failed;
};

using BatchDone =
    std::function<void(HttpExchange& exchange, const KeyBatch& batch, BatchOutcome outcome)>;

void RunBatch(HttpExchange& exchange, KeyBatch batch, BatchDone done);

}  // namespace kindred

#endif  // KINDRED_REST_OPERATION_RUN_H_
