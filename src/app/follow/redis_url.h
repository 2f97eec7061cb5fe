#ifndef KINDRED_FOLLOW_REDIS_URL_H_
#define KINDRED_FOLLOW_REDIS_URL_H_

// The address of a Redis:
//
//   ("redis" | "rediss") "://" [[USER ":"] PASSWORD "@"] HOST [":" PORT] ["/" ["0"]]
//
// The user and the password are percent-encoded. Pure functions.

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

// An error never repeats the text, which may hold a password.
absl::StatusOr<RedisUrl> ParseRedisUrl(std::string_view text);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_REDIS_URL_H_
