// Distances as Redis defines them: the squared Euclidean distance for L2, and 1 minus the inner
// product for IP and COSINE. A pure function.
#ifndef KINDRED_VECTORS_DISTANCE_H_
#define KINDRED_VECTORS_DISTANCE_H_

#include "schema/index_definition.h"

namespace kindred::search {

// Both come from PrepareVector, and need no alignment. Never NaN.
double Distance(const VectorOptions& options, const char* a, const char* b);

}  // namespace kindred::search

#endif  // KINDRED_VECTORS_DISTANCE_H_
