#ifndef KINDRED_FOLLOW_PIPELINE_H_
#define KINDRED_FOLLOW_PIPELINE_H_

// Pipelines of commands whose replies are needed, for the source or the target of an import or an
// export. One thread.
//
// Throughout this folder, an Unavailable error is one that may pass: a broken link, or a reply such
// as NOQUORUM or LOADING.

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "import/retrying_client.h"
#include "tools/redis_client.h"

namespace kindred {

using CommandWords = std::vector<std::string>;
using ReplyList = std::vector<RedisClient::Reply>;
using Connector = std::function<absl::StatusOr<RedisClient>()>;
using IsCancelled = std::function<bool()>;

// Unavailable or FailedPrecondition. The second form is OK for a reply that is no error.
absl::Status ErrorFrom(std::string_view server, std::string_view error);
absl::Status ErrorFrom(std::string_view server, const redisReply& reply);

// One round trip. Error replies are in the list.
absl::StatusOr<ReplyList> AskAll(RedisClient& client, std::span<const CommandWords> commands);

// Checks that `client` leads to the standalone port of a Kindred, and runs `commands` there.
// Returns the last reply. `role` is "source" or "target".
absl::StatusOr<RedisClient::Reply> SetUpKindredConnection(RedisClient& client,
                                                          std::string_view role,
                                                          std::vector<CommandWords> commands);

// False if it was cancelled.
bool SleepUnlessCancelled(std::chrono::milliseconds time, const IsCancelled& is_cancelled);

inline constexpr auto kPatient = RetryingClient::RetryPolicy::kPatient;

// The command once for each key, with that as its last word.
std::vector<CommandWords> ForEachKey(const CommandWords& command,
                                     std::span<const std::string> keys);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_PIPELINE_H_
