#include "geo/geo_area.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace kindred {
namespace {

constexpr double kHalfEquatorMeters = 20037726.37;

struct Direction {
  int east, north;
};
constexpr Direction kSearchOrder[] = {{0, 0}, {0, 1},  {0, -1}, {1, 0},  {-1, 0},
                                      {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};

// In degrees. They do not wrap around.
struct Bounds {
  double west, east, south, north;
};

Bounds BoundsOf(const std::vector<GeoPoint>& vertices) {
  const auto [west, east] = std::ranges::minmax(vertices, {}, &GeoPoint::longitude);
  const auto [south, north] = std::ranges::minmax(vertices, {}, &GeoPoint::latitude);
  return {west.longitude, east.longitude, south.latitude, north.latitude};
}

// A point is inside if an odd number of edges passes to the east of it.
bool Encloses(const std::vector<GeoPoint>& vertices, const GeoPoint& point) {
  size_t crossings = 0;
  GeoPoint previous = vertices.back();
  for (const GeoPoint& from : vertices) {
    const GeoPoint to = std::exchange(previous, from);
    if ((from.latitude > point.latitude) == (to.latitude > point.latitude)) continue;
    const double east = (to.longitude - from.longitude) * (point.latitude - from.latitude) /
                        (to.latitude - from.latitude);
    if (point.longitude < from.longitude + east) ++crossings;
  }
  return crossings % 2 == 1;
}

// The area spans the most degrees of longitude at its edge that is nearer to the pole.
Bounds BoundsOf(const GeoArea& area) {
  if (!area.vertices.empty()) return BoundsOf(area.vertices);
  const auto [longitude, latitude] = area.center;
  const double up = area.half_height_m / kEarthRadiusMeters / kRadiansPerDegree;
  const double polar_edge = (std::abs(latitude) + up) * kRadiansPerDegree;
  const double across =
      area.half_width_m / kEarthRadiusMeters / std::cos(polar_edge) / kRadiansPerDegree;
  return {longitude - across, longitude + across, latitude - up, latitude + up};
}

// A level whose cells are at least about as large as the area's reach. They narrow near the poles.
int EstimatedLevel(const GeoArea& area) {
  double reach_m =
      area.is_box ? std::hypot(area.half_width_m, area.half_height_m) : area.half_width_m;
  if (reach_m == 0) return GeoCell::kLevelMax;
  int level = -1;
  while (reach_m < kHalfEquatorMeters) {
    reach_m *= 2;
    ++level;
  }
  if (std::abs(area.center.latitude) > 66) --level;
  if (std::abs(area.center.latitude) > 80) --level;
  return std::clamp(level, 1, GeoCell::kLevelMax);
}

bool ReachesBeyondNeighbors(const Bounds& bounds, const GeoCell& cell) {
  return bounds.north > cell.Neighbor(0, 1).NorthEast().latitude ||
         bounds.south < cell.Neighbor(0, -1).SouthWest().latitude ||
         bounds.east > cell.Neighbor(1, 0).NorthEast().longitude ||
         bounds.west < cell.Neighbor(-1, 0).SouthWest().longitude;
}

// Whether the bounds end inside the cell on the way to that neighbor.
bool EndsBefore(const Bounds& bounds, const GeoCell& cell, Direction direction) {
  const GeoPoint low = cell.SouthWest(), high = cell.NorthEast();
  return (direction.north > 0 && bounds.north < high.latitude) ||
         (direction.north < 0 && bounds.south > low.latitude) ||
         (direction.east > 0 && bounds.east < high.longitude) ||
         (direction.east < 0 && bounds.west > low.longitude);
}

}  // namespace

GeoArea GeoArea::Polygon(std::vector<GeoPoint> vertices) {
  double x = 0, y = 0, z = 0;
  for (const auto [longitude, latitude] : vertices) {
    x += std::cos(latitude * kRadiansPerDegree) * std::cos(longitude * kRadiansPerDegree);
    y += std::cos(latitude * kRadiansPerDegree) * std::sin(longitude * kRadiansPerDegree);
    z += std::sin(latitude * kRadiansPerDegree);
  }
  GeoArea area;
  area.center = {std::atan2(y, x) / kRadiansPerDegree,
                 std::atan2(z, std::hypot(x, y)) / kRadiansPerDegree};
  const auto [west, east, south, north] = BoundsOf(vertices);
  area.half_width_m = area.half_height_m =
      std::max({area.center.MetersTo({west, south}), area.center.MetersTo({west, north}),
                area.center.MetersTo({east, south}), area.center.MetersTo({east, north})});
  area.vertices = std::move(vertices);
  return area;
}

std::optional<double> GeoArea::MetersIfInside(const GeoPoint& point) const {
  if (!vertices.empty())
    return Encloses(vertices, point) ? std::optional(center.MetersTo(point)) : std::nullopt;
  if (is_box) {
    // The width is measured at the latitude of the point.
    if (point.MetersTo({point.longitude, center.latitude}) > half_height_m) return std::nullopt;
    if (point.MetersTo({center.longitude, point.latitude}) > half_width_m) return std::nullopt;
  }
  const double distance_m = center.MetersTo(point);
  if (!is_box && distance_m > half_width_m) return std::nullopt;
  return distance_m;
}

std::vector<GeoCell> GeoArea::Cells() const {
  const Bounds bounds = BoundsOf(*this);
  // A polygon around a pole has its center off the grid.
  const GeoPoint start = {
      std::clamp(center.longitude, -GeoPoint::kLongitudeMax, GeoPoint::kLongitudeMax),
      std::clamp(center.latitude, -GeoPoint::kLatitudeMax, GeoPoint::kLatitudeMax)};
  GeoCell middle = GeoCell::Of(start, EstimatedLevel(*this));
  if (middle.level > 1 && ReachesBeyondNeighbors(bounds, middle))
    middle = GeoCell::Of(start, middle.level - 1);
  // A wide polygon can span more degrees than its size in meters suggests.
  while (!vertices.empty() && middle.level > 1 && ReachesBeyondNeighbors(bounds, middle))
    middle = GeoCell::Of(start, middle.level - 1);
  std::vector<GeoCell> cells;
  for (const Direction direction : kSearchOrder) {
    // At level 1 the area may reach over a pole, where the bounds mean nothing.
    if (middle.level > 1 && EndsBefore(bounds, middle, direction)) continue;
    const GeoCell cell = middle.Neighbor(direction.east, direction.north);
    if (std::ranges::find(cells, cell) == cells.end()) cells.push_back(cell);
  }
  return cells;
}

}  // namespace kindred
