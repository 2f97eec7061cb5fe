// A circle, a box or a polygon on the earth, and the cells of the grid in which to look for its
// points.
//
// A plain value, any thread.
#ifndef KINDRED_GEO_GEO_AREA_H_
#define KINDRED_GEO_GEO_AREA_H_

#include <optional>
#include <vector>

#include "geo/geo_point.h"

namespace kindred {

struct GeoArea {
  GeoPoint center;
  bool is_box = false;
  // From the center to the edge. Both are the radius of a circle, or of one around a polygon.
  double half_width_m = 0;
  double half_height_m = 0;
  // Of a polygon. Its edges are straight in degrees, so none crosses the 180th meridian.
  std::vector<GeoPoint> vertices;

  // Its center is the mean of the vertices on the sphere.
  static GeoArea Polygon(std::vector<GeoPoint> vertices);

  // The distance from the center. Nothing: the point is outside.
  std::optional<double> MetersIfInside(const GeoPoint& point) const;
  // The cell of the center and up to eight around it, each once. Their size and order are Redis's,
  // since they decide the order of a reply that is not sorted.
  std::vector<GeoCell> Cells() const;
};

}  // namespace kindred

#endif  // KINDRED_GEO_GEO_AREA_H_
