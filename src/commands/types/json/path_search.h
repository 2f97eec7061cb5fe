// Finds the values that a path selects in a document. Pure functions.
#ifndef KINDRED_JSON_PATH_SEARCH_H_
#define KINDRED_JSON_PATH_SEARCH_H_

#include <cstddef>
#include <optional>
#include <span>

#include "absl/container/inlined_vector.h"
#include "json/json_path.h"
#include "json/json_value.h"
#include "json/json_work.h"

namespace kindred {

inline constexpr size_t kJsonMatchesMax = 10'000'000;

struct JsonMatch {
  JsonValue value;
  const char* parent = nullptr;  // where its container begins; null: it is the root
  const char* begin = nullptr;   // as in JsonChild
};
using JsonMatches = absl::InlinedVector<JsonMatch, 2>;

// In the order of the path's selectors, and then of the document. A value may be there twice.
JsonMatches SearchPath(const JsonValue& root, std::span<const PathStep> steps, JsonWork& work);

std::optional<JsonChild> FindMember(const JsonValue& object, std::string_view name, JsonWork& work);
// Where the element begins; with the array's size, where that ends. REQUIRES: index <= size
const char* FindElement(const JsonValue& array, size_t index, JsonWork& work);

// The order of members does not count. Unless it `is_strict`, 1 equals 1.0.
bool JsonEquals(const JsonValue& a, const JsonValue& b, bool is_strict, JsonWork& work);

}  // namespace kindred

#endif  // KINDRED_JSON_PATH_SEARCH_H_
