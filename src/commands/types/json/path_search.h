// Finds the values that a path selects in a document. Pure functions.
#ifndef KINDRED_JSON_PATH_SEARCH_H_
#define KINDRED_JSON_PATH_SEARCH_H_

#include <span>

#include "json/json_lookup.h"
#include "json/json_matches.h"
#include "json/json_path.h"

namespace kindred {

// In the order of the path's selectors, and then of the document. A value may be there twice.
JsonMatches SearchPath(const JsonValue& root, std::span<const PathStep> steps, JsonLookup& lookup);

// The order of members does not count. Unless it `is_strict`, 1 equals 1.0.
bool JsonEquals(const JsonValue& a, const JsonValue& b, bool is_strict, JsonLookup& lookup);

}  // namespace kindred

#endif  // KINDRED_JSON_PATH_SEARCH_H_
