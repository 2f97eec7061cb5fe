// What one node answers a query from. Everything that it refers to outlives the query.
#ifndef KINDRED_INDEX_INDEX_VIEW_H_
#define KINDRED_INDEX_INDEX_VIEW_H_

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "index/index_store.h"
#include "schema/document.h"
#include "vectors/vector_cache.h"

namespace kindred::search {

struct IndexView {
  // A snapshot, or else a document that changes during the query could be missed.
  IndexReader& reader;
  VectorCache& vectors;
  // These are tested directly, and what the index has for their keys is ignored. No key is there
  // twice. The conditions below apply to them too, and so do the index's prefixes.
  std::span<const KeyedDocument> marked;
  // Whether this node answers for the key, and the user may read it.
  std::function<bool(std::string_view key)> accepts;
  uint64_t now_ms = 0;
  uint64_t time_min = 0;  // documents with an earlier time are flushed
  // Asked every few hundred steps. True ends the query with a timeout.
  std::function<bool()> is_late;
  // For FT.INFO: below 1 while existing keys are still being indexed.
  double fraction_built = 1;
  // What `accepts` says of all keys in a slot. Null if that is not the same for all of them.
  std::function<bool(uint16_t slot)> accepts_slot = nullptr;
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_INDEX_VIEW_H_
