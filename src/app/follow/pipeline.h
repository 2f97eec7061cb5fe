#ifndef KINDRED_FOLLOW_PIPELINE_H_
#define KINDRED_FOLLOW_PIPELINE_H_

// Pipelines of commands whose replies are needed, for the source or the target of an import. One
// thread.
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
#include "tools/redis_client.h"

namespace kindred {

using CommandWords = std::vector<std::string>;
using ReplyList = std::vector<RedisClient::Reply>;
using Connector = std::function<absl::StatusOr<RedisClient>()>;
using IsCancelled = std::function<bool()>;

// These take replies of any shape. What is not there is empty, or nil.
std::string_view StringIn(const redisReply& reply);
std::span<redisReply* const> ElementsIn(const redisReply& reply);
const redisReply& ElementAt(const redisReply& reply, size_t index);
const redisReply& FieldIn(const redisReply& reply, std::string_view name);

// Unavailable or FailedPrecondition. The second form is OK for a reply that is no error.
absl::Status ErrorFrom(std::string_view server, std::string_view error);
absl::Status ErrorFrom(std::string_view server, const redisReply& reply);

// One round trip. Error replies are in the list.
absl::StatusOr<ReplyList> AskAll(RedisClient& client, std::span<const CommandWords> commands);

// False if it was cancelled.
bool SleepUnlessCancelled(std::chrono::milliseconds time, const IsCancelled& is_cancelled);

// Repeats `attempt` while it is Unavailable, for up to a minute.
absl::Status RetryWhileUnavailable(const IsCancelled& is_cancelled,
                                   const std::function<absl::Status()>& attempt);

// For commands that may run twice. It connects on first use, and retries.
class RetryingClient {
 public:
  using OnKeys = std::function<absl::Status(std::vector<std::string>& keys)>;

  RetryingClient(Connector connect, IsCancelled is_cancelled)
      : connect_(std::move(connect)), is_cancelled_(std::move(is_cancelled)) {}

  // An error reply fails all, unless it begins with `tolerated`.
  absl::StatusOr<ReplyList> Run(int64_t db, std::span<const CommandWords> commands,
                                std::optional<std::string_view> tolerated = {});
  absl::StatusOr<RedisClient::Reply> Ask(int64_t db, const CommandWords& command,
                                         std::optional<std::string_view> tolerated = {});

  // All keys of a database, a page at a time. `on_keys` may use this client.
  absl::Status Scan(int64_t db, const OnKeys& on_keys);

 private:
  absl::Status Select(int64_t db);

  Connector connect_;
  IsCancelled is_cancelled_;
  std::optional<RedisClient> client_;
  int64_t db_ = 0;  // of client_
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_PIPELINE_H_
