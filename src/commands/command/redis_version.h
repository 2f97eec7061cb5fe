#ifndef KINDRED_COMMAND_REDIS_VERSION_H_
#define KINDRED_COMMAND_REDIS_VERSION_H_

// The version of Redis that INFO, HELLO, LOLWUT and scripts report. Clients choose their commands
// by it; no command depends on it. Like the Lua interpreters, it belongs to the process.
//
// Any thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kindred {

inline constexpr std::string_view kDefaultRedisVersion = "7.4.0";

struct RedisVersion {
  // MAJOR.MINOR or MAJOR.MINOR.PATCH, each from 0 to 255.
  static std::optional<RedisVersion> Parse(std::string_view text);
  // Always with three parts, which some clients need.
  std::string ToString() const;

  uint32_t number = 0;  // One byte for each part, as in Lua's REDIS_VERSION_NUM.
};

RedisVersion ReportedRedisVersion();
// Called before the first script is loaded. REQUIRES: RedisVersion::Parse(text)
void SetReportedRedisVersion(std::string_view text);

}  // namespace kindred

#endif  // KINDRED_COMMAND_REDIS_VERSION_H_
