#include <algorithm>
#include <utility>
#include <vector>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "sorted_sets/sorted_set_families.h"
#include "sorted_sets/sorted_set_operands.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

enum class Operation : uint8_t { kUnion, kIntersection, kDifference };

// The operands follow numkeys, which is the first argument unless a destination stands before it.
SortedSetOperands ReadOperands(CommandKeys& keys, Args args, bool has_destination) {
  const size_t first_key = has_destination ? 1 : 0;
  const int64_t count = IntegerArgument(args[1 + first_key]);
  if (count < 1)
    Fail(fmt::format("ERR at least 1 input key is needed for '{}' command", keys.call().row->name));
  if (static_cast<uint64_t>(count) > args.size() - 2 - first_key) Fail(kSyntax);
  SortedSetOperands operands;
  for (size_t i = first_key; i < keys.size(); ++i) operands.Add(keys[i]);
  return operands;
}

// What stands behind the keys and numkeys.
Args OptionsBehind(const CommandKeys& keys, Args args) { return args.subspan(2 + keys.size()); }

SortedSetOperands::Aggregate AggregateArgument(std::string_view word) {
  if (SameWord(word, "sum")) return SortedSetOperands::Aggregate::kSum;
  if (SameWord(word, "min")) return SortedSetOperands::Aggregate::kMin;
  if (SameWord(word, "max")) return SortedSetOperands::Aggregate::kMax;
  if (SameWord(word, "count")) return SortedSetOperands::Aggregate::kCount;
  Fail(kSyntax);
}

// `with_scores` null: the command does not have that option.
std::vector<ScoredMember> Combine(Operation operation, SortedSetOperands operands, Args options,
                                  bool* with_scores) {
  const bool combines_scores = operation != Operation::kDifference;
  for (size_t i = 0; i < options.size(); ++i) {
    const size_t left = options.size() - 1 - i;
    if (combines_scores && left >= operands.size() && SameWord(options[i], "weights")) {
      for (size_t k = 0; k < operands.size(); ++k)
        operands.set_weight(k, ScoreArgument(options[++i], "ERR weight value is not a float"));
    } else if (combines_scores && left >= 1 && SameWord(options[i], "aggregate")) {
      operands.set_aggregate(AggregateArgument(options[++i]));
    } else if (with_scores != nullptr && SameWord(options[i], "withscores")) {
      *with_scores = true;
    } else {
      Fail(kSyntax);
    }
  }
  if (!combines_scores) return operands.Difference();
  return operation == Operation::kUnion ? operands.Union() : operands.Intersection();
}

template <Operation kOperation>
void ReplyCombined(CommandKeys& keys, Args args, ReplyWriter& reply) {
  bool with_scores = false;
  SortedSetOperands operands = ReadOperands(keys, args, false);
  std::vector<ScoredMember> members =
      Combine(kOperation, std::move(operands), OptionsBehind(keys, args), &with_scores);
  std::sort(members.begin(), members.end());
  const ScoredReply write(members.size(), ScoredReply::ShapeOf(with_scores, reply), reply);
  for (const auto& [member, score] : members) write(member, score);
}

template <Operation kOperation>
void StoreCombined(CommandKeys& keys, Args args, ReplyWriter& reply) {
  SortedSetOperands operands = ReadOperands(keys, args, true);
  StoreSortedSet(keys[0],
                 Combine(kOperation, std::move(operands), OptionsBehind(keys, args), nullptr),
                 keys.call().row->name, reply);
}

void Zintercard(CommandKeys& keys, Args args, ReplyWriter& reply) {
  SortedSetOperands operands = ReadOperands(keys, args, false);
  uint64_t limit = 0;
  for (Args options = OptionsBehind(keys, args); !options.empty(); options = options.subspan(2)) {
    if (options.size() < 2 || !SameWord(options[0], "limit")) Fail(kSyntax);
    limit = CountArgument(options[1], "ERR LIMIT can't be negative");
  }
  reply.Integer(static_cast<int64_t>(operands.IntersectionSize(limit)));
}

KeyRange OperandKeys(Args args) { return CountedKeys(args, 1); }
KeyRange DestinationAndOperandKeys(Args args) { return CountedKeys(args, 2, 1); }

