#include <gtest/gtest.h>

#include "command/argument_docs.h"
#include "geo/geo_families.h"
#include "tests/fixtures/fake_keyspace.h"

namespace kindred {
namespace {

// The parameter: whether pages are tiny, and missed at first.
class GeoCommands : public KeyspaceTest, public testing::WithParamInterface<bool> {
 protected:
  GeoCommands() {
    if (GetParam()) pages.bytes_of_page = 64;
    pages.is_cold = GetParam();
    Run({"geoadd", "g", "13.361389", "38.115556", "Palermo", "15.087269", "37.502669", "Catania",
         "17.241510", "38.788135", "edge"});
  }
};
INSTANTIATE_TEST_SUITE_P(Pages, GeoCommands, testing::Bool());

TEST(GeoRows, AreNewAndDocumented) {
  for (const auto family : GeoFamilies()) {
    for (const CommandRow& row : family) {
      EXPECT_NE(row.flags & kFlagCollection, 0u) << row.name;
      EXPECT_FALSE(ParseArgumentDocs(row.arguments).empty()) << row.name;
    }
  }
}

TEST_P(GeoCommands, NumbersAreThoseOfRedis) {
  EXPECT_EQ(Run({"zscore", "g", "Palermo"}), "$16 3479099956230698");
  EXPECT_EQ(Run({"geohash", "g", "Palermo", "no"}), "*2 $11 sqc8b49rny0 $-1");
  EXPECT_EQ(Run({"geodist", "g", "Palermo", "Catania", "km"}), "$8 166.2742");
  EXPECT_EQ(Run({"geopos", "g", "Palermo", "no"}),
            "*2 *2 $20 13.36138933897018433 $20 38.11555639549629859 *-1");
}

TEST_P(GeoCommands, PointOffTheGridAddsNothing) {
  EXPECT_EQ(Run({"geoadd", "g", "1", "1", "a", "1", "86", "b"}),
            "-ERR invalid longitude,latitude pair 1.000000,86.000000");
  EXPECT_EQ(Run({"zcard", "g"}), ":3");
}

TEST_P(GeoCommands, BoxHasCornersThatTheCircleLacks) {
  EXPECT_EQ(Run({"geosearch", "g", "fromlonlat", "15", "37", "byradius", "200", "km", "asc"}),
            "*2 $7 Catania $7 Palermo");
  EXPECT_EQ(Run({"geosearch", "g", "fromlonlat", "15", "37", "bybox", "400", "400", "km", "desc",
                 "count", "1", "withdist"}),
            "*1 *2 $4 edge $8 279.7403");
}

TEST_P(GeoCommands, CountTakesTheNearestUnlessAnyWillDo) {
  EXPECT_EQ(Run({"georadius", "g", "15", "37", "200", "km", "count", "1"}), "*1 $7 Catania");
  EXPECT_EQ(Run({"georadius", "g", "15", "37", "200", "km", "count", "1", "any"}), "*1 $7 Palermo");
}

TEST_P(GeoCommands, LastStoreOptionNamesTheDestination) {
  EXPECT_EQ(Run({"georadiusbymember", "g", "edge", "1", "m", "store", "a", "storedist", "b"}),
            ":1");
  EXPECT_EQ(events, "new:b georadiusstore:b");
  EXPECT_EQ(Run({"zscore", "b", "edge"}), "$1 0");
  EXPECT_EQ(Run({"geosearchstore", "b", "no", "frommember", "x", "byradius", "1", "m"}), ":0");
  EXPECT_EQ(events, "keymiss:no del:b");
  EXPECT_EQ(Run({"georadius_ro", "g", "15", "37", "1", "m", "store", "a"}), "-ERR syntax error");
}

TEST_P(GeoCommands, SearchCrossesTheDateLine) {
  Run({"geoadd", "g", "179.99", "0", "west", "-179.99", "0", "east"});
  EXPECT_EQ(Run({"georadiusbymember", "g", "west", "5", "km", "asc"}), "*2 $4 west $4 east");
}

TEST_P(GeoCommands, APolygonMayBeConcave) {
  EXPECT_EQ(Run({"geosearch", "g", "bypolygon", "4", "12", "40", "15", "35", "18", "40", "15", "37",
                 "asc"}),
            "*2 $7 Palermo $4 edge");
  EXPECT_EQ(Run({"geosearch", "g", "bypolygon", "3", "0", "85", "120", "85", "-120", "85"}), "*0");
  EXPECT_EQ(Run({"geosearch", "g", "bypolygon", "3", "0", "0", "1", "1"}),
            "-ERR GEOSEARCH BYPOLYGON must have at least 3 vertices");
}

}  // namespace
}  // namespace kindred
