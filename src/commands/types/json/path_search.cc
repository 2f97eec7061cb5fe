#include "json/path_search.h"

#include <algorithm>
#include <compare>
#include <map>
#include <string>
#include <vector>

#include "json/regex_matcher.h"

namespace kindred {
namespace {

// Only scalars of one sort have an order.
std::partial_ordering CompareScalars(const JsonValue& a, const JsonValue& b, JsonWork& work) {
  if (a.type() == JsonType::kInteger && b.type() == a.type()) return a.integer() <=> b.integer();
  if (a.type() == JsonType::kUnsigned && b.type() == a.type())
    return a.unsigned_integer() <=> b.unsigned_integer();
  if (a.is_number() && b.is_number()) return a.number() <=> b.number();
  if (a.is_string() && b.is_string()) {
    work.Visit(std::min(a.bytes().size(), b.bytes().size()) / kComparedBytesPerVisit);
    return a.string() <=> b.string();
  }
  const bool are_nulls = a.type() == JsonType::kNull && b.type() == a.type();
  if (are_nulls || (a.is_bool() && b.is_bool())) return a.type() <=> b.type();
  return std::partial_ordering::unordered;
}

// A negative index counts from the end. One beyond either end is that end.
size_t ClampedIndex(int64_t index, size_t size) {
  const auto count = static_cast<int64_t>(size);
  return static_cast<size_t>(index < 0 ? std::max<int64_t>(index + count, 0)
                                       : std::min(index, count));
}

// A literal, or a path like @.a.b.
bool IsSimpleOperand(const PathOperand& operand) {
  return operand.what != PathOperand::What::kFromRoot &&
         std::ranges::all_of(operand.steps,
                             [](const PathStep& step) { return step.names.size() == 1; });
}

class PathSearch {
 public:
  using Steps = std::span<const PathStep>;

  PathSearch(const JsonValue& root, JsonLookup& lookup)
      : root_(root), lookup_(lookup), work_(lookup.work()) {}

  void Walk(const JsonMatch& at, Steps steps, JsonMatches* out) {
    work_.Visit();
    if (steps.empty()) return out->Add(at);
    if (!at.value.is_container()) return;
    const PathStep& step = steps.front();
    switch (step.what) {
      case PathStep::What::kNames:
        for (const std::string& name : step.names) {
          if (const auto member = lookup_.Member(at.value, name))
            Enter(at.value, *member, steps.subspan(1), out);
        }
        return;
      case PathStep::What::kIndexes:
        return WalkIndexes(at.value, steps, out);
      case PathStep::What::kSlice:
        return WalkSlice(at.value, steps, out);
      case PathStep::What::kDescendants:
        Walk(at, steps.subspan(1), out);
        for (JsonChildren each(at.value); each.Next();) Enter(at.value, *each, steps, out);
        return;
      case PathStep::What::kAll:
      case PathStep::What::kFilter:
        for (JsonChildren each(at.value); each.Next();) {
          if (step.filter == nullptr || Passes(*step.filter, each->value))
            Enter(at.value, *each, steps.subspan(1), out);
        }
    }
  }

 private:
  void Enter(const JsonValue& parent, const JsonChild& child, Steps steps, JsonMatches* out) {
    Walk(JsonMatch::Of(parent, child), steps, out);
  }

  void WalkIndexes(const JsonValue& array, Steps steps, JsonMatches* out) {
    if (!array.is_array()) return;
    for (const int64_t index : steps.front().numbers) {
      if (const auto element = lookup_.Element(array, ClampedIndex(index, array.size())))
        Enter(array, *element, steps.subspan(1), out);
    }
  }

  void WalkSlice(const JsonValue& array, Steps steps, JsonMatches* out) {
    if (!array.is_array()) return;
    const std::vector<int64_t>& slice = steps.front().numbers;
    const size_t start = ClampedIndex(slice[0], array.size());
    const size_t end = ClampedIndex(slice[1], array.size());
    if (start >= end) return;
    work_.Visit(end - start);
    JsonChildren elements(array);
    elements.SkipTo(lookup_.ElementBegin(array, start));
    for (size_t i = start; i < end && elements.Next(); ++i) {
      if ((i - start) % static_cast<size_t>(slice[2]) == 0)
        Enter(array, *elements, steps.subspan(1), out);
    }
  }

