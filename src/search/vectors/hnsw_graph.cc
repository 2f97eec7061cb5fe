#include "vectors/hnsw_graph.h"

// The library's prefetching would fetch only the pointers, and reads beyond its lists.
#define NO_MANUAL_VECTORIZATION
#include <hnswlib/hnswlib.h>

#include <cstring>
#include <stdexcept>

#include "vectors/distance.h"

namespace kindred::search {

namespace {

constexpr size_t kFirstCapacity = 256;
// Of a vector that has moved. Relinking all would cost the cube of M.
constexpr float kRelinkedNeighbors = 32;

class PointerSpace final : public hnswlib::SpaceInterface<double> {
 public:
  explicit PointerSpace(const VectorOptions& options) : options_(options) {}

  size_t get_data_size() override { return sizeof(const char*); }
  void* get_dist_func_param() override { return &options_; }
  hnswlib::DISTFUNC<double> get_dist_func() override {
    return [](const void* a, const void* b, const void* options) {
      return Distance(*static_cast<const VectorOptions*>(options), Follow(a), Follow(b));
    };
  }

 private:
  static const char* Follow(const void* unaligned) {
    const char* vector = nullptr;
    std::memcpy(&vector, unaligned, sizeof(vector));
    return vector;
  }

  VectorOptions options_;
};

}  // namespace

struct HnswGraph::Library {
  explicit Library(const VectorOptions& options)
      : space(std::make_unique<PointerSpace>(options)),
        graph(space.get(), kFirstCapacity, options.m, options.ef_construction) {
    graph.setEf(1);
  }

  std::unique_ptr<hnswlib::SpaceInterface<double>> space;
  hnswlib::HierarchicalNSW<double> graph;
};

HnswGraph::HnswGraph(const VectorOptions& options) : library_(std::make_unique<Library>(options)) {}

HnswGraph::~HnswGraph() = default;

void HnswGraph::Put(size_t slot, const char* vector) try {
  if (is_broken_) return;
  hnswlib::HierarchicalNSW<double>& graph = library_->graph;
  if (slot == graph.cur_element_count) {
    if (slot == graph.max_elements_) graph.resizeIndex(slot + slot / 2);
    return graph.addPoint(&vector, slot);
  }
  // The library's ids are also given in order, so they are the slots.
  if (graph.isMarkedDeleted(slot)) graph.unmarkDelete(slot);
  graph.updatePoint(&vector, slot, kRelinkedNeighbors / graph.maxM0_);
} catch (const std::runtime_error&) {
  is_broken_ = true;
}

void HnswGraph::Erase(size_t slot) {
  if (!is_broken_) library_->graph.markDelete(slot);
}

std::vector<std::pair<double, size_t>> HnswGraph::Nearest(const char* vector, size_t count) const {
  if (is_broken_) return {};
  return library_->graph.searchKnnCloserFirst(&vector, count);
}

}  // namespace kindred::search
