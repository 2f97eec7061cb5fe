#ifndef KINDRED_FOLLOW_REDIS_URL_H_
#define KINDRED_FOLLOW_REDIS_URL_H_

// The address of a Redis:
//
//   ("redis" | "rediss") "://" [[USER ":"] PASSWORD "@"] HOST [":" PORT] ["/" ["0"]]
//
// The user and the password are percent-encoded. Any thread.

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "tools/redis_client.h"

namespace kindred {

struct RedisUrl {
  HostAndPort address;
  Credentials credentials;
  bool tls = false;
};

bool IsRedisUrl(std::string_view text);

// An error lacks its subject, and never repeats the text, which may hold a password.
absl::StatusOr<RedisUrl> ParseRedisUrl(std::string_view text);

// The same for the "source" or "target" of a command. A missing password is taken from the
// environment, and `tls` is turned on or off.
absl::StatusOr<RedisUrl> ResolveRedisUrl(std::string_view text, const std::string& role,
                                         const char* password_variable, TlsOptions* tls);

// The advice in a client's error names the TLS options of a node. This names those of the URL.
absl::Status WithUrlOptions(const absl::Status& error, const std::string& role);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_REDIS_URL_H_
