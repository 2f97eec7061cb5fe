// Positions, units and distances in arguments and replies. A malformed argument fails the command
// (tree/tree_stop.h).
//
// Pure functions, any thread.
#ifndef KINDRED_GEO_GEO_TEXT_H_
#define KINDRED_GEO_GEO_TEXT_H_

#include <string_view>

#include "geo/geo_point.h"
#include "resp/reply_writer.h"

namespace kindred {

// It is on the grid.
GeoPoint GeoPointArgument(std::string_view longitude, std::string_view latitude);
// M, KM, FT or MI, in meters.
double GeoUnitArgument(std::string_view unit);

void ReplyGeoPoint(const GeoPoint& point, ReplyWriter& reply);
// A string with four decimals, in RESP3 too.
void ReplyGeoDistance(double distance, ReplyWriter& reply);

}  // namespace kindred

#endif  // KINDRED_GEO_GEO_TEXT_H_
