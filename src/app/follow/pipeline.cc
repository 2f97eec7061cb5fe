#include "follow/pipeline.h"

#include <thread>
#include <utility>

#include "base/quoted.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr std::chrono::milliseconds kCancelCheckEvery(20);
constexpr size_t kErrorBytesShown = 300;

}  // namespace

absl::Status ErrorFrom(std::string_view server, std::string_view error) {
  constexpr std::string_view kAborted = "EXECABORT Transaction discarded because of: ";
  if (error.starts_with(kAborted)) error.remove_prefix(kAborted.size());
  const bool passes = IsTransientError(error, kPatient);
  const std::string text =
      fmt::format("{} answers {}", server, Quoted(error.substr(0, kErrorBytesShown)));
  return passes ? absl::UnavailableError(text) : absl::FailedPreconditionError(text);
}

absl::Status ErrorFrom(std::string_view server, const redisReply& reply) {
  return reply.type == REDIS_REPLY_ERROR ? ErrorFrom(server, StringIn(reply)) : absl::OkStatus();
}

absl::StatusOr<ReplyList> AskAll(RedisClient& client, std::span<const CommandWords> commands) {
  std::string bytes;
  for (const CommandWords& command : commands) RedisClient::Format(command, &bytes);
  if (absl::Status sent = client.Send(bytes); !sent.ok()) return sent;
  ReplyList replies;
  while (replies.size() < commands.size()) {
    auto reply = client.Receive();
    if (!reply.ok()) return reply.status();
    replies.push_back(*std::move(reply));
  }
  return replies;
}

absl::StatusOr<RedisClient::Reply> SetUpKindredConnection(RedisClient& client,
                                                          std::string_view role,
                                                          std::vector<CommandWords> commands) {
  // The cluster port has only one database.
  commands.insert(commands.begin(), {CommandWords{"SELECT", "1"}, CommandWords{"SELECT", "0"}});
  auto replies = AskAll(client, commands);
  if (!replies.ok()) return replies.status();
  for (const auto& reply : *replies) {
    absl::Status error = ErrorFrom(client.name(), *reply);
    if (error.ok()) continue;
    if (absl::IsUnavailable(error) || StringIn(*reply).starts_with("NOPERM")) return error;
    return absl::FailedPreconditionError(
        fmt::format("{}; the {} must be the standalone port of a Kindred, with any password in "
                    "REDISCLI_AUTH",
                    std::string(error.message()), role));
  }
  return std::move(replies->back());
}

bool SleepUnlessCancelled(std::chrono::milliseconds time, const IsCancelled& is_cancelled) {
  const auto end = std::chrono::steady_clock::now() + time;
  while (!is_cancelled() && std::chrono::steady_clock::now() < end)
    std::this_thread::sleep_for(kCancelCheckEvery);
  return !is_cancelled();
}

std::vector<CommandWords> ForEachKey(const CommandWords& command,
                                     std::span<const std::string> keys) {
  std::vector<CommandWords> commands(keys.size(), command);
  for (size_t i = 0; i < keys.size(); ++i) commands[i].push_back(keys[i]);
  return commands;
}

}  // namespace kindred
