// Intersections, unions and differences of sets. A result is a list of views into its sources,
// which stay readable while the destination is replaced.
#include <algorithm>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/number.h"
#include "collection/arguments.h"
#include "collection/command_keys.h"
#include "command/handler_tools.h"
#include "sets/set.h"
#include "sets/set_rows.h"

namespace kindred {
namespace {

using SourceSets = std::vector<Collection*>;  // null: the key does not exist
using Members = std::vector<std::string_view>;
using SetOperation = Members (*)(SourceSets);

SourceSets ReadSources(CommandKeys& keys, size_t first) {
  SourceSets sources;
  for (size_t i = first; i < keys.size(); ++i) sources.push_back(keys[i].Read(Kind::kSet));
  return sources;
}

// Puts the smallest first. False if one is missing, which leaves nothing to intersect.
bool OrderForIntersection(SourceSets& sources) {
  if (std::ranges::count(sources, nullptr) > 0) return false;
  std::ranges::stable_sort(sources, {}, [](Collection* source) { return Set(*source).size(); });
  return true;
}

bool AllOthersHave(const SourceSets& sources, std::string_view member) {
  return std::all_of(sources.begin() + 1, sources.end(), [&](Collection* source) {
    return source == sources.front() || Set(*source).Has(member);
  });
}

bool AnyOtherHas(const SourceSets& sources, std::string_view member) {
  return std::any_of(sources.begin() + 1, sources.end(), [&](Collection* source) {
    return source != nullptr && Set(*source).Has(member);
  });
}

// Redis gathers a union or a difference in an intset until it meets another member.
void SortLeadingIntegers(Members& members) {
  if (members.size() > Set::kIntsetMembersMax) return;
  const auto end = std::ranges::find_if(members, [](auto member) { return !ParseInt64(member); });
  std::ranges::sort(members.begin(), end, {}, ParseInt64);
}

Members Intersection(SourceSets sources) {
  Members members;
  if (!OrderForIntersection(sources)) return members;
  Set(*sources.front()).ForEach([&](std::string_view member) {
    if (AllOthersHave(sources, member)) members.push_back(member);
  });
  return members;
}

Members Union(SourceSets sources) {
  Members members;
  absl::flat_hash_set<std::string_view> seen;
  ForEachElement(sources.size(), [&](size_t i) {
    if (sources[i] == nullptr) return;
    Set(*sources[i]).ForEach([&](std::string_view member) {
      if (seen.insert(member).second) members.push_back(member);
    });
  });
  SortLeadingIntegers(members);
  return members;
}

Members Difference(SourceSets sources) {
  Members members;
  if (sources.front() == nullptr || std::ranges::count(sources, sources.front()) > 1)
    return members;
  Set(*sources.front()).ForEach([&](std::string_view member) {
    if (!AnyOtherHas(sources, member)) members.push_back(member);
  });
  SortLeadingIntegers(members);
  return members;
}

template <SetOperation kOperation>
void ReplyWithResult(CommandKeys& keys, Args, ReplyWriter& reply) {
  const Members members = kOperation(ReadSources(keys, 0));
  reply.Set(members.size());
  for (std::string_view member : members) reply.Bulk(member);
}

template <SetOperation kOperation>
void StoreResult(CommandKeys& keys, Args, ReplyWriter& reply) {
  const Members members = kOperation(ReadSources(keys, 1));
  reply.Integer(static_cast<int64_t>(members.size()));
  if (!members.empty()) {
    Set(keys[0].Replace(Kind::kSet)).Fill(members);
    keys[0].Notify('s', keys.call().row->name);
  } else if (keys[0].value() != nullptr) {
    keys[0].Delete();
  }
}

// It reads in batches that double, so it stops soon after the limit and needs few rounds of
// loading.
uint64_t CountIntersection(SourceSets sources, uint64_t limit) {
  if (!OrderForIntersection(sources)) return 0;
  Set smallest(*sources.front());
  uint64_t count = 0, cursor = 0, batch = std::min(limit, smallest.size());
  do {
    cursor = smallest.Scan(cursor, batch, [&](std::string_view member) {
      if (count < limit && AllOthersHave(sources, member)) ++count;
    });
    batch *= 2;
  } while (cursor != 0 && count < limit);
  return count;
}

void Sintercard(CommandKeys& keys, Args args, ReplyWriter& reply) {
  constexpr std::string_view kNoSources = "ERR numkeys should be greater than 0";
  const uint64_t sources = CountArgument(args[1], kNoSources);
  if (sources == 0) Fail(kNoSources);
  if (sources > args.size() - 2) Fail(kTooManyScriptKeys);
  uint64_t limit = 0;
  for (size_t i = 2 + sources; i < args.size(); i += 2) {
    if (!SameWord(args[i], "limit") || i + 1 == args.size()) Fail(kSyntax);
    limit = CountArgument(args[i + 1], "ERR LIMIT can't be negative");
  }
  const uint64_t count = CountIntersection(ReadSources(keys, 0), limit == 0 ? UINT64_MAX : limit);
  reply.Integer(static_cast<int64_t>(count));
}

constexpr CommandRow AlgebraRow(std::string_view name, DraftHandler run, std::string_view summary,
                                std::string_view complexity) {
  return SetTypeRow({.name = name,
                     .arity = -2,
                     .flags = kFlagReadonly,
                     .keys = kAllKeys,
                     .key_use = kKeyReadOnly | kKeyAccess,
                     .run = run,
                     .summary = summary,
                     .since = "1.0.0",
                     .complexity = complexity,
                     .arguments = "key...",
                     .tips = "nondeterministic_output_order"});
}

constexpr CommandRow AlgebraStoreRow(std::string_view name, DraftHandler run,
                                     std::string_view summary, std::string_view complexity) {
  return SetTypeRow({.name = name,
                     .arity = -3,
                     .flags = kFlagWrite | kFlagDenyOom,
                     .keys = kAllKeys,
                     .key_use = kKeyOverwrite | kKeyUpdate,
                     .rest_use = kKeyReadOnly | kKeyAccess,
                     .run = run,
                     .summary = summary,
                     .since = "1.0.0",
                     .complexity = complexity,
                     .arguments = "destination:key key..."});
}

constexpr std::string_view kIntersectionCost =
    "O(log N) for each set and each member of the smallest";
constexpr std::string_view kUnionCost = "O(N) for N members of all sets";
constexpr std::string_view kDifferenceCost = "O(log N) for each set and each member of the first";

constexpr CommandRow kSetAlgebraRows[] = {
    AlgebraRow("sinter", Run<ReplyWithResult<Intersection>>,
               "Lists the members that all of the sets have.", kIntersectionCost),
    AlgebraRow("sunion", Run<ReplyWithResult<Union>>, "Lists the members that any of the sets has.",
               kUnionCost),
    AlgebraRow("sdiff", Run<ReplyWithResult<Difference>>,
               "Lists the members that only the first of the sets has.", kDifferenceCost),
    AlgebraStoreRow("sinterstore", Run<StoreResult<Intersection>>,
                    "Makes a set of the members that all of the sets have.", kIntersectionCost),
    AlgebraStoreRow("sunionstore", Run<StoreResult<Union>>,
                    "Makes a set of the members that any of the sets has.", kUnionCost),
    AlgebraStoreRow("sdiffstore", Run<StoreResult<Difference>>,
                    "Makes a set of the members that only the first of the sets has.",
                    kDifferenceCost),
    SetTypeRow({.name = "sintercard",
                .arity = -3,
                .flags = kFlagReadonly | kFlagMovableKeys,
                .keys = {2, -1, 1, 1},
                .key_use = kKeyReadOnly | kKeyAccess,
                .run = Run<Sintercard>,
                .summary = "Counts the members that all of the sets have.",
                .since = "7.0.0",
                .complexity = kIntersectionCost,
                .arguments = "numkeys:integer key... [LIMIT limit:integer]"}),
};

}  // namespace

std::span<const CommandRow> SetAlgebraCommands() { return kSetAlgebraRows; }

}  // namespace kindred
