// Which documents an index takes, and how their values are compared.
#include <gtest/gtest.h>

#include <string>

#include "fmt/format.h"
#include "tests/unit/search/results/search_world.h"

namespace kindred::search {

namespace {

// Of marked documents, and then of the index. The schema has a field "n".
void ExpectMatches(SearchWorld& world, Cases cases, const std::string& options = "") {
  for (const auto& [key, document] : world.documents) world.marks.insert(key);
  for (int round = 0; round < 2; ++round, world.Index()) {
    for (const auto& [query, keys] : cases)
      EXPECT_EQ(world.Find(query, "NOCONTENT SORTBY n " + options), keys) << query;
  }
}

TEST(Tags, AreComparedInLowerCaseAndInFull) {
  SearchWorld world("SCHEMA t TAG n NUMERIC");
  const std::string head(5000, 'x');
  world.Hash("a", {"t", "WEISS,ΟΔΟΣ,fin,Izmir," + head + "a"});
  world.Hash("b", {"t", "Weiß,οδος,ﬁn,İzmir," + head + "b"});
  ExpectMatches(world,
                {{"@t:{weiss}", "[1 a]"},
                 {"@t:{WEIẞ}", "[1 b]"},
                 {"@t:{*ss}", "[1 a]"},
                 {"@t:{οδοσ}", "[1 a]"},
                 {"@t:{fi*}", "[1 a]"},
                 {"@t:{izmir}", "[1 a]"},
                 {"@t:{İZMIR}", "[1 b]"},
                 {"@t:{$p}", "[1 b]"},
                 {"@t:{xx*}", "[2 a b]"}},
                "PARAMS 2 p " + head + "B");
}

TEST(Tags, AreListedWithTheirZeroBytes) {
  SearchWorld world("SCHEMA t TAG");
  const std::string tag("a\0b", 3);
  world.Hash("a", {"t", tag});
  EXPECT_EQ(world.Run({"FT.TAGVALS", "i", "t"}), "[" + tag + "]");
}

TEST(Syntax, FollowsRedisInParametersPatternsAndPlaces) {
  SearchWorld world("SCHEMA t TAG s TEXT g GEO n NUMERIC");
  world.Hash("a", {"t", "new york", "s", "café", "g", "1, 2\n"});
  world.Hash("b", {"t", "us $5", "s", "cafes"});
  ExpectMatches(world,
                {{"@t:{new $q}", "[1 a]"},
                 {"@t:{$p $q}", "[1 a]"},
                 {"@t:{$p*}", "[1 a]"},
                 {"@t:{us $5}", "[1 b]"},
                 {"w'caf?'", "[1 a]"},
                 {"w'*f?s*'", "[1 b]"},
                 {R"(w'c\af*')", "[2 a b]"},
                 {"@n<>1", "Syntax error at offset 3 near >1"},
                 {"@n> =1", "Syntax error at offset 4 near =1"},
                 {"@g:[1 2 1 'km']", "[1 a]"}},
                "PARAMS 4 p new q york");
  EXPECT_EQ(world.Find("-(-cafes)", "WITHSCORES"), world.Find("cafes", "WITHSCORES"));
}

TEST(Slop, CountsTheOtherWordsBetweenTheFirstAndTheLast) {
  SearchWorld world("SCHEMA s TEXT u TEXT n NUMERIC");
  world.Hash("a", {"s", "red foxes", "n", "1"});
  world.Hash("b", {"s", "fox and red"});
  world.Hash("c", {"s", "red old fox big owl"});
  world.Hash("d", {"s", "red red x", "u", "y fox"});
  ExpectMatches(world,
                {{"red fox", "[2 a b]"},
                 {"re* (fox | old)", "[3 a b c]"},
                 {"red @n:[1] fox", "[1 a]"},
                 {"red -owl fox", "[2 a b]"},
                 {"red ~owl", "[3 a b d]"},
                 {"red red", "[1 d]"},
                 {"(red fox)=>{$slop: 1}", "[3 a b c]"},
                 {"(red fox)=>{$slop: 2; $inorder: true}", "[3 a c d]"},
                 {"(owl red fox)=>{$slop: 1}", "[0]"},
                 {"(owl red fox)=>{$slop: 2}", "[1 c]"},
                 {"@s:(red fox) old", "[0]"},
                 {"'red old' fox", "[1 c]"},
                 {"'red fox'=>{$slop: 9}", "[0]"}},
                "SLOP 0");
  ExpectMatches(world, {{"red fox", "[3 a c d]"}, {"-(red fox)", "[1 b]"}}, "INORDER SLOP -1");
  ExpectMatches(world,
                {{"(red old)=>{$slop: 0} owl", "[1 c]"}, {"(red fox)=>{$slop: 0} owl", "[0]"}});
}

TEST(Slop, SetsTheElementsOfAnArrayAHundredApart) {
  SearchWorld world("ON JSON SCHEMA $.s TEXT $.n AS n NUMERIC");
  world.Json("a", R"({"s":["red","fox"]})");
  ExpectMatches(world, {{"(red fox)=>{$slop: 98}", "[0]"}, {"(red fox)=>{$slop: 99}", "[1 a]"}});
}

TEST(IndexFilter, TakesTheDocumentsForWhichItHolds) {
  for (const auto& [filter, keys] : Cases{{"@n>9", "[1 b]"},
                                          {"@age>9", "[1 b]"},
                                          {"@kind!='x'", "[1 b]"},
                                          {"!(@kind=='x')", "[2 b c]"},
                                          {"!exists(@kind)", "[1 c]"},
                                          {"@kind=='x'||@__key=='c'", "[2 a c]"},
                                          {"!startswith(@kind,'x')", "[1 b]"},
                                          {"@kind+1", "[0]"}}) {
    SCOPED_TRACE(filter);
    SearchWorld world(fmt::format("FILTER {} SCHEMA age AS n NUMERIC", filter));
    world.Hash("a", {"age", "9", "kind", "x"});
    world.Hash("b", {"age", "10", "kind", "y"});
    world.Hash("c", {"other", "1"});
    ExpectMatches(world, {{"*", keys}});
  }
}

TEST(IndexFilter, FollowsWritesAndExpiringFields) {
  SearchWorld world("FILTER @on==1 SCHEMA n NUMERIC");
  world.Hash("a", {"on", "1", "n", "1"}).fields[0].expires_ms = 2000;
  world.Hash("b", {"on", "1", "n", "1"});
  ExpectMatches(world, {{"@n:[1]", "[2 a b]"}});
  world.Hash("b", {"on", "0", "n", "1"});
  ExpectMatches(world, {{"@n:[1]", "[1 a]"}});
  world.now_ms = 2000;
  ExpectMatches(world, {{"@n:[1]", "[0]"}});
}

TEST(IndexFilter, ReadsJsonThroughTheSchema) {
  SearchWorld world("ON JSON FILTER @on&&@n<5 SCHEMA $.on AS on TAG $.o.n AS n NUMERIC");
  world.Json("a", R"({"on":true,"o":{"n":1}})");
  world.Json("b", R"({"on":false,"o":{"n":1}})");
  world.Json("c", R"({"on":true,"o":{"n":10}})");
  ExpectMatches(world, {{"*", "[1 a]"}});
}

}  // namespace

}  // namespace kindred::search
