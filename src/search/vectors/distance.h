// Distances as Redis defines them: the squared Euclidean distance for L2, and 1 minus the inner
// product for IP and COSINE. Pure functions.
#ifndef KINDRED_VECTORS_DISTANCE_H_
#define KINDRED_VECTORS_DISTANCE_H_

#include <string_view>

#include "schema/index_definition.h"

namespace kindred::search {

// Both come from PrepareVector, and need no alignment. Never NaN.
double Distance(const VectorOptions& options, const char* a, const char* b);
// To the nearest of `vectors`, which follow each other.
double NearestDistance(const VectorOptions& options, std::string_view vector,
                       std::string_view vectors);

}  // namespace kindred::search

#endif  // KINDRED_VECTORS_DISTANCE_H_
