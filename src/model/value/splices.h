// How a collection or a page is changed in part. A splice replaces some bytes by any number of
// others.
//
//   splices := (offset:varint erased:varint inserted:bytes)*     each on what those before have
//   left
//
// Pure functions, any thread.
#ifndef KINDRED_VALUE_SPLICES_H_
#define KINDRED_VALUE_SPLICES_H_

#include <cstddef>
#include <string>
#include <string_view>

namespace kindred {

// Adds what makes `after` of `before`, which begins at `offset`.
void AddSplice(size_t offset, std::string_view before, std::string_view after,
               std::string* splices);

// What makes `after` of `before`, and is short if they differ by scattered erasures.
std::string SplicesOfErasures(std::string_view before, std::string_view after);

// False: they do not fit, and `*bytes` is anything.
bool ApplySplices(std::string_view splices, std::string* bytes);

}  // namespace kindred

#endif  // KINDRED_VALUE_SPLICES_H_
