// Commands that search a list for an element.
#include <utility>
#include <vector>

#include "collection/arguments.h"
#include "collection/command_keys.h"
#include "command/handler_tools.h"
#include "lists/list.h"
#include "lists/list_families.h"

namespace kindred {
namespace {

constexpr std::string_view kLposRankZero =
    "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use "
    "negative to start from the end of the list";
constexpr std::string_view kLposRankRange =
    "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807";
constexpr std::string_view kLposCountNegative = "ERR COUNT can't be negative";
constexpr std::string_view kLposMaxlenNegative = "ERR MAXLEN can't be negative";

struct ListSearch {
  List::End end = List::End::kLeft;  // where it begins
  uint64_t skipped = 0;              // of the first matches
  uint64_t matches_max = 1;
  uint64_t compared_max = UINT64_MAX;

  // The ranks of the matches, in the order in which they are met.
  std::vector<uint64_t> Ranks(List& list, std::string_view element) const {
    std::vector<uint64_t> ranks;
    uint64_t met = 0;
    list.Search(element, end, compared_max, [&](uint64_t rank) {
      if (++met > skipped) ranks.push_back(rank);
      return ranks.size() < matches_max;
    });
    return ranks;
  }
};

// A negative count or rank searches from the tail.
List::End EndOfSign(int64_t number) { return number < 0 ? List::End::kRight : List::End::kLeft; }

uint64_t Magnitude(int64_t number) {
  return number < 0 ? 0 - static_cast<uint64_t>(number) : static_cast<uint64_t>(number);
}

uint64_t UnlimitedIfZero(uint64_t limit) { return limit == 0 ? UINT64_MAX : limit; }

struct LposOptions {
  ListSearch search;
  bool has_count = false;
};

LposOptions ParseLposOptions(Args args) {
  LposOptions options;
  for (size_t i = 3; i < args.size(); i += 2) {
    if (i + 1 == args.size()) Fail(kSyntax);
    if (SameWord(args[i], "rank")) {
      const int64_t rank = IntegerArgument(args[i + 1]);
      if (rank == INT64_MIN) Fail(kLposRankRange);
      if (rank == 0) Fail(kLposRankZero);
      options.search.end = EndOfSign(rank);
      options.search.skipped = Magnitude(rank) - 1;
    } else if (SameWord(args[i], "count")) {
      options.search.matches_max = UnlimitedIfZero(CountArgument(args[i + 1], kLposCountNegative));
      options.has_count = true;
    } else if (SameWord(args[i], "maxlen")) {
      options.search.compared_max =
          UnlimitedIfZero(CountArgument(args[i + 1], kLposMaxlenNegative));
    } else {
      Fail(kSyntax);
    }
  }
  return options;
}

void Lpos(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const LposOptions options = ParseLposOptions(args);
  std::vector<uint64_t> ranks;
  if (Collection* const found = keys[0].Read(Kind::kList)) {
    List list(*found);
    ranks = options.search.Ranks(list, args[2]);
  }
  if (!options.has_count && ranks.empty()) return reply.Nil();
  if (options.has_count) reply.Array(ranks.size());
  for (const uint64_t rank : ranks) reply.Integer(static_cast<int64_t>(rank));
}

void Linsert(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const bool is_after = SameWord(args[2], "after");
  if (!is_after && !SameWord(args[2], "before")) Fail(kSyntax);
  Collection* const found = keys[0].Find(Kind::kList);
  if (found == nullptr) return reply.Integer(0);
  List list(*found);
  const std::vector<uint64_t> pivot = ListSearch().Ranks(list, args[3]);
  if (pivot.empty()) return reply.Integer(-1);
  list.Insert(pivot.front() + (is_after ? 1 : 0), args[4]);
  keys[0].Notify('l', "linsert");
  reply.Integer(static_cast<int64_t>(list.size()));
}

void Lrem(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const int64_t count = IntegerArgument(args[2]);
  Collection* const found = keys[0].Find(Kind::kList);
  if (found == nullptr) return reply.Integer(0);
  List list(*found);
  const ListSearch search = {.end = EndOfSign(count),
                             .matches_max = UnlimitedIfZero(Magnitude(count))};
  std::vector<uint64_t> ranks = search.Ranks(list, args[3]);
  reply.Integer(static_cast<int64_t>(ranks.size()));
  if (ranks.empty()) return;
  keys[0].Notify('l', "lrem");
  if (ranks.size() == list.size()) return keys[0].Delete();
  list.EraseRanks(std::move(ranks));
}

constexpr CommandRow kListSearchRows[] = {
    {.name = "lpos",
     .arity = -3,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Lpos>,
     .summary = "Returns the indexes at which a list has an element.",
     .since = "6.0.6",
     .group = "list",
     .complexity = "O(N) for N elements compared",
     .arguments =
         "key element [RANK rank:integer] [COUNT num-matches:integer] [MAXLEN len:integer]"},
    {.name = "linsert",
     .arity = 5,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .run = Run<Linsert>,
     .summary = "Adds an element to a list, next to the first one that equals the pivot.",
     .since = "2.2.0",
     .group = "list",
     .complexity = "O(N) for N elements before the pivot",
     .arguments = "key where=<BEFORE|AFTER> pivot element"},
    {.name = "lrem",
     .arity = 4,
     .flags = kFlagWrite | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Lrem>,
     .summary = "Deletes some or all of a list's entries that equal a value.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(N + M log N) to remove M of N elements",
     .arguments = "key count element"},
};

}  // namespace

std::span<const CommandRow> ListSearchCommands() { return kListSearchRows; }

}  // namespace kindred
