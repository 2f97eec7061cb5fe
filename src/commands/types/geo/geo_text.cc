#include "geo/geo_text.h"

#include <string>

#include "base/number.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {

GeoPoint GeoPointArgument(std::string_view longitude, std::string_view latitude) {
  const GeoPoint point = {ScoreArgument(longitude), ScoreArgument(latitude)};
  if (point.IsOnGrid()) return point;
  Fail(fmt::format("ERR invalid longitude,latitude pair {:f},{:f}", point.longitude,
                   point.latitude));
}

double GeoUnitArgument(std::string_view unit) {
  if (SameWord(unit, "m")) return 1;
  if (SameWord(unit, "km")) return 1000;
  if (SameWord(unit, "ft")) return 0.3048;
  if (SameWord(unit, "mi")) return 1609.34;
  Fail("ERR unsupported unit provided. please use M, KM, FT, MI");
}

// Redis 7.2 prints 17 decimals here, not the shortest digits that ReplyWriter::Double has.
void ReplyGeoPoint(const GeoPoint& point, ReplyWriter& reply) {
  reply.Array(2);
  for (const double degrees : {point.longitude, point.latitude}) {
    const std::string text = FormatLongDouble(degrees);
    reply.protocol() == 2 ? reply.Bulk(text) : reply.Raw(fmt::format(",{}\r\n", text));
  }
}

void ReplyGeoDistance(double distance, ReplyWriter& reply) {
  reply.Bulk(fmt::format("{:.4f}", distance));
}

}  // namespace kindred
