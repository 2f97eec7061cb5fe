#include "index/vector_search.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "index/planner.h"
#include "schema/search_limits.h"
#include "tree/tree_stop.h"
#include "vectors/distance.h"

namespace kindred::search {

namespace {

constexpr size_t kWidenings = 4;
constexpr size_t kWideningFactor = 4;
// About so many distances are computed for each neighbor that a graph returns.
constexpr size_t kDistancesPerNeighbor = 8;
constexpr size_t kFirstRangeCount = 64;
// The indexer waits while so many slots are compared.
constexpr size_t kSlotsPerLock = 256;

}  // namespace

VectorSearch::VectorSearch(const IndexDefinition& index, const VectorClause& clause,
                           const IndexView& view, Deadline& deadline)
    : options_(index.fields[clause.field].vector),
      clause_(clause),
      reader_(view.reader),
      deadline_(deadline),
      keys_(index.data_id()),
      set_(view.vectors.SetOf(index, clause.field)) {
  if (!set_->is_complete()) set_ = nullptr;
}

Neighbor VectorSearch::Measure(std::string_view stored) {
  ByteReader in(stored);
  const Lifetime lifetime = Lifetime::Read(in);
  const std::string_view vectors = in.Raw(in.remaining());
  if (vectors.empty() || vectors.size() % options_.bytes() != 0)
    Fail("ERR a vector in the index is damaged");
  return {NearestDistance(options_, clause_.vector, vectors), "", lifetime};
}

std::optional<double> VectorSearch::DistanceOf(std::string_view key,
                                               std::optional<std::string_view> row_value) {
  deadline_.SpendBytes(options_.bytes());
  if (set_ != nullptr) {
    const auto version = row_value ? std::optional(ByteReader(*row_value).U64()) : std::nullopt;
    if (const auto distance = set_->DistanceOf(key, clause_.vector, version)) return distance;
    if (!row_value) return std::nullopt;
  }
  std::string stored;
  if (!reader_.Get(keys_.Vector(clause_.field, key), &stored)) return std::nullopt;
  return Measure(stored).distance;
}

bool VectorSearch::has_graph() const {
  return options_.is_hnsw && !clause_.is_exact && set_ != nullptr && set_->size() > kSelectiveMax;
}

bool VectorSearch::Widen(size_t count,
                         absl::FunctionRef<bool(std::span<const Neighbor>)> is_enough) {
  if (!has_graph()) return false;
  count = std::max(count, clause_.ef);
  const size_t count_max = std::min(set_->size() / kDistancesPerNeighbor, kEfRuntimeMax);
  for (size_t i = 0; i < kWidenings && count <= count_max; ++i, count *= kWideningFactor) {
    deadline_.Spend(count * kDistancesPerNeighbor);
    if (is_enough(set_->Nearest(clause_.vector, count))) return true;
  }
  return false;
}

void VectorSearch::ScanExactly(const double& radius, Visit visit) {
  if (set_ == nullptr) {
    return ScanPrefix(reader_, keys_.Vector(clause_.field, ""),
                      [&](std::string_view key, std::string_view stored) {
                        deadline_.SpendBytes(stored.size());
                        Neighbor neighbor = Measure(stored);
                        if (neighbor.distance > radius) return true;
                        neighbor.key = key;
                        visit(neighbor);
                        return true;
                      });
  }
  std::vector<Neighbor> found;
  for (size_t slot = 0; set_->Scan(clause_.vector, radius, slot, kSlotsPerLock, &found);
       slot += kSlotsPerLock) {
    deadline_.Spend(kSlotsPerLock);
    for (const Neighbor& neighbor : found) visit(neighbor);
    found.clear();
  }
}

void VectorSearch::ForEachInRange(Visit visit) {
  const bool has_found_all = Widen(kFirstRangeCount, [&](std::span<const Neighbor> nearest) {
    if (nearest.empty() || nearest.back().distance <= clause_.radius * (1 + clause_.epsilon))
      return false;
    for (const Neighbor& neighbor : nearest) {
      if (neighbor.distance <= clause_.radius) visit(neighbor);
    }
    return true;
  });
  if (!has_found_all) ScanExactly(clause_.radius, visit);
}

}  // namespace kindred::search
