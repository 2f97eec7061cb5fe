#include "json/path_search.h"

#include <re2/re2.h>

#include <algorithm>
#include <compare>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace kindred {
namespace {

constexpr size_t kComparedBytesPerVisit = 64;
constexpr size_t kRegexesKeptMax = 64;
constexpr int64_t kRegexMemoryBytes = 2 << 20;
constexpr uint64_t kVisitsToCompileRegex = 1000;
constexpr uint64_t kVisitsPerRegexInstruction = 32;
// RE2 takes linear time, but for each byte it may have to follow every instruction.
constexpr uint64_t kRegexInstructionsPerVisit = 8;

bool SameText(std::string_view a, std::string_view b, JsonWork& work) {
  if (a.size() == b.size()) work.Visit(a.size() / kComparedBytesPerVisit);
  return a == b;
}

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

class PathSearch {
 public:
  using Steps = std::span<const PathStep>;

  PathSearch(const JsonValue& root, JsonWork& work) : root_(root), work_(work) {}

  void Walk(const JsonMatch& at, Steps steps, JsonMatches* out) {
    work_.Visit();
    if (steps.empty()) {
      if (out->size() == kJsonMatchesMax) Fail("ERR the path selects more than 10000000 values");
      return out->push_back(at);
    }
    if (!at.value.is_container()) return;
    const PathStep& step = steps.front();
    switch (step.what) {
      case PathStep::What::kNames:
        for (const std::string& name : step.names) {
          if (const auto member = FindMember(at.value, name, work_))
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
    Walk({child.value, parent.begin(), child.begin}, steps, out);
  }

  // One pass finds them all, in whatever order they are named.
  void WalkIndexes(const JsonValue& array, Steps steps, JsonMatches* out) {
    if (!array.is_array()) return;
    const std::vector<int64_t>& indexes = steps.front().numbers;
    std::map<size_t, std::optional<JsonChild>> wanted;
    for (const int64_t index : indexes) wanted[ClampedIndex(index, array.size())];
    wanted.erase(array.size());
    work_.Visit(indexes.size() + (wanted.empty() ? 0 : wanted.rbegin()->first));
    JsonChildren elements(array);
    size_t passed = 0;
    for (auto& [index, element] : wanted) {
      for (; passed <= index; ++passed) {
        if (!elements.Next()) FailAsDamaged();
      }
      element = *elements;
    }
    for (const int64_t index : indexes) {
      const auto found = wanted.find(ClampedIndex(index, array.size()));
      if (found != wanted.end()) Enter(array, *found->second, steps.subspan(1), out);
    }
  }

  void WalkSlice(const JsonValue& array, Steps steps, JsonMatches* out) {
    if (!array.is_array()) return;
    const std::vector<int64_t>& slice = steps.front().numbers;
    const size_t start = ClampedIndex(slice[0], array.size());
    const size_t end = ClampedIndex(slice[1], array.size());
    work_.Visit(end);
    JsonChildren elements(array);
    for (size_t i = 0; i < end && elements.Next(); ++i) {
      if (i >= start && (i - start) % static_cast<size_t>(slice[2]) == 0)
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
      if (kept_matches_ > kJsonMatchesMax) Fail("ERR the path selects more than 10000000 values");
      return found->second;
    }
    const bool is_literal = operand.what == PathOperand::What::kLiteral;
    Walk({is_literal ? JsonValue(operand.literal) : current}, operand.steps, scratch);
    return *scratch;
  }

  bool Passes(const PathFilter& filter, const JsonValue& current) {
    using What = PathFilter::What;
    work_.Visit();
    const auto passes = [&](const PathFilter& part) { return Passes(part, current); };
    if (filter.what == What::kAny) return std::ranges::any_of(filter.parts, passes);
    if (filter.what == What::kAll) return std::ranges::all_of(filter.parts, passes);
    JsonMatches scratch[2];
    const JsonMatches& lefts = ValuesOf(filter.left, current, &scratch[0]);
    if (filter.what == What::kExists) return !lefts.empty();
    const JsonMatches& rights = ValuesOf(filter.right, current, &scratch[1]);
    const bool is_negated = filter.what == What::kNotEqual;
    for (const JsonMatch& left : lefts) {
      work_.Visit();
      for (const JsonMatch& right : rights) {
        if (Holds(filter.what, left.value, right.value)) return !is_negated;
      }
    }
    return is_negated;
  }

  bool Holds(PathFilter::What what, const JsonValue& left, const JsonValue& right) {
    using What = PathFilter::What;
    if (what == What::kEqual || what == What::kNotEqual)
      return JsonEquals(left, right, /*is_strict=*/false, work_);
    work_.Visit();
    if (what == What::kMatches)
      return left.is_string() && right.is_string() && MatchesRegex(left.string(), right.string());
    const std::partial_ordering order = CompareScalars(left, right, work_);
    if (what == What::kLess) return std::is_lt(order);
    if (what == What::kAtMost) return std::is_lteq(order);
    return what == What::kGreater ? std::is_gt(order) : std::is_gteq(order);
  }

  // As in Redis, a malformed pattern matches nothing.
  bool MatchesRegex(std::string_view text, std::string_view pattern) {
    work_.Visit(pattern.size() / kComparedBytesPerVisit);
    if (regexes_.size() > kRegexesKeptMax) regexes_.clear();
    std::unique_ptr<RE2>& regex = regexes_[pattern];
    if (regex == nullptr) {
      work_.Visit(kVisitsToCompileRegex + kVisitsPerRegexInstruction * pattern.size());
      RE2::Options options(RE2::Quiet);
      options.set_max_mem(kRegexMemoryBytes);
      regex = std::make_unique<RE2>(std::string(pattern), options);
      if (regex->error_code() == RE2::ErrorPatternTooLarge)
        Fail("ERR a regular expression in the path is too large");
      work_.Visit(kVisitsPerRegexInstruction * std::max(regex->ProgramSize(), 0));
    }
    if (!regex->ok()) return false;
    const auto instructions = static_cast<uint64_t>(regex->ProgramSize());
    work_.Visit(1 + text.size() * instructions / kRegexInstructionsPerVisit);
    return RE2::PartialMatch({text.data(), text.size()}, *regex);
  }

  const JsonValue root_;
  JsonWork& work_;
  std::map<const PathOperand*, JsonMatches> from_root_;
  size_t kept_matches_ = 0;
  std::map<std::string_view, std::unique_ptr<RE2>> regexes_;
};

}  // namespace

JsonMatches SearchPath(const JsonValue& root, std::span<const PathStep> steps, JsonWork& work) {
  JsonMatches matches;
  PathSearch(root, work).Walk({root, nullptr, root.begin()}, steps, &matches);
  return matches;
}

std::optional<JsonChild> FindMember(const JsonValue& object, std::string_view name,
                                    JsonWork& work) {
  work.Visit();
  if (!object.is_object()) return std::nullopt;
  for (JsonChildren members(object); members.Next(); work.Visit()) {
    if (SameText(members->name, name, work)) return *members;
  }
  return std::nullopt;
}

const char* FindElement(const JsonValue& array, size_t index, JsonWork& work) {
  if (index == array.size()) return array.end();
  work.Visit(index);
  JsonChildren elements(array);
  for (size_t i = 0; i <= index; ++i) {
    if (!elements.Next()) FailAsDamaged();
  }
  return elements->begin;
}

bool JsonEquals(const JsonValue& a, const JsonValue& b, bool is_strict, JsonWork& work) {
  work.Visit();
  if (a.type() != b.type() && (is_strict || !a.is_number())) return false;
  if (!a.is_container()) return std::is_eq(CompareScalars(a, b, work));
  if (a.size() != b.size()) return false;
  for (JsonChildren ours(a), theirs(b); ours.Next() && theirs.Next();) {
    const std::optional<JsonChild> other =
        SameText(ours->name, theirs->name, work) ? *theirs : FindMember(b, ours->name, work);
    if (!other.has_value() || !JsonEquals(ours->value, other->value, is_strict, work)) return false;
  }
  return true;
}

}  // namespace kindred
