#include "tools/redis_client.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "absl/strings/match.h"
#include "base/check.h"
#include "base/number.h"
#include "base/saved_text.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr const char* kPasswordVariable = "REDISCLI_AUTH";
// The parser moves its whole buffer for each kilobyte that it consumes, so chunks are small.
constexpr size_t kReplyChunkBytes = 16384;
constexpr int kCancelCheckMs = 20;

// What to do about an error of a server that has a password.
std::string_view HintFor(std::string_view error) {
  if (error.starts_with("NOAUTH")) return " Set REDISCLI_AUTH to the default user's password.";
  if (error.starts_with("WRONGPASS")) return " REDISCLI_AUTH is not the default user's password.";
  return "";
}

void SetNonBlocking(int fd) { fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK); }

}  // namespace

absl::StatusOr<HostAndPort> ParseHostAndPort(std::string_view text) {
  if (text.find('@') != std::string_view::npos) {
    return absl::InvalidArgumentError(
        "a node's address is HOST:PORT; log in with --user and REDISCLI_AUTH");
  }
  const size_t colon = text.rfind(':');
  std::string_view host = colon == std::string_view::npos ? "" : text.substr(0, colon);
  const std::string_view digits = colon == std::string_view::npos ? text : text.substr(colon + 1);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  const auto port = ParseInt64(digits);
  if (!port || *port < 1 || *port > 65535) {
    return absl::InvalidArgumentError(fmt::format("{} is not a valid HOST:PORT", text));
  }
  return HostAndPort{host.empty() ? "127.0.0.1" : std::string(host), static_cast<int>(*port)};
}

absl::StatusOr<RedisClient> RedisClient::Connect(const HostAndPort& address, int timeout_ms,
                                                 const TlsOptions& tls,
                                                 const std::optional<Credentials>& credentials) {
  const std::string name = fmt::format("{}:{}", address.host, address.port);
  const timeval timeout{timeout_ms / 1000, timeout_ms % 1000 * 1000};
  Context context(redisConnectWithTimeout(address.host.c_str(), address.port, timeout), &redisFree);
  if (context == nullptr || context->err != 0) {
    return absl::UnavailableError(fmt::format("{} cannot be reached: {}", name,
                                              context == nullptr ? "no memory" : context->errstr));
  }
  redisSetTimeout(context.get(), timeout);
  RedisClient client(std::move(context), name, timeout_ms);
  if (tls.tls) {
    auto stream = TlsStream::Connect(client.context_->fd, address.host, tls);
    if (!stream.ok()) {
      return absl::UnavailableError(fmt::format("{} cannot be reached by TLS: {}", name,
                                                std::string(stream.status().message())));
    }
    client.tls_ = *std::move(stream);
  }
  SetNonBlocking(client.context_->fd);
  if (absl::Status login = client.LogIn(credentials); !login.ok()) return login;
  return client;
}

RedisClient RedisClient::Adopt(int fd, std::string name, int timeout_ms) {
  SetNonBlocking(fd);
  Context context(redisConnectFd(fd), &redisFree);
  CHECK(context != nullptr);
  return {std::move(context), std::move(name), timeout_ms};
}

void RedisClient::Interrupt() const { shutdown(context_->fd, SHUT_RDWR); }

std::optional<Credentials> LoginOf(const std::string& user) {
  if (user.empty()) return std::nullopt;
  const char* password = std::getenv(kPasswordVariable);
  return Credentials{user, password != nullptr ? password : ""};
}

