// Keeps an index up to date. Calls for one index must not overlap, and the reader of each must see
// the batches of all before it. Queries may run meanwhile. For worker threads.
#ifndef KINDRED_INDEX_INDEX_WRITER_H_
#define KINDRED_INDEX_INDEX_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <span>

#include "index/index_store.h"
#include "schema/document.h"
#include "vectors/vector_cache.h"

namespace kindred::search {

// Replaces what the index has for these keys. `vectors` changes at once, so if the batch is not
// stored, the keys must stay marked. REQUIRES: no key is there twice
// It passes over keys that the index does not cover. Returns by how many the rows have grown.
int64_t UpdateIndex(const IndexDefinition& index, std::span<const KeyedDocument> documents,
                    IndexReader& reader, IndexBatch& batch, VectorCache& vectors);

// Brings up to `count_max` stored vectors into memory. To be called while
// VectorCache::NeedsLoading.
void LoadVectors(const IndexDefinition& index, size_t count_max, IndexReader& reader,
                 VectorCache& vectors);

}  // namespace kindred::search

#endif  // KINDRED_INDEX_INDEX_WRITER_H_
