#ifndef KINDRED_TOOLS_REDIS_CLIENT_H_
#define KINDRED_TOOLS_REDIS_CLIENT_H_

// One blocking conversation with a server, for the admin subcommands and for moving data. Commands
// are asked one by one, or pipelined with Send and Receive. A broken or silent connection is an
// Unavailable error, after which the client is of no use. One thread.

#include <hiredis/hiredis.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/tls_stream.h"

namespace kindred {

struct HostAndPort {
  std::string host;
  int port = 0;
};

// "127.0.0.1:7001", "[::1]:7001", ":7001" or "7001": without a host it is this machine.
absl::StatusOr<HostAndPort> ParseHostAndPort(std::string_view text);

struct Credentials {
  std::string user;      // empty: the default user
  std::string password;  // if both are empty, there is no login
};

// For `--user`: that user with the password in REDISCLI_AUTH. Nothing if the name is empty.
std::optional<Credentials> LoginOf(const std::string& user);

class RedisClient {
 public:
  using Reply = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;

  static constexpr int kNoTimeout = -1;

  // The timeout is for the connection, and for each wait for the socket. An error is one sentence.
  // Without `credentials` it logs in like redis-cli, with the password in the environment's
  // REDISCLI_AUTH if there is one. A refused login is a FailedPrecondition.
  static absl::StatusOr<RedisClient> Connect(const HostAndPort& address, int timeout_ms,
                                             const TlsOptions& tls = {},
                                             const std::optional<Credentials>& credentials = {});

  // Takes over a connected socket, and does not log in. Errors call the server `name`.
  static RedisClient Adopt(int fd, std::string name, int timeout_ms);

  // Appends one command to `out`, for Send. `args` holds strings or views.
  template <typename Args = std::initializer_list<std::string_view>>
  static void Format(const Args& args, std::string* out) {
    FormatLength('*', args.size(), out);
    for (const std::string_view arg : args) {
      FormatLength('$', arg.size(), out);
      out->append(arg).append("\r\n");
    }
  }

  // The reply, error replies too; an error if there is none.
  absl::StatusOr<Reply> Ask(const std::vector<std::string>& args);

  // The same for a command that answers with a string: an error reply is an error, too, a
  // FailedPrecondition.
  absl::StatusOr<std::string> AskText(const std::vector<std::string>& args);

  // Sends all of `bytes`. What arrives meanwhile is kept, so a pipeline cannot deadlock.
  absl::Status Send(std::string_view bytes);

  // The next reply, error replies too.
  absl::StatusOr<Reply> Receive();

  // What follows the last reply, unparsed: at least one byte.
  absl::StatusOr<std::string> ReadRaw();

  // Whether unread bytes are here, or arrive within `wait_ms`.
  absl::StatusOr<bool> WaitForInput(int wait_ms);

  // Breaks the connection, which ends a wait with an error. Any thread.
  void Interrupt() const;

  const std::string& name() const { return name_; }
  void set_timeout_ms(int timeout_ms) { timeout_ms_ = timeout_ms; }
  // Once it says so, each wait ends as if it had timed out.
  void set_is_cancelled(std::function<bool()> is_cancelled) {
    is_cancelled_ = std::move(is_cancelled);
  }

 private:
  using Context = std::unique_ptr<redisContext, decltype(&redisFree)>;
  RedisClient(Context context, std::string name, int timeout_ms)
      : context_(std::move(context)), name_(std::move(name)), timeout_ms_(timeout_ms) {}

  static void FormatLength(char type, size_t length, std::string* out);
  absl::Status LogIn(const std::optional<Credentials>& credentials);
  // These two do not wait, and return the number of bytes moved.
  absl::StatusOr<size_t> WriteSome(std::string_view bytes);
  absl::StatusOr<size_t> ReadSome();
  // False after the timeout.
  bool WaitForSocket(int16_t events, int timeout_ms) const;
  absl::StatusOr<bool> WaitForChunk(int wait_ms);
  absl::StatusOr<std::string> NextChunk();
  absl::Status NoAnswer(std::string_view why) const;
  absl::Status NotUnderstood(std::string_view why) const;

  Context context_;  // for its socket and its reply parser; Debian's hiredis knows no TLS
  std::optional<TlsStream> tls_;  // over context_'s socket
  std::string name_;
  int timeout_ms_;
  std::function<bool()> is_cancelled_;
  std::deque<std::string> chunks_;  // received, and not yet given to the parser
  bool has_replied_ = false;
};

// How a subcommand connects to the nodes: its --user and TLS flags.
struct ConnectionOptions {
  std::string user;  // empty: the default user
  TlsOptions tls;

  absl::StatusOr<RedisClient> Open(const HostAndPort& address, int timeout_ms) const {
    return RedisClient::Connect(address, timeout_ms, tls, LoginOf(user));
  }
  // To the HOST:PORT that the user has typed. A node that wants a password is an error with a hint.
  absl::StatusOr<RedisClient> Greet(std::string_view address, int timeout_ms) const;
};

// The value of "name:value" in a text of such lines; empty if there is none.
std::string FieldOf(std::string_view text, std::string_view name);
int64_t NumberOf(std::string_view text, std::string_view name);  // 0 if there is none

// These take replies of any shape. What is not there is empty, or nil.
inline std::string_view StringIn(const redisReply& reply) { return {reply.str, reply.len}; }
inline std::span<redisReply* const> ElementsIn(const redisReply& reply) {
  return {reply.element, reply.elements};
}
const redisReply& ElementAt(const redisReply& reply, size_t index);
// What follows `name` in a flat list of names and values.
const redisReply& FieldIn(const redisReply& reply, std::string_view name);

}  // namespace kindred

#endif  // KINDRED_TOOLS_REDIS_CLIENT_H_
