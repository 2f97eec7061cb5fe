#ifndef KINDRED_REST_KEY_LISTING_H_
#define KINDRED_REST_KEY_LISTING_H_

// GET /kv: one page of keys, by SCAN. Keys are stored in the order of their hashes, so a prefix
// filters the scan and does not shorten it.
//
// The exchange's loop.

#include <cstdint>

#include "http/http_route.h"

namespace kindred {

inline constexpr int64_t kPageKeysDefault = 100;
inline constexpr int64_t kPageKeysMax = 1000;
// A page ends after so many scans, also if it is not full.
inline constexpr int kPageScansMax = 20;

// Throws BadRequest.
void ListKeys(HttpExchange& exchange);

}  // namespace kindred

#endif  // KINDRED_REST_KEY_LISTING_H_
