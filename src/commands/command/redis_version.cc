#include "command/redis_version.h"

#include <algorithm>
#include <atomic>

#include "base/check.h"
#include "base/number.h"
#include "fmt/format.h"

namespace kindred {
namespace {

uint32_t NumberOfVersion(std::string_view text) {
  const std::optional<RedisVersion> version = RedisVersion::Parse(text);
  CHECK(version.has_value());
  return version->number;
}

std::atomic<uint32_t>& ReportedNumber() {
  static std::atomic<uint32_t> number{NumberOfVersion(kDefaultRedisVersion)};
  return number;
}

}  // namespace

std::optional<RedisVersion> RedisVersion::Parse(std::string_view text) {
  const auto dots = std::ranges::count(text, '.');
  if (dots != 1 && dots != 2) return std::nullopt;
  RedisVersion version;
  for (int i = 0; i <= dots; ++i) {
    const size_t dot = text.find('.');
    const std::optional<int64_t> part = ParseInt64(text.substr(0, dot));
    if (!part.has_value() || *part < 0 || *part > 255) return std::nullopt;
    version.number |= static_cast<uint32_t>(*part) << (16 - 8 * i);
    if (i < dots) text.remove_prefix(dot + 1);
  }
  return version;
}

std::string RedisVersion::ToString() const {
  return fmt::format("{}.{}.{}", number >> 16, (number >> 8) & 0xff, number & 0xff);
}

RedisVersion ReportedRedisVersion() { return {ReportedNumber().load()}; }

void SetReportedRedisVersion(std::string_view text) { ReportedNumber() = NumberOfVersion(text); }

}  // namespace kindred
