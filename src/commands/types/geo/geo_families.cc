#include "geo/geo_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> GeoFamilies() {
  return {GeoPointCommands(), GeoSearchCommands()};
}

}  // namespace kindred
