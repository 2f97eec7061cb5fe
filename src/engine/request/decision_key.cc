#include "request/decision_key.h"

#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "fmt/format.h"
#include "store/keys.h"

namespace kindred {
namespace {

// Those of a name: until when, since when and whose, and how much later it was named.
std::optional<std::array<uint64_t, 4>> NumbersOf(std::string_view name) {
  std::array<uint64_t, 4> numbers{};
  const char *at = name.data(), *const end = name.data() + name.size();
  for (uint64_t& number : numbers) {
    const bool is_first = &number == &numbers.front();
    if (!is_first && (at == end || *at++ != '.')) return {};
    const auto [stop, error] = std::from_chars(at, end, number, 16);
    if (error != std::errc()) return {};
    at = stop;
  }
  return at == end ? std::optional(numbers) : std::nullopt;
}

}  // namespace

std::string NameOfDecision(uint64_t until_ms, Dot since, uint64_t time) {
  return fmt::format("{:x}.{:x}.{:x}.{:x}", until_ms, since.time, since.actor, time - since.time);
}

uint64_t DecideUntilMs(std::string_view name) {
  const auto numbers = NumbersOf(name);
  return numbers.has_value() && numbers->front() < kExpiryOfDone ? numbers->front() : 0;
}

bool HasExtraTime(std::string_view decision, const Settings& settings, uint64_t time_ms) {
  const auto key = SplitRecordKey(decision);
  return key.has_value() &&
         DecideUntilMs(key->key) > time_ms + settings.decide_ms + settings.doubt_ms;
}

bool IsOfQueueing(std::string_view decision) {
  const auto key = SplitRecordKey(decision);
  const auto numbers = key.has_value() ? NumbersOf(key->key) : std::nullopt;
  return numbers.has_value() && (*numbers)[1] == kSinceOfQueueing;
}

uint64_t TimeOfDecision(std::string_view decision) {
  const auto key = SplitRecordKey(decision);
  const auto numbers = key.has_value() ? NumbersOf(key->key) : std::nullopt;
  return numbers.has_value() ? (*numbers)[1] + (*numbers)[3] : 0;
}

std::string DoneWithWatermark(uint64_t watermark) { return fmt::format("done@{:x}", watermark); }

uint64_t WatermarkOfDecision(std::string_view value) {
  constexpr std::string_view kHead = "done@";
  uint64_t watermark = 0;
  if (value.starts_with(kHead))
    std::from_chars(value.data() + kHead.size(), value.data() + value.size(), watermark, 16);
  return watermark;
}

std::string DoneExcusing(uint64_t epoch, std::span<const uint64_t> members) {
  std::string value = members.empty() ? "done" : fmt::format("done {:x}: ", epoch);
  for (const uint64_t member : members) value += fmt::format("{:x} ", member);
  return value;
}

bool Excuses(std::string_view value, uint64_t epoch, uint64_t member) {
  return value.starts_with(fmt::format("done {:x}:", epoch)) &&
         value.find(fmt::format(" {:x} ", member)) != std::string_view::npos;
}

uint64_t ExpiryOfDecision(uint64_t until_ms, bool done) {
  constexpr uint64_t kDroppedMs = 3'600'000;  // far longer than clocks can differ
  return until_ms + (done ? kExpiryOfDone : kDroppedMs);
}

}  // namespace kindred
