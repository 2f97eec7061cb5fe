#include "node/decisions.h"

#include <algorithm>
#include <array>
#include <charconv>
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

bool IsEarlier(std::string_view decision, std::string_view other) {
  const auto mine = SplitRecordKey(decision), its = SplitRecordKey(other);
  const auto a = mine.has_value() ? NumbersOf(mine->key) : std::nullopt;
  const auto b = its.has_value() ? NumbersOf(its->key) : std::nullopt;
  return a.has_value() && b.has_value() &&
         std::pair((*a)[1], (*a)[2]) < std::pair((*b)[1], (*b)[2]);
}

uint64_t ExpiryOfDecision(uint64_t until_ms, bool done) {
  constexpr uint64_t kDroppedMs = 3'600'000;  // far longer than clocks can differ
  return until_ms + (done ? kExpiryOfDone : kDroppedMs);
}

void Decisions::Learn(const std::string& decision, bool done) {
  std::lock_guard lock(mutex_);
  if (!known_.try_emplace(decision, done).second) return;
  order_.push_back(decision);
  if (order_.size() <= kKnownMax) return;
  known_.erase(order_.front());
  order_.pop_front();
}

std::optional<bool> Decisions::Find(const std::string& decision) const {
  std::lock_guard lock(mutex_);
  const auto found = known_.find(decision);
  if (found == known_.end()) return {};
  return found->second;
}

void Decisions::TellPartsFrom(uint32_t loop, uint64_t ms) {
  std::lock_guard lock(mutex_);
  own_parts_from_ms_[loop] = ms;
}

void Decisions::OnPartsFrom(Peer node, uint64_t ms) {
  std::lock_guard lock(mutex_);
  parts_from_ms_[node] = ms;
}

uint64_t Decisions::own_parts_from_ms() const {
  std::lock_guard lock(mutex_);
  return std::ranges::min(own_parts_from_ms_);
}

uint64_t Decisions::PartsFromMs(std::span<const Peer> members) const {
  uint64_t from_ms = own_parts_from_ms();
  std::lock_guard lock(mutex_);
  for (const Peer member : members) {
    if (member == kSelf) continue;
    const auto told = parts_from_ms_.find(member);
    from_ms = told == parts_from_ms_.end() ? 0 : std::min(from_ms, told->second);
  }
  return from_ms;
}

}  // namespace kindred
