// SPOP and SRANDMEMBER. Members are drawn by rank, so each is equally likely.
#include <algorithm>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "collection/arguments.h"
#include "collection/command_keys.h"
#include "resp/errors.h"
#include "sets/set.h"
#include "sets/set_rows.h"

namespace kindred {
namespace {

// With a negative count the set's size does not limit the reply. A larger one is refused.
constexpr uint64_t kDrawnMembersMax = 10'000'000;
constexpr size_t kRepeatedMemberBytesMax = size_t{512} << 20;
constexpr std::string_view kTooManyMembers = "ERR value is out of range";

// `count` different ranks below `size` by Floyd's algorithm, ascending.
// REQUIRES: count <= size
std::vector<uint64_t> DrawRanks(uint64_t count, uint64_t size, Random& random) {
  if (count > kDrawnMembersMax) Fail(kTooManyMembers);
  absl::flat_hash_set<uint64_t> drawn;
  for (uint64_t last = size - count; last < size; ++last) {
    if (!drawn.insert(random.Below(last + 1)).second) drawn.insert(last);
  }
  std::vector<uint64_t> ranks(drawn.begin(), drawn.end());
  std::ranges::sort(ranks);
  return ranks;
}

void WriteMembersAt(Set& set, const std::vector<uint64_t>& ranks, ReplyWriter& reply) {
  ForEachElement(ranks.size(), [&](size_t i) { reply.Bulk(set.At(ranks[i])); });
}

void WriteAllMembers(Set& set, ReplyWriter& reply) {
  set.ForEach([&](std::string_view member) { reply.Bulk(member); });
}

void WriteRepeatedMembers(Set& set, uint64_t count, Random& random, ReplyWriter& reply) {
  if (count > kDrawnMembersMax) Fail(kTooManyMembers);
  std::vector<std::string_view> all;
  if (count >= set.size()) set.ForEach([&](std::string_view member) { all.push_back(member); });
  size_t bytes = 0;
  reply.Array(count);
  ForEachElement(count, [&](size_t) {
    const std::string_view member =
        all.empty() ? set.At(random.Below(set.size())) : all[random.Below(all.size())];
    bytes += member.size();
    if (bytes > kRepeatedMemberBytesMax) Fail(kTooManyMembers);
    reply.Bulk(member);
  });
}

void Spop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 3) Fail(kSyntax);
  const bool has_count = args.size() == 3;
  const uint64_t count = has_count ? CountArgument(args[2]) : 1;
  Collection* const found = keys[0].Find(Kind::kSet);
  if (found == nullptr || count == 0) return has_count ? reply.Set(0) : reply.Nil();
  Set set(*found);
  if (set.size() == 0) FailAsDamaged();
  keys[0].Notify('s', "spop");
  if (has_count) reply.Set(std::min(count, set.size()));
  if (count >= set.size()) {
    WriteAllMembers(set, reply);
    return keys[0].Delete();
  }
  const std::vector<uint64_t> ranks = DrawRanks(count, set.size(), keys.random());
  WriteMembersAt(set, ranks, reply);
  set.RemoveAt(ranks);
}

void Srandmember(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 3) Fail(kSyntax);
  const bool has_count = args.size() == 3;
  const int64_t count = has_count ? IntegerArgument(args[2]) : 1;
  if (count == INT64_MIN) {
    Fail(
        "ERR value is out of range, value must between -9223372036854775807 and "
        "9223372036854775807");
  }
  Collection* const found = keys[0].Read(Kind::kSet);
  if (found == nullptr) return has_count ? reply.Array(0) : reply.Nil();
  Set set(*found);
  if (set.size() == 0) FailAsDamaged();
  if (count < 0)
    return WriteRepeatedMembers(set, static_cast<uint64_t>(-count), keys.random(), reply);
  const uint64_t told = std::min(static_cast<uint64_t>(count), set.size());
  if (has_count) reply.Array(told);
  if (told == set.size()) return WriteAllMembers(set, reply);
  WriteMembersAt(set, DrawRanks(told, set.size(), keys.random()), reply);
}

constexpr CommandRow kSetRandomRows[] = {
    SetTypeRow({.name = "spop",
                .arity = -2,
                .flags = kFlagWrite | kFlagFast,
                .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
                .run = Run<Spop>,
                .summary = "Takes random members out of a set. An empty set is deleted.",
                .since = "1.0.0",
                .complexity = "O(log N) for each member returned",
                .arguments = "key [count]",
                .tips = "nondeterministic_output"}),
    SetTypeRow({.name = "srandmember",
                .arity = -2,
                .flags = kFlagReadonly,
                .key_use = kKeyReadOnly | kKeyAccess,
                .run = Run<Srandmember>,
                .summary = "Picks random members of a set; with a negative count they may repeat.",
                .since = "1.0.0",
                .complexity = "O(log N) for each member returned",
                .arguments = "key [count]",
                .tips = "nondeterministic_output"}),
};

}  // namespace

std::span<const CommandRow> SetRandomCommands() { return kSetRandomRows; }

}  // namespace kindred
