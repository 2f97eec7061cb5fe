// The arguments of GEOSEARCH, GEORADIUS and their variants.
//
// A plain value, any thread.
#ifndef KINDRED_GEO_GEO_QUERY_H_
#define KINDRED_GEO_GEO_QUERY_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "command/row.h"
#include "geo/geo_area.h"
#include "sorted_sets/sorted_set.h"

namespace kindred {

struct GeoQuery {
  enum class Form : uint8_t {
    kRadius,          // key longitude latitude radius unit option*
    kRadiusByMember,  // key member radius unit option*
    kSearch,          // key option*, behind a destination if it may store
  };

  // A member that stands for the center is looked up in `set`, which is null if the key does not
  // exist. Fails the command if the arguments are malformed (tree/tree_stop.h).
  static GeoQuery Parse(Form form, bool may_store, Args args, SortedSet* set);

  // How many things are told of a member besides its name.
  size_t extras() const { return size_t{with_distance} + with_hash + with_point; }

  GeoArea area;
  double unit_m = 1;
  std::optional<Tree::Order> order;  // by distance
  uint64_t count = 0;                // 0: all
  bool takes_any = false;            // the first `count` that are found, not the nearest
  bool with_distance = false;
  bool with_hash = false;
  bool with_point = false;
  bool stores = false;
  bool stores_distance = false;  // as the score
};

}  // namespace kindred

#endif  // KINDRED_GEO_GEO_QUERY_H_