constexpr CommandRow kAlgebraRows[] = {
    {.name = "zunion",
     .arity = -3,
     .flags = kFlagReadonly | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kNoKeys,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<ReplyCombined<Operation::kUnion>>,
     .find_keys = OperandKeys,
     .summary = "Lists the members that any input has, combining their scores.",
     .since = "6.2.0",
     .group = "sorted-set",
     .complexity = "O(N*log(N)) for N members in all sets",
     .arguments = "numkeys:integer key... [WEIGHTS weight:integer]... [AGGREGATE "
                  "<aggregate=SUM|MIN|MAX|COUNT>] [WITHSCORES]"},
    {.name = "zinter",
     .arity = -3,
     .flags = kFlagReadonly | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kNoKeys,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<ReplyCombined<Operation::kIntersection>>,
     .find_keys = OperandKeys,
     .summary = "Lists the members that all inputs share, combining their scores.",
     .since = "6.2.0",
     .group = "sorted-set",
     .complexity = "O(K*M*log(N)) for K sets, the smallest of M members and the largest of N",
     .arguments = "numkeys:integer key... [WEIGHTS weight:integer]... [AGGREGATE "
                  "<aggregate=SUM|MIN|MAX|COUNT>] [WITHSCORES]"},
    {.name = "zdiff",
     .arity = -3,
     .flags = kFlagReadonly | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kNoKeys,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<ReplyCombined<Operation::kDifference>>,
     .find_keys = OperandKeys,
     .summary = "Returns the members that are only in the first of the sorted sets.",
     .since = "6.2.0",
     .group = "sorted-set",
     .complexity = "O(K*M*log(N)) for K sets, the first of M members and the largest of N",
     .arguments = "numkeys:integer key... [WITHSCORES]"},
    {.name = "zintercard",
     .arity = -3,
     .flags = kFlagReadonly | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kNoKeys,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<Zintercard>,
     .find_keys = OperandKeys,
     .summary = "Counts the members that are in all of the sorted sets.",
     .since = "7.0.0",
     .group = "sorted-set",
     .complexity = "O(K*M*log(N)) for K sets, the smallest of M members and the largest of N",
     .arguments = "numkeys:integer key... [LIMIT limit:integer]"},
    {.name = "zunionstore",
     .arity = -4,
     .flags = kFlagWrite | kFlagDenyOom | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyOverwrite | kKeyUpdate,
     .rest_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<StoreCombined<Operation::kUnion>>,
     .find_keys = DestinationAndOperandKeys,
     .summary = "Like ZUNION, but writes the result to a key.",
     .since = "2.0.0",
     .group = "sorted-set",
     .complexity = "O(N*log(N)) for N members in all sets",
     .arguments = "destination:key numkeys:integer key... [WEIGHTS weight:integer]... [AGGREGATE "
                  "<aggregate=SUM|MIN|MAX|COUNT>]"},
    {.name = "zinterstore",
     .arity = -4,
     .flags = kFlagWrite | kFlagDenyOom | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyOverwrite | kKeyUpdate,
     .rest_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<StoreCombined<Operation::kIntersection>>,
     .find_keys = DestinationAndOperandKeys,
     .summary = "Like ZINTER, but writes the result to a key.",
     .since = "2.0.0",
     .group = "sorted-set",
     .complexity = "O(K*M*log(N)) for K sets, the smallest of M members and the largest of N",
     .arguments = "destination:key numkeys:integer key... [WEIGHTS weight:integer]... [AGGREGATE "
                  "<aggregate=SUM|MIN|MAX|COUNT>]"},
    {.name = "zdiffstore",
     .arity = -4,
     .flags = kFlagWrite | kFlagDenyOom | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyOverwrite | kKeyUpdate,
     .rest_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<StoreCombined<Operation::kDifference>>,
     .find_keys = DestinationAndOperandKeys,
     .summary = "Like ZDIFF, but writes the result to a key.",
     .since = "6.2.0",
     .group = "sorted-set",
     .complexity = "O(K*M*log(N)) for K sets, the first of M members and the largest of N",
     .arguments = "destination:key numkeys:integer key..."},
};

}  // namespace

std::span<const CommandRow> SortedSetAlgebraCommands() { return kAlgebraRows; }

}  // namespace kindred