absl::Status RedisClient::LogIn(const std::optional<Credentials>& credentials) {
  const char* variable = std::getenv(kPasswordVariable);
  if (!credentials && variable == nullptr) return absl::OkStatus();
  const Credentials login = credentials ? *credentials : Credentials{"default", variable};
  if (login.user.empty() && login.password.empty()) return absl::OkStatus();
  const auto ask = [&](const std::string& password) {
    // Before version 6, Redis knows only the first form.
    return login.user.empty() ? Ask({"AUTH", password}) : Ask({"AUTH", login.user, password});
  };
  auto reply = ask(login.password);
  if (!reply.ok() || (*reply)->type != REDIS_REPLY_ERROR) return reply.status();
  std::string error(StringIn(**reply));
  // A password may have been saved with a line end or a byte order mark that the server's lacks.
  const std::vector<std::string_view> forms = PasswordForms(login.password);
  for (size_t i = 1; i < forms.size(); ++i) {
    reply = ask(std::string(forms[i]));
    if (reply.ok() && (*reply)->type != REDIS_REPLY_ERROR) return absl::OkStatus();
  }
  // The error for an unknown command repeats its arguments.
  error = error.substr(0, error.find(", with args"));
  if (credentials)
    return absl::FailedPreconditionError(fmt::format("{} refuses the login: {}", name_, error));
  const std::string sentence = fmt::format("{} answers: {}{}", name_, error, HintFor(error));
  // A node that is looking for its cluster answers so, and hangs up.
  return error.starts_with("LOADING") ? absl::UnavailableError(sentence)
                                      : absl::FailedPreconditionError(sentence);
}

void RedisClient::FormatLength(char type, size_t length, std::string* out) {
  const fmt::format_int digits(length);
  out->push_back(type);
  out->append(digits.data(), digits.size()).append("\r\n");
}

absl::Status RedisClient::NoAnswer(std::string_view why) const {
  return absl::UnavailableError(fmt::format("{} does not answer: {}", name_, why));
}

// A peer port and a TLS port both hang up on a plain client.
absl::Status RedisClient::NotUnderstood(std::string_view why) const {
  if (tls_ || has_replied_) return NoAnswer(why);
  return NoAnswer(fmt::format(
      "{}; name a client port, not the peer port; if it is a TLS port, use --tls", why));
}

