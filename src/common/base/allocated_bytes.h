#ifndef KINDRED_BASE_ALLOCATED_BYTES_H_
#define KINDRED_BASE_ALLOCATED_BYTES_H_

// What the heap takes for an allocation. Allocators keep blocks of certain sizes, four for each
// doubling, and jemalloc, which the server uses, takes nothing beside them; others are near.

#include <algorithm>
#include <bit>
#include <cstddef>

namespace kindred {

constexpr size_t AllocatedBytes(size_t bytes) {
  if (bytes <= 8) return bytes == 0 ? 0 : 8;
  const size_t granularity = std::max<size_t>(16, std::bit_floor(bytes - 1) / 4);
  return (bytes + granularity - 1) / granularity * granularity;
}

}  // namespace kindred

#endif  // KINDRED_BASE_ALLOCATED_BYTES_H_
