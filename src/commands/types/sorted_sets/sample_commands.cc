#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "command/handler_tools.h"
#include "resp/double_text.h"
#include "sorted_sets/sorted_set_families.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

// With a negative count the size of the set does not bound the reply. More than this is refused.
constexpr uint64_t kRepeatedMembersMax = 10'000'000;
constexpr size_t kRepeatedBytesMax = size_t{512} << 20;

constexpr std::string_view kSampleOutOfRange = "ERR value is out of range";

void VisitRank(SortedSet& set, uint64_t rank, SortedSet::Visit visit) {
  set.Scan(rank, rank + 1, Tree::Order::kAscending, visit);
}

// Floyd's algorithm: each choice of `count` ranks is equally likely. REQUIRES: count <= size
std::vector<uint64_t> DistinctRanks(uint64_t count, uint64_t size, Random& random) {
  absl::btree_set<uint64_t> ranks;
  for (uint64_t last = size - count; last < size; ++last) {
    if (!ranks.insert(random.Below(last + 1)).second) ranks.insert(last);
  }
  return {ranks.begin(), ranks.end()};
}

void ReplyDistinct(SortedSet& set, uint64_t count, ScoredReply::Shape shape, Random& random,
                   ReplyWriter& reply) {
  if (count >= set.size())
    return set.Scan(0, set.size(), Tree::Order::kDescending, ScoredReply(set.size(), shape, reply));
  const std::vector<uint64_t> ranks = DistinctRanks(count, set.size(), random);
  const ScoredReply write(count, shape, reply);
  ForEachElement(count, [&](size_t i) { VisitRank(set, ranks[i], write); });
}

void ReplyRepeated(SortedSet& set, uint64_t count, ScoredReply::Shape shape, Random& random,
                   ReplyWriter& reply) {
  if (count > kRepeatedMembersMax) Fail(kSampleOutOfRange);
  // If most members will be drawn anyway, it is quicker to read them all once.
  std::vector<ScoredMember> all;
  if (count >= set.size()) all = set.Slice(0, set.size(), Tree::Order::kAscending);
  const size_t reply_begin = reply.out()->size();
  const ScoredReply write(count, shape, reply);
  ForEachElement(count, [&](size_t) {
    if (reply.is_dropped()) return;
    const uint64_t rank = random.Below(set.size());
    all.empty() ? VisitRank(set, rank, write) : write(all[rank].member, all[rank].score);
    if (reply.out()->size() - reply_begin > kRepeatedBytesMax) Fail(kSampleOutOfRange);
  });
}

void ZrandmemberWithCount(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const int64_t count = IntegerArgument(args[2]);
  if (count == INT64_MIN) {
    Fail(
        "ERR value is out of range, value must between -9223372036854775807 and "
        "9223372036854775807");
  }
  const bool with_scores = args.size() == 4 && SameWord(args[3], "withscores");
  if (args.size() > 3 && !with_scores) Fail(kSyntax);
  const auto magnitude = static_cast<uint64_t>(count < 0 ? -count : count);
  if (with_scores && magnitude > INT64_MAX / 2) Fail(kSampleOutOfRange);
  std::optional<SortedSet> set = ReadSortedSet(keys[0]);
  if (!set.has_value()) return reply.Array(0);
  const ScoredReply::Shape shape = ScoredReply::ShapeOf(with_scores, reply);
  if (count < 0) return ReplyRepeated(*set, magnitude, shape, keys.random(), reply);
  ReplyDistinct(*set, magnitude, shape, keys.random(), reply);
}

void Zrandmember(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 2) return ZrandmemberWithCount(keys, args, reply);
  std::optional<SortedSet> set = ReadSortedSet(keys[0]);
  if (!set.has_value()) return reply.Nil();
  VisitRank(*set, keys.random().Below(set->size()),
            [&](std::string_view member, double) { reply.Bulk(member); });
}

void Zscan(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ElementScan scan(args);
  std::vector<ScoredMember> found;
  uint64_t cursor = 0;
  if (std::optional<SortedSet> set = ReadSortedSet(keys[0])) {
    scan.ParseOptions(args, "noscores");
    cursor =
        set->ScanFromCursor(scan.cursor, scan.count, [&](std::string_view member, double score) {
          if (scan.Matches(member)) found.push_back({std::string(member), score});
        });
  }
  reply.Array(2);
  reply.Bulk(std::to_string(cursor));
  reply.Array((scan.has_values ? 2 : 1) * found.size());
  for (const auto& [member, score] : found) {
    char buffer[kDoubleTextMax];
    reply.Bulk(member);
    if (scan.has_values) reply.Bulk(DoubleText(score, buffer));  // a string in RESP3 too
  }
}

constexpr CommandRow kSampleRows[] = {
    {.name = "zrandmember",
     .arity = -2,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Zrandmember>,
     .summary = "Returns members of a sorted set that are chosen at random.",
     .since = "6.2.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key [options={count [WITHSCORES]}]",
     .tips = "nondeterministic_output"},
    {.name = "zscan",
     .arity = -3,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Zscan>,
     .summary = "Lists members with their scores, a few with each call.",
     .since = "2.8.0",
     .group = "sorted-set",
     .complexity = "O(log(N)+M) for M members in a sorted set of N",
     .arguments = "key cursor [MATCH pattern] [COUNT count] [NOSCORES]",
     .tips = "nondeterministic_output"},
};

}  // namespace

std::span<const CommandRow> SortedSetSampleCommands() { return kSampleRows; }

}  // namespace kindred