  // What begins at the root is the same for every candidate.
  const JsonMatches& ValuesOf(const PathOperand& operand, const JsonValue& current,
                              JsonMatches* scratch) {
    if (operand.what == PathOperand::What::kFromRoot) {
      const auto [found, is_new] = from_root_.try_emplace(&operand);
      if (is_new) Walk({root_}, operand.steps, &found->second);
      kept_matches_ += is_new ? found->second.size() : 0;
      if (kept_matches_ > kJsonMatchesMax) Fail(kTooManyJsonMatches);
      return found->second;
    }
    const bool is_literal = operand.what == PathOperand::What::kLiteral;
    Walk({is_literal ? JsonValue(operand.literal) : current}, operand.steps, scratch);
    return *scratch;
  }

  // False: it has no value. REQUIRES: IsSimpleOperand(operand)
  bool MoveToOperand(const PathOperand& operand, JsonValue* current) {
    if (operand.what == PathOperand::What::kLiteral) *current = JsonValue(operand.literal);
    for (const PathStep& step : operand.steps) {
      const std::optional<JsonChild> member = lookup_.Member(*current, step.names[0]);
      if (!member.has_value()) return false;
      *current = member->value;
    }
    return true;
  }

  bool Passes(const PathFilter& filter, const JsonValue& current) {
    using What = PathFilter::What;
    work_.Visit();
    const auto passes = [&](const PathFilter& part) { return Passes(part, current); };
    if (filter.what == What::kAny) return std::ranges::any_of(filter.parts, passes);
    if (filter.what == What::kAll) return std::ranges::all_of(filter.parts, passes);
    work_.Visit(filter.left.steps.size() + filter.right.steps.size());
    const bool is_simple = IsSimpleOperand(filter.left) && IsSimpleOperand(filter.right);
    return (is_simple ? HoldsForOne(filter, current) : HoldsForAny(filter, current)) !=
           (filter.what == What::kNotEqual);
  }

  // The usual test needs no lists of matches.
  bool HoldsForOne(const PathFilter& filter, const JsonValue& current) {
    JsonValue left = current, right = current;
    if (!MoveToOperand(filter.left, &left)) return false;
    if (filter.what == PathFilter::What::kExists) return true;
    return MoveToOperand(filter.right, &right) && Holds(filter, left, right);
  }

  bool HoldsForAny(const PathFilter& filter, const JsonValue& current) {
    JsonMatches scratch[2];
    const JsonMatches& lefts = ValuesOf(filter.left, current, &scratch[0]);
    if (filter.what == PathFilter::What::kExists) return !lefts.empty();
    const JsonMatches& rights = ValuesOf(filter.right, current, &scratch[1]);
    for (const JsonMatch& left : lefts) {
      work_.Visit();
      for (const JsonMatch& right : rights) {
        if (Holds(filter, left.value, right.value)) return true;
      }
    }
    return false;
  }

  bool Holds(const PathFilter& filter, const JsonValue& left, const JsonValue& right) {
    using What = PathFilter::What;
    const What what = filter.what;
    if (what == What::kEqual || what == What::kNotEqual)
      return JsonEquals(left, right, /*is_strict=*/false, lookup_);
    work_.Visit();
    if (what == What::kMatches)
      return left.is_string() && right.is_string() &&
             filter.regexes->Matches(left.string(), right.string(), work_);
    const std::partial_ordering order = CompareScalars(left, right, work_);
    if (what == What::kLess) return std::is_lt(order);
    if (what == What::kAtMost) return std::is_lteq(order);
    return what == What::kGreater ? std::is_gt(order) : std::is_gteq(order);
  }

  const JsonValue root_;
  JsonLookup& lookup_;
  JsonWork& work_;
  std::map<const PathOperand*, JsonMatches> from_root_;
  size_t kept_matches_ = 0;
};

}  // namespace

JsonMatches SearchPath(const JsonValue& root, std::span<const PathStep> steps, JsonLookup& lookup) {
  JsonMatches matches;
  PathSearch(root, lookup).Walk({root, nullptr, root.begin()}, steps, &matches);
  return matches;
}

bool JsonEquals(const JsonValue& a, const JsonValue& b, bool is_strict, JsonLookup& lookup) {
  JsonWork& work = lookup.work();
  work.Visit();
  if (a.type() != b.type() && (is_strict || !a.is_number())) return false;
  if (!a.is_container()) return std::is_eq(CompareScalars(a, b, work));
  if (a.size() != b.size()) return false;
  for (JsonChildren ours(a), theirs(b); ours.Next() && theirs.Next();) {
    const std::optional<JsonChild> other =
        SameText(ours->name, theirs->name, work) ? *theirs : lookup.Member(b, ours->name);
    if (!other.has_value() || !JsonEquals(ours->value, other->value, is_strict, lookup))
      return false;
  }
  return true;
}

}  // namespace kindred
