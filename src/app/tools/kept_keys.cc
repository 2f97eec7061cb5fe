#include "tools/kept_keys.h"

#include <algorithm>
#include <map>
#include <sstream>

#include "base/number.h"
#include "fmt/format.h"

namespace kindred {
namespace {

// "90 s", "12 min", "30 h", "3 days".
std::string TimeText(int64_t s) {
  constexpr int64_t kMinute = 60, kHour = 60 * kMinute, kDay = 24 * kHour;
  if (s < 2 * kMinute) return fmt::format("{} s", s);
  if (s < 2 * kHour) return fmt::format("{} min", s / kMinute);
  if (s < 2 * kDay) return fmt::format("{} h", s / kHour);
  return fmt::format("{} days", s / kDay);
}

// What is the matter with the node, and until when.
std::string Reason(std::string_view state) {
  if (state == "suspect" || state == "dead")
    return "is down; they are collected when it is back, or replaced or given up";
  if (state == "clock off") return "has a wrong clock; they are collected when that is corrected";
  if (state == "waits")
    return "is waiting for its clock; they are collected when it rejoins the quorums";
  if (state == "filling") return "is restoring its data; they are collected when it has finished";
  if (state == "no writes")
    return "has a disk that refuses writes; they are collected when the disk recovers";
  return "lacks some of them; they are collected after the next repair";
}

// What follows `name` and "=" in a field of several.
std::string SubfieldOf(const std::string& field, std::string_view name) {
  std::istringstream pairs(field);
  for (std::string pair; std::getline(pairs, pair, ',');) {
    if (pair.starts_with(name) && pair.substr(name.size(), 1) == "=") {
      return pair.substr(name.size() + 1);
    }
  }
  return {};
}

}  // namespace

std::string KeptHintsText(const std::vector<std::string>& told) {
  struct Kept {
    int64_t hints = 0, age_s = 0;
  };
  std::map<std::string, Kept> by_node;
  for (const std::string& field : told) {
    const std::string address = SubfieldOf(field, "addr");
    Kept& kept = by_node[address.empty() ? SubfieldOf(field, "id") : address];
    kept.hints += ParseInt64(SubfieldOf(field, "hints")).value_or(0);
    kept.age_s = std::max(kept.age_s, ParseInt64(SubfieldOf(field, "age_sec")).value_or(0));
  }
  std::string text;
  for (const auto& [node, kept] : by_node) {
    text += fmt::format("Node {} has {} hinted writes waiting on other nodes, the oldest for {}.\n",
                        node, kept.hints, TimeText(kept.age_s));
  }
  return text;
}

std::string KeptKeysText(int64_t age_s, const std::string& held_by, std::string_view state) {
  const size_t comma = held_by.find(",addr=");
  if (!held_by.starts_with("id=") || comma == std::string::npos) return {};
  return fmt::format("Tombstones have been kept for {}: node {} {}.", TimeText(age_s),
                     held_by.substr(comma + 6), Reason(state));
}

}  // namespace kindred
