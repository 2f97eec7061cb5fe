// Changes of some bytes among many. An edit writes bytes at a place, behind the end too: what lies
// between is filled with zeros.
//
//   edits := (offset:varint bytes)*        one after the other, so that two lists can be joined
//
// Pure functions, any thread.
#ifndef KINDRED_BASE_EDITS_H_
#define KINDRED_BASE_EDITS_H_

#include <optional>
#include <string>
#include <string_view>

namespace kindred {

void AddEdit(size_t offset, std::string_view bytes, std::string* edits);

// Where the farthest of them ends. Nothing: these are no edits.
std::optional<size_t> EndOfEdits(std::string_view edits);

// Offsets count from `from`. False: these are no edits, and nothing was changed.
bool ApplyEdits(std::string_view edits, std::string* bytes, size_t from = 0);

// What makes `after` of `before`. Nothing: it is shorter, or that takes more than `bytes_max`.
std::optional<std::string> EditsBetween(std::string_view before, std::string_view after,
                                        size_t bytes_max);

}  // namespace kindred

#endif  // KINDRED_BASE_EDITS_H_
