// The cluster that an import writes to, through the standalone port of one node. Commands are
// pipelined, with a bounded number of them in flight. A command that fails with a transient error
// such as NOQUORUM, or whose connection breaks, is sent again for up to a minute.
//
// An error may be that of an earlier command, which it names. Nothing is in flight after an error,
// and the target can be used again. One thread.
#ifndef KINDRED_IMPORT_TARGET_H_
#define KINDRED_IMPORT_TARGET_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "tools/redis_client.h"

namespace kindred {

class ImportTarget {
 public:
  using Connect = std::function<absl::StatusOr<RedisClient>()>;
  using Words = absl::Span<const std::string_view>;

  // It connects on first use. `is_cancelled` ends the retries with a Cancelled error.
  explicit ImportTarget(Connect connect, std::function<bool()> is_cancelled = nullptr);
  ~ImportTarget();

  // The database of the following commands; 0 at first.
  absl::Status Select(uint64_t database);
  // Queues a command that may be run twice, and in any order with the others since Flush().
  absl::Status Send(Words words);
  // Waits until all commands have succeeded.
  absl::Status Flush();
  // Flushes, and runs a command that may be run twice. An error reply is a FailedPrecondition.
  absl::StatusOr<RedisClient::Reply> Ask(Words words);
};

}  // namespace kindred

#endif  // KINDRED_IMPORT_TARGET_H_
