#include "index/planner.h"

#include <algorithm>
#include <string_view>

#include "index/block.h"

namespace kindred::search {

namespace {

using enum Condition::Kind;

constexpr size_t kFirstBound = 32;
constexpr size_t kBoundGrowth = 8;

bool IsIntersection(const Condition& condition) {
  return condition.kind == kAnd || condition.kind == kPhrase;
}

size_t PostingsIn(const PostingEntry& entry) {
  size_t count = 0;
  ForEachInBlock(entry.value, [&](size_t, std::string_view) { ++count; });
  return count;
}

}  // namespace

bool Planner::HasSource(const Condition& condition) {
  if (IsIntersection(condition)) return std::ranges::any_of(condition.children, HasSource);
  if (condition.kind == kOr) return std::ranges::all_of(condition.children, HasSource);
  return condition.children.empty();
}

std::optional<size_t> Planner::Cost(const Condition& condition, size_t bound, Unit unit) {
  if (IsIntersection(condition)) {
    for (const Condition& child : condition.children) {
      if (const std::optional<size_t> cost = Cost(child, bound, unit)) return cost;
    }
    return std::nullopt;
  }
  if (condition.kind == kNot || condition.kind == kOptional) return std::nullopt;
  if (condition.kind == kNear)
    return bound > kSelectiveMax ? std::optional(kSelectiveMax + 1) : std::nullopt;

  size_t left = bound;
  for (const Condition& child : condition.children) {
    const std::optional<size_t> cost = Cost(child, left, unit);
    if (!cost) return std::nullopt;
    left -= *cost;
  }
  const auto pass = [&](const PostingEntry& entry) {
    const size_t more = unit == Unit::kPostings ? PostingsIn(entry) - 1 : 0;
    if (more > left) return false;
    left -= more;
    return true;
  };
  if (condition.kind != kOr && !postings_.ReadEntries(condition, pass, left)) return std::nullopt;
  return bound - left;
}

Planner::Choice Planner::Cheapest(const Condition& all) {
  Choice best;
  for (size_t bound = kFirstBound; best.operand == nullptr; bound *= kBoundGrowth) {
    for (const Condition& child : all.children) {
      const std::optional<size_t> cost =
          Cost(child, best.operand == nullptr ? bound : best.cost - 1);
      if (!cost) continue;
      best = {&child, *cost};
      if (best.cost <= kEntriesPerRow) return best;
    }
  }
  return best;
}

}  // namespace kindred::search
