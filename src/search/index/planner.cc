#include "index/planner.h"

#include <algorithm>
#include <utility>

namespace kindred::search {

namespace {

using enum Condition::Kind;

constexpr size_t kFirstBound = 32;
constexpr size_t kBoundGrowth = 8;
constexpr size_t kSetKeysMax = 2'000'000;

bool IsIntersection(const Condition& condition) {
  return condition.kind == kAnd || condition.kind == kPhrase;
}

bool IsUnionOfPostings(const Condition& condition) {
  if (condition.kind == kOr) return std::ranges::all_of(condition.children, IsUnionOfPostings);
  return condition.children.empty() && condition.kind != kAnd && condition.kind != kNear;
}

}  // namespace

bool Plan::Admits(std::string_view key) const {
  const auto has_key = [&](const KeySet& keys) { return keys.Contains(key); };
  return std::ranges::all_of(required, has_key) && std::ranges::none_of(excluded, has_key);
}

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
    const size_t more = unit == Unit::kPostings ? postings_.PostingsIn(entry) - 1 : 0;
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

void Planner::AddToSource(const Condition& condition, Source& source) {
  if (IsIntersection(condition) || condition.kind == kNear) source.is_exact = false;
  if (IsIntersection(condition)) return AddToSource(*Cheapest(condition).operand, source);
  if (condition.kind != kOr) return source.leaves.push_back(&condition);
  for (const Condition& child : condition.children) AddToSource(child, source);
}

std::optional<KeySet> Planner::Matches(const Condition& condition, size_t* steps_left) {
  if (*steps_left == 0 || !IsUnionOfPostings(condition)) return std::nullopt;
  Source source;
  AddToSource(condition, source);
  KeySet keys;
  const auto add = [&](std::string_view key, const Lifetime&) {
    keys.Insert(key);
    return true;
  };
  for (const Condition* leaf : source.leaves) {
    if (!postings_.Read(*leaf, add, steps_left)) return std::nullopt;
  }
  return keys;
}

Plan Planner::MakePlan(const Condition& filter) {
  Plan plan;
  if (!HasSource(filter)) return plan;
  const Choice driver = IsIntersection(filter) ? Cheapest(filter) : Choice{&filter};
  Source& source = plan.source.emplace();
  AddToSource(*driver.operand, source);
  plan.is_exact = source.is_exact && filter.kind != kPhrase;
  if (driver.operand == &filter) return plan;

  size_t steps_left =
      driver.cost <= kEntriesPerRow ? 0 : std::min(driver.cost * kEntriesPerRow, kSetKeysMax);
  for (const Condition& operand : filter.children) {
    if (&operand == driver.operand || operand.kind == kOptional) continue;
    const bool is_negated = operand.kind == kNot;
    if (std::optional<KeySet> keys =
            Matches(is_negated ? operand.children[0] : operand, &steps_left)) {
      (is_negated ? plan.excluded : plan.required).push_back(std::move(*keys));
    } else {
      plan.is_exact = false;
    }
  }
  return plan;
}

}  // namespace kindred::search
