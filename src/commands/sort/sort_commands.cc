#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "collection/command_keys.h"
#include "lists/list.h"
#include "sort/sort_families.h"
#include "sort/sort_options.h"
#include "sort/sorted_elements.h"

namespace kindred {
namespace {

using SortResult = std::vector<std::optional<std::string>>;

// The elements, or for each of them what the patterns of GET name. It is incomplete if it is too
// large for `reply`.
SortResult ResultOfSort(CommandKeys& keys, const SortOptions& options, ReplyWriter& reply) {
  if (!options.error.empty()) Fail(options.error);
  std::vector<std::string> elements = SortedElements(keys, options);
  const size_t gets = options.gets.size();
  if (gets == 0) return {std::move_iterator(elements.begin()), std::move_iterator(elements.end())};
  constexpr size_t kNilBytes = 3;  // no element of a reply is shorter
  size_t bytes = elements.size() * gets * kNilBytes;
  const auto fits = [&] { return options.store_at != 0 || reply.Admit(bytes); };
  SortResult result(fits() ? elements.size() * gets : 0);
  ForEachElement(result.size(), [&](size_t i) {
    if (!fits()) return;
    result[i] = options.gets[i % gets].Read(keys, elements[i / gets]);
    if (result[i].has_value()) bytes += result[i]->size();
  });
  return result;
}

void ReplySortResult(const SortResult& result, ReplyWriter& reply) {
  reply.Array(result.size());
  for (const std::optional<std::string>& one : result)
    one.has_value() ? reply.Bulk(*one) : reply.Nil();
}

void StoreSortResult(const SortResult& result, CommandKey& destination) {
  if (result.empty()) return destination.Delete();
  List list(destination.Replace(Kind::kList));
  for (const std::optional<std::string>& one : result)
    list.Push(List::End::kRight, one.has_value() ? *one : std::string_view());
  destination.Notify('l', "sortstore");
}

void Sort(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const SortOptions options = SortOptions::Parse(args, /*may_store=*/true);
  const SortResult result = ResultOfSort(keys, options, reply);
  if (options.store_at == 0) return ReplySortResult(result, reply);
  StoreSortResult(result, keys[1]);
  reply.Integer(static_cast<int64_t>(result.size()));
}

void SortRo(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ReplySortResult(ResultOfSort(keys, SortOptions::Parse(args, /*may_store=*/false), reply), reply);
}

KeyRange KeysOfSort(Args args) {
  const size_t store_at = SortOptions::Parse(args, /*may_store=*/true).store_at;
  if (store_at == 0) return {.first = 1, .count = 1};
  return {.first = store_at, .count = 2, .lead = 1};
}

constexpr CommandRow kSortRows[] = {
    {.name = "sort",
     .arity = -2,
     .flags = kFlagWrite | kFlagDenyOom | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSet | kAclSortedSet | kAclList | kAclDangerous,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .rest_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kManyKeys,
     .run = Run<Sort>,
     .find_keys = KeysOfSort,
     .summary = "Orders a collection by its elements or by other keys, and can store the result.",
     .since = "1.0.0",
     .group = "generic",
     .complexity = "O(N + M log M) for N elements, of which LIMIT skips or returns M",
     .arguments =
         "key [by-pattern=BY pattern] [limit=LIMIT {offset:integer count}] [get-pattern=GET "
         "pattern]* [order=ASC|DESC] [sorting=ALPHA] [STORE destination:key]"},
    {.name = "sort_ro",
     .arity = -2,
     .flags = kFlagReadonly | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSet | kAclSortedSet | kAclList | kAclDangerous,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<SortRo>,
     .summary = "Like SORT, but without STORE.",
     .since = "7.0.0",
     .group = "generic",
     .complexity = "O(N + M log M) for N elements, of which LIMIT skips or returns M",
     .arguments = "key [by-pattern=BY pattern] [limit=LIMIT {offset:integer count}] "
                  "[get-pattern=GET pattern]* [order=ASC|DESC] [sorting=ALPHA]"},
};

}  // namespace

std::span<const CommandRow> SortCommands() { return kSortRows; }

}  // namespace kindred