absl::StatusOr<size_t> RedisClient::WriteSome(std::string_view bytes) {
  if (tls_) {
    auto sent = tls_->Write(bytes);
    if (!sent.ok()) return NoAnswer(std::string(sent.status().message()));
    return sent;
  }
  const ssize_t sent = send(context_->fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (sent < 0 && errno != EAGAIN) return NoAnswer(std::strerror(errno));
  return sent < 0 ? 0 : static_cast<size_t>(sent);
}

absl::StatusOr<size_t> RedisClient::ReadSome() {
  std::array<char, kReplyChunkBytes> room;
  size_t size = 0;
  if (tls_) {
    const auto got = tls_->Read(room);
    if (!got.ok()) return NoAnswer(std::string(got.status().message()));
    size = *got;
  } else {
    const ssize_t got = recv(context_->fd, room.data(), room.size(), 0);
    if (got == 0) return NotUnderstood("Server closed the connection");
    if (got < 0 && errno == ECONNRESET) return NotUnderstood(std::strerror(errno));
    if (got < 0 && errno != EAGAIN) return NoAnswer(std::strerror(errno));
    size = got < 0 ? 0 : static_cast<size_t>(got);
  }
  if (size > 0) chunks_.emplace_back(room.data(), size);
  return size;
}

bool RedisClient::WaitForSocket(int16_t events, int timeout_ms) const {
  pollfd watched{.fd = context_->fd, .events = events, .revents = 0};
  while (is_cancelled_ && (timeout_ms == kNoTimeout || timeout_ms > kCancelCheckMs)) {
    if (poll(&watched, 1, kCancelCheckMs) != 0) return true;
    if (is_cancelled_()) return false;
    if (timeout_ms != kNoTimeout) timeout_ms -= kCancelCheckMs;
  }
  return poll(&watched, 1, timeout_ms) != 0;
}

absl::Status RedisClient::Send(std::string_view bytes) {
  while (!bytes.empty()) {
    const auto sent = WriteSome(bytes);
    if (!sent.ok()) return sent.status();
    bytes.remove_prefix(*sent);
    if (*sent > 0) continue;
    const auto got = ReadSome();
    if (!got.ok()) return got.status();
    if (*got == 0 && !WaitForSocket(POLLIN | POLLOUT, timeout_ms_)) {
      return NoAnswer("timed out");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> RedisClient::WaitForChunk(int wait_ms) {
  while (chunks_.empty()) {
    const auto got = ReadSome();
    if (!got.ok()) return got.status();
    if (*got == 0 && !WaitForSocket(POLLIN, wait_ms)) return false;
  }
  return true;
}

absl::StatusOr<std::string> RedisClient::NextChunk() {
  const auto arrived = WaitForChunk(timeout_ms_);
  if (!arrived.ok()) return arrived.status();
  if (!*arrived) return NoAnswer("timed out");
  std::string chunk = std::move(chunks_.front());
  chunks_.pop_front();
  return chunk;
}

absl::StatusOr<bool> RedisClient::WaitForInput(int wait_ms) {
  if (context_->reader->pos < context_->reader->len) return true;
  return WaitForChunk(wait_ms);
}

absl::StatusOr<std::string> RedisClient::ReadRaw() {
  redisReader& reader = *context_->reader;
  if (reader.pos == reader.len) return NextChunk();
  const size_t start = std::exchange(reader.pos, reader.len);
  return std::string(reader.buf + start, reader.len - start);
}

absl::StatusOr<RedisClient::Reply> RedisClient::Receive() {
  redisReader& reader = *context_->reader;
  void* reply = nullptr;
  while (redisReaderGetReply(&reader, &reply) == REDIS_OK) {
    if (reply != nullptr) {
      has_replied_ = true;
      return Reply(static_cast<redisReply*>(reply), &freeReplyObject);
    }
    const auto chunk = NextChunk();
    if (!chunk.ok()) return chunk.status();
    redisReaderFeed(&reader, chunk->data(), chunk->size());
  }
  // hiredis quotes the first byte of a reply that it cannot parse.
  if (!has_replied_ && absl::StrContains(reader.errstr, "got \"H\""))
    return NoAnswer("that is an HTTP port; name a client port");
  return NotUnderstood(reader.errstr);
}

absl::StatusOr<RedisClient::Reply> RedisClient::Ask(const std::vector<std::string>& args) {
  std::string command;
  Format(args, &command);
  if (absl::Status sent = Send(command); !sent.ok()) return sent;
  return Receive();
}

absl::StatusOr<std::string> RedisClient::AskText(const std::vector<std::string>& args) {
  auto reply = Ask(args);
  if (!reply.ok()) return reply.status();
  std::string text(StringIn(**reply));
  if ((*reply)->type != REDIS_REPLY_ERROR) return text;
  return absl::FailedPreconditionError(fmt::format("{} answers: {}{}", name_, text, HintFor(text)));
}

absl::StatusOr<RedisClient> ConnectionOptions::Greet(std::string_view address,
                                                     int timeout_ms) const {
  const auto where = ParseHostAndPort(address);
  auto client = where.ok() ? Open(*where, timeout_ms) : where.status();
  const auto greeting = client.ok() ? client->AskText({"PING"}) : client.status();
  if (!greeting.ok()) return greeting.status();
  return client;
}

std::string FieldOf(std::string_view text, std::string_view name) {
  while (!text.empty()) {
    const size_t end = text.find('\n');
    std::string_view line = text.substr(0, end);
    text = end == std::string_view::npos ? std::string_view() : text.substr(end + 1);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.size() > name.size() && line.starts_with(name) && line[name.size()] == ':') {
      return std::string(line.substr(name.size() + 1));
    }
  }
  return {};
}

int64_t NumberOf(std::string_view text, std::string_view name) {
  return ParseInt64(FieldOf(text, name)).value_or(0);
}

const redisReply& ElementAt(const redisReply& reply, size_t index) {
  static const redisReply nil = [] {
    redisReply empty{};
    empty.type = REDIS_REPLY_NIL;
    return empty;
  }();
  return index < reply.elements ? *reply.element[index] : nil;
}

const redisReply& FieldIn(const redisReply& reply, std::string_view name) {
  size_t i = 0;
  while (i < reply.elements && StringIn(*reply.element[i]) != name) i += 2;
  return ElementAt(reply, i + 1);
}

}  // namespace kindred
