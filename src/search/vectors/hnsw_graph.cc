#include "vectors/hnsw_graph.h"

// The library's prefetching would fetch only the pointers, and reads beyond its lists.
#define NO_MANUAL_VECTORIZATION
#include <hnswlib/hnswlib.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <limits>
#include <optional>
#include <stdexcept>

#include "vectors/distance.h"

namespace kindred::search {

namespace {

constexpr size_t kFirstCapacity = 256;
// Of the links of a vector that moves, so many are offered to each neighbor that it leaves.
constexpr size_t kBypassCandidatesMax = 32;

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

  std::span<uint32_t> Links(size_t slot, int layer) const {
    hnswlib::linklistsizeint* const list = graph.get_linklist_at_level(slot, layer);
    return {list + 1, graph.getListCount(list)};
  }

  void MakeRoom() {
    if (graph.cur_element_count == graph.max_elements_)
      graph.resizeIndex(graph.max_elements_ * 3 / 2);
  }

  bool HasLink(uint32_t from, uint32_t to, int layer) const {
    return std::ranges::count(Links(from, layer), to) > 0;
  }

  std::optional<uint32_t> NearestTo(uint32_t slot, std::span<const uint32_t> candidates,
                                    auto fits) const {
    std::optional<uint32_t> nearest;
    double least = std::numeric_limits<double>::infinity();
    for (const uint32_t other :
         candidates.last(std::min(candidates.size(), kBypassCandidatesMax))) {
      if (other == slot || !fits(other)) continue;
      const double distance =
          graph.fstdistfunc_(graph.getDataByInternalId(slot), graph.getDataByInternalId(other),
                             graph.dist_func_param_);
      if (distance >= least) continue;
      least = distance;
      nearest = other;
    }
    return nearest;
  }

  // Each neighbor of `slot` gets links to and from the nearest other neighbors, in place of those
  // that it loses. The library's updatePoint chooses all their links anew, which costs several
  // insertions.
  void Bypass(uint32_t slot, int layer) const {
    const std::span<const uint32_t> neighbors = Links(slot, layer);
    const size_t links_max = layer == 0 ? graph.maxM0_ : graph.maxM_;
    std::vector<uint32_t> reached;
    for (const uint32_t from : neighbors) {
      const std::span<uint32_t> links = Links(from, layer);
      const auto link = std::ranges::find(links, slot);
      if (link == links.end()) continue;
      const auto is_new = [&](uint32_t to) { return !HasLink(from, to, layer); };
      *link = NearestTo(from, neighbors, is_new).value_or(slot);
      reached.push_back(*link);
    }
    for (const uint32_t to : neighbors) {
      if (std::ranges::count(reached, to) > 0) continue;
      const std::optional<uint32_t> from = NearestTo(to, neighbors, [&](uint32_t other) {
        return Links(other, layer).size() < links_max && !HasLink(other, to, layer);
      });
      if (!from) continue;
      graph.setListCount(graph.get_linklist_at_level(*from, layer), Links(*from, layer).size() + 1);
      Links(*from, layer).back() = to;
    }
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
    library_->MakeRoom();
    return graph.addPoint(&vector, slot);
  }
  // The library's ids are also given in order, so they are the slots.
  if (graph.isMarkedDeleted(slot)) graph.unmarkDelete(slot);
  const int top = graph.element_levels_[slot];
  for (int layer = 0; layer <= top; ++layer) library_->Bypass(slot, layer);
  // In a graph that has grown, a vector has gained links from later ones. So that it keeps its
  // recall, one that moves takes more than M at once. Only the lowest layer has room for them.
  if (top == 0) graph.M_ = graph.maxM_ * 3 / 2;
  graph.repairConnectionsForUpdate(&vector, graph.enterpoint_node_, slot, top, graph.maxlevel_);
  graph.M_ = graph.maxM_;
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

std::span<const uint32_t> HnswGraph::LinksOf(size_t slot) const { return library_->Links(slot, 0); }

void HnswGraph::WriteLinks(size_t slot, ByteWriter& out) const {
  const int top = library_->graph.element_levels_[slot];
  out.U8(top);
  for (int layer = 0; layer <= top; ++layer) {
    out.Varint(library_->Links(slot, layer).size());
    for (const uint32_t link : library_->Links(slot, layer)) out.Varint(link);
  }
}

// It sets what addPoint does. The library's own loadIndex needs a file, and trusts it.
void HnswGraph::ReadLinks(const char* vector, ByteReader& in) {
  library_->MakeRoom();
  hnswlib::HierarchicalNSW<double>& graph = library_->graph;
  const size_t slot = graph.cur_element_count++;
  std::memset(graph.get_linklist0(slot), 0, graph.size_data_per_element_);
  std::memcpy(graph.getDataByInternalId(slot), &vector, sizeof(vector));
  graph.setExternalLabel(slot, slot);
  graph.label_lookup_[slot] = slot;
  const int top = in.U8();
  if (top > 0) {
    graph.linkLists_[slot] = static_cast<char*>(std::calloc(top, graph.size_links_per_element_));
    if (graph.linkLists_[slot] == nullptr) return in.Fail();
  }
  graph.element_levels_[slot] = top;
  if (top > graph.maxlevel_) {
    graph.maxlevel_ = top;
    graph.enterpoint_node_ = slot;
  }
  for (int layer = 0; layer <= top; ++layer) {
    const uint64_t count = in.Varint();
    if (count > (layer == 0 ? graph.maxM0_ : graph.maxM_)) return in.Fail();
    graph.setListCount(graph.get_linklist_at_level(slot, layer), count);
    for (uint32_t& link : library_->Links(slot, layer)) link = in.Varint();
  }
}

bool HnswGraph::CheckLinks() const {
  const std::vector<int>& tops = library_->graph.element_levels_;
  const size_t count = library_->graph.cur_element_count;
  for (size_t slot = 0; slot < count; ++slot) {
    for (int layer = 0; layer <= tops[slot]; ++layer) {
      for (const uint32_t link : library_->Links(slot, layer)) {
        if (link >= count || link == slot || tops[link] < layer) return false;
      }
    }
  }
  return true;
}

}  // namespace kindred::search
