#include "sort/sort_options.h"

#include <algorithm>

#include "base/number.h"
#include "command/handler_tools.h"

namespace kindred {

SortOptions SortOptions::Parse(Args args, bool may_store) {
  SortOptions options;
  for (size_t i = 2; i < args.size() && options.error.empty(); ++i) {
    const std::string_view word = args[i];
    const size_t left = args.size() - i - 1;
    if (SameWord(word, "asc") || SameWord(word, "desc")) {
      options.descends = SameWord(word, "desc");
    } else if (SameWord(word, "alpha")) {
      options.is_alpha = true;
    } else if (SameWord(word, "limit") && left >= 2) {
      const std::optional<int64_t> offset = ParseInt64(args[++i]);
      const std::optional<int64_t> count = ParseInt64(args[++i]);
      if (!offset.has_value() || !count.has_value()) options.error = kNotInteger;
      options.offset = offset.value_or(0);
      options.count = count.value_or(0);
    } else if (SameWord(word, "store") && left >= 1 && may_store) {
      options.store_at = ++i;
    } else if (SameWord(word, "by") && left >= 1) {
      if (!options.by.emplace(args[++i]).NamesKey()) options.sorts = false;
    } else if (SameWord(word, "get") && left >= 1) {
      options.gets.emplace_back(args[++i]);
    } else {
      options.error = kSyntax;
    }
  }
  if (!options.sorts) options.by.reset();
  return options;
}

RankRange SortOptions::Limit(uint64_t size) const {
  const uint64_t from = std::min(static_cast<uint64_t>(std::max<int64_t>(offset, 0)), size);
  return {from, count < 0 ? size : std::min(from + static_cast<uint64_t>(count), size)};
}

bool SortOptions::ReadsOtherKeys() const {
  return error.empty() && (by.has_value() || std::ranges::any_of(gets, &SortPattern::NamesKey));
}

bool SortReadsOtherKeys(Args args) {
  return SortOptions::Parse(args, /*may_store=*/true).ReadsOtherKeys();
}

}  // namespace kindred
