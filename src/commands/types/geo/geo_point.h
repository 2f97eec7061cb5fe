// Positions on the earth, and the grid that turns them into the scores of a sorted set. The numbers
// are Redis's, because clients see them: the earth is a sphere, and the grid ends where the Web
// Mercator projection does.
//
//   score := the bits of a cell's column and row at level 26, interleaved, the column's first
//
// Plain values, any thread.
#ifndef KINDRED_GEO_GEO_POINT_H_
#define KINDRED_GEO_GEO_POINT_H_

#include <cstdint>
#include <numbers>
#include <string>

namespace kindred {

inline constexpr double kEarthRadiusMeters = 6372797.560856;
inline constexpr double kRadiansPerDegree = std::numbers::pi / 180;

// In degrees.
struct GeoPoint {
  static constexpr double kLongitudeMax = 180;
  static constexpr double kLatitudeMax = 85.05112878;

  double longitude = 0;
  double latitude = 0;

  // The middle of that cell. Any score gives a point on the grid.
  static GeoPoint OfScore(double score);

  bool IsOnGrid() const;
  // REQUIRES: IsOnGrid()
  double Score() const;
  // The standard text of 11 characters, whose grid reaches the poles. REQUIRES: IsOnGrid()
  std::string Geohash() const;
  // Along a great circle, by the haversine formula.
  double MetersTo(const GeoPoint& other) const;
};

// At level n the grid has 2^n columns and as many rows. A point on its eastern or northern edge
// lies in one more column or row.
struct GeoCell {
  static constexpr int kLevelMax = 26;

  uint32_t column = 0;
  uint32_t row = 0;
  int level = kLevelMax;

  // REQUIRES: point.IsOnGrid()
  static GeoCell Of(const GeoPoint& point, int level);

  GeoPoint SouthWest() const;
  GeoPoint NorthEast() const;
  // `east` and `north` are -1, 0 or 1. It wraps around at the edges of the grid.
  GeoCell Neighbor(int east, int north) const;
  // The scores of its points are from the first up to, but without, the end.
  double FirstScore() const;
  double EndScore() const;

  bool operator==(const GeoCell&) const = default;
};

}  // namespace kindred

#endif  // KINDRED_GEO_GEO_POINT_H_
