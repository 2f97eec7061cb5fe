// A hierarchical navigable small world graph (Malkov and Yashunin, 2016), by hnswlib. It holds
// pointers to the vectors, so growing it does not copy them. Slots are numbered from 0, without
// gaps. An erased one stays in the graph as a waypoint until it is used again.
//
// Searches may run at the same time as each other, but not as a change.
#ifndef KINDRED_VECTORS_HNSW_GRAPH_H_
#define KINDRED_VECTORS_HNSW_GRAPH_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "schema/index_definition.h"

namespace kindred::search {

class HnswGraph {
 public:
  // Estimates of its memory. The library has a table of 65,536 mutexes.
  static constexpr size_t kEmptyBytes = size_t{2560} << 10;
  static size_t BytesPerSlot(const VectorOptions& options) { return 12 * options.m + 160; }

  explicit HnswGraph(const VectorOptions& options);
  ~HnswGraph();

  // The library throws if it finds its links inconsistent. The graph then finds nothing any more,
  // which leaves all queries to the exact search.
  //
  // `vector` stays in place as long as the graph, and changes only just before another Put.
  void Put(size_t slot, const char* vector);
  void Erase(size_t slot);
  // Distances and slots, the nearest first. `count` is also the width of the search, "ef".
  std::vector<std::pair<double, size_t>> Nearest(const char* vector, size_t count) const;

  bool is_broken() const { return is_broken_; }

  // links := top_layer:u8 (count:varint slot:varint*)+
  void WriteLinks(size_t slot, ByteWriter& out) const;
  // Appends a slot with those links. From then on only this and Erase may be called, until
  // CheckLinks has returned true.
  void ReadLinks(const char* vector, ByteReader& in);
  bool CheckLinks() const;
  // In the lowest layer.
  std::span<const uint32_t> LinksOf(size_t slot) const;

 private:
  struct Library;
  const std::unique_ptr<Library> library_;
  bool is_broken_ = false;
};

}  // namespace kindred::search

#endif  // KINDRED_VECTORS_HNSW_GRAPH_H_
