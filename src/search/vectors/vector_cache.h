// The vectors and graphs that a node has in memory, for all its indexes, within one budget. A field
// that is still loading, or does not fit, is searched exactly from the store.
//
// Any thread. No method waits for a search or an insertion.
#ifndef KINDRED_VECTORS_VECTOR_CACHE_H_
#define KINDRED_VECTORS_VECTOR_CACHE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <utility>

#include "base/mutex.h"
#include "schema/index_definition.h"
#include "vectors/vector_budget.h"

namespace kindred::search {

class VectorSet;

class VectorCache {
 public:
  explicit VectorCache(size_t bytes_max) { set_bytes_max(bytes_max); }

  void set_bytes_max(size_t bytes) { budget_.limit = bytes; }
  size_t bytes() const { return budget_.used; }
  size_t BytesOf(uint64_t index_id) const;

  // True after a start, for a new index, and whenever a graph is to be rebuilt.
  bool NeedsLoading(const IndexDefinition& index);
  // Frees what belongs to other indexes than these, which may take long.
  void Retain(std::span<const uint64_t> index_ids);

  // It must not outlive the cache. REQUIRES: it is a vector field
  std::shared_ptr<VectorSet> SetOf(const IndexDefinition& index, size_t field);
  // Replaces that set if it has a successor. For the thread that changes it.
  void Renew(const IndexDefinition& index, size_t field);

 private:
  VectorBudget budget_;
  mutable Mutex mutex_;
  std::map<std::pair<uint64_t, size_t>, std::shared_ptr<VectorSet>> sets_ GUARDED_BY(mutex_);
};

}  // namespace kindred::search

#endif  // KINDRED_VECTORS_VECTOR_CACHE_H_
