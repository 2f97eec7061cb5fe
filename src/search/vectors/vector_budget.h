// The bytes that all vector sets of a node share. Any thread.
#ifndef KINDRED_VECTORS_VECTOR_BUDGET_H_
#define KINDRED_VECTORS_VECTOR_BUDGET_H_

#include <atomic>
#include <cstddef>

namespace kindred::search {

struct VectorBudget {
  bool HasRoom(size_t bytes) const { return used + bytes <= limit; }

  std::atomic<size_t> used = 0;
  std::atomic<size_t> limit = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_VECTORS_VECTOR_BUDGET_H_
