// The deltas of collections, pages and documents. A splice replaces some bytes by any number of
// others.
//
//   splices := (offset:varint erased:varint inserted:bytes)*     applied in order
//
// Pure functions, any thread.
#ifndef KINDRED_BASE_SPLICES_H_
#define KINDRED_BASE_SPLICES_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace kindred {

// Adds what makes `after` of `before`, which begins at `offset`.
void AddSplice(size_t offset, std::string_view before, std::string_view after,
               std::string* splices);

// What makes `after` of `before`, and is short if they differ by scattered erasures.
std::string SplicesOfErasures(std::string_view before, std::string_view after);

struct CostedSplices {
  std::string splices;
  size_t moved_bytes = 0;  // when they are applied
};

// What makes `after` of `before`, if they differ in a few places. Nothing: that would take more
// than `bytes_max`.
std::optional<CostedSplices> SplicesBetween(std::string_view before, std::string_view after,
                                            size_t bytes_max);

// What makes `after` of `before`, by whichever of the above suits the change of a tree's page.
std::string SplicesOfPage(std::string_view before, std::string_view after);

// Offsets count from `from`. False: they do not fit, and nothing was changed.
bool ApplySplices(std::string_view splices, std::string* bytes, size_t from = 0);

}  // namespace kindred

#endif  // KINDRED_BASE_SPLICES_H_
