// A pattern of SORT's BY or GET: it names, for each element, a string or a field of a hash.
//
//   pattern := prefix "*" suffix ["->" field]      the first "*" stands for the element
//            | "#"                                 the element itself
//            | anything else                       nothing
//
// A view, any thread.
#ifndef KINDRED_SORT_SORT_PATTERN_H_
#define KINDRED_SORT_SORT_PATTERN_H_

#include <optional>
#include <string>
#include <string_view>

#include "collection/command_keys.h"

namespace kindred {

class SortPattern {
 public:
  // `text` outlives it.
  explicit SortPattern(std::string_view text) : text_(text) {}

  bool NamesKey() const { return text_.find('*') != std::string_view::npos; }

  // Nothing: the key or the field does not exist, or the key is of another type. It may throw
  // (tree/tree_stop.h).
  std::optional<std::string> Read(CommandKeys& keys, std::string_view element) const;

 private:
  std::string_view text_;
};

}  // namespace kindred

#endif  // KINDRED_SORT_SORT_PATTERN_H_
