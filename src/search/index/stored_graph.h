// Keeps HNSW graphs in the store, so that a restart need not insert every vector again. Behind
// IndexKeys::Graph come
//
//   (nothing)             -> copy:u8 parts:u32
//   copy:u8 number:u32    -> hash:u64 part          vectors/vector_set.h
//
// The copies 0 and 1 take turns: the batch with the last part of one deletes the other. A graph may
// be older than the vectors. One that is damaged is built again.
//
// For the thread that changes the index.
#ifndef KINDRED_INDEX_STORED_GRAPH_H_
#define KINDRED_INDEX_STORED_GRAPH_H_

#include <cstddef>

#include "index/index_store.h"
#include "schema/index_definition.h"
#include "vectors/vector_cache.h"

namespace kindred::search {

// Any thread.
bool HasGraphToSave(const IndexDefinition& index, VectorCache& vectors);
// The batch is to be stored before the next call.
void SaveGraphPart(const IndexDefinition& index, IndexReader& reader, IndexBatch& batch,
                   VectorCache& vectors);
// False: there was none. REQUIRES: set.is_restoring()
bool RestoreGraphPart(const IndexDefinition& index, size_t field, IndexReader& reader,
                      VectorSet& set);

}  // namespace kindred::search

#endif  // KINDRED_INDEX_STORED_GRAPH_H_
