#include <gtest/gtest.h>

#include <string>

#include "schema/index_path.h"
#include "tests/unit/search/results/search_world.h"

namespace kindred::search {

namespace {

// Each case is asked of marked documents, and then of the index.
void ExpectKeys(SearchWorld& world, Cases cases, const std::string& options = "") {
  for (int round = 0; round < 2; ++round, world.Index()) {
    for (const auto& [query, keys] : cases)
      EXPECT_EQ(world.Find(query, "NOCONTENT " + options), keys) << query;
  }
}

TEST(Query, FindsTags) {
  SearchWorld world("SCHEMA t TAG INDEXEMPTY INDEXMISSING c TAG SEPARATOR ; CASESENSITIVE");
  world.Hash("a", {"t", " New York , ann@x.org", "c", "A,B;C"});
  world.Hash("b", {"t", "STRASSE,,a*b"});
  world.Hash("c", {"c", "c"});
  ExpectKeys(world,
             {{"@t:{new  york}", "[1 a]"},
              {R"(@t:{ann\@x\.org})", "[1 a]"},
              {R"(@t:{"ann@x.org"})", "[1 a]"},
              {"@t:{ Strasse | nothing }", "[1 b]"},
              {"@t:{Straße}", "[0]"},
              {"@t:{ne*}", "[1 a]"},
              {"@t:{*sse}", "[1 b]"},
              {"@t:{*or*}", "[1 a]"},
              {R"(@t:{a\**})", "[1 b]"},
              {"@t:{w'n?w*k'}", "[1 a]"},
              {"@t:{''}", "[1 b]"},
              {"@t:{$p}", "[1 a]"},
              {"ismissing(@t)", "[1 c]"},
              {R"(@c:{A\,B})", "[1 a]"},
              {"@c:{c}", "[1 c]"}},
             "PARAMS 2 p ann@x.org");
  EXPECT_EQ(world.Run({"FT.TAGVALS", "i", "c"}), "[A,B C c]");
}

TEST(Query, FindsNumbersAndPlaces) {
  SearchWorld world("SCHEMA n NUMERIC g GEO");
  world.Hash("a", {"n", "-1.5", "g", "13.4,52.5"});
  world.Hash("b", {"n", "-0", "g", "180,0"});
  world.Hash("c", {"n", "1e3", "g", "-179.99 0"});
  ExpectKeys(world,
             {{"@n:[-inf (0]", "[1 a]"},
              {"@n:[0 +inf]", "[2 b c]"},
              {"@n:[(-1.5 (1E+3]", "[1 b]"},
              {"@n:[-.5 .5]", "[1 b]"},
              {"@n:[2 1]", "[0]"},
              {"@n>=0 @n!=1000", "[1 b]"},
              {"@n == -$p", "[1 a]"},
              {"@g:[13.4 52.4 12 km]", "[1 a]"},
              {"@g:[13.4 52.4 11 km]", "[0]"},
              {"@g:[179.99 0 2 mi]", "[2 b c]"},
              {"@g:[0 0 inf m]", "[3 a b c]"}},
             "PARAMS 2 p 1.5");
  EXPECT_EQ(world.Find("*", "NOCONTENT FILTER n (0 inf GEOFILTER g 180 0 9 km"), "[1 c]");
  EXPECT_EQ(world.Find("*", "NOCONTENT INKEYS 2 b x"), "[1 b]");
}

TEST(Query, FindsWords) {
  SearchWorld world("SCHEMA s TEXT u TEXT NOSTEM n NUMERIC");
  world.Hash("a", {"s", "Running in the\nrain", "u", "ΣΟΦΟΣ dogs"});
  world.Hash("b", {"s", R"(rain, runs e\-mail)"});
  ExpectKeys(world,
             {{"run", "[2 a b]"},
              {"dog", "[0]"},
              {"σοφος", "[1 a]"},
              {R"("running in the rain")", "[1 a]"},
              {R"("rain running")", "[0]"},
              {R"("run")", "[0]"},
              {"the", "[0]"},
              {"the dogs", "[1 a]"},
              {"%dog% %sdogs% %σοφxς%", "[1 a]"},
              {"%dgos%", "[0]"},
              {"%%dgos%%", "[1 a]"},
              {"runn*", "[1 a]"},
              {"*uns", "[1 b]"},
              {R"(e\-mail)", "[1 b]"},
              {"@s:dogs", "[0]"},
              {"@s|u:(dogs rain)", "[1 a]"},
              {"rain ~dogs", "[2 a b]"}},
             "SORTBY n");
  EXPECT_EQ(world.Find("runs", "NOCONTENT VERBATIM"), "[1 b]");
  EXPECT_EQ(world.Find("dogs", "NOCONTENT INFIELDS 1 s"), "[0]");
  EXPECT_EQ(world.Find("rain $p", "PARAMS 2 p the"), "[0]");
  EXPECT_EQ(world.Find("running"), "[2 a b]");
  EXPECT_EQ(world.Find("runs"), "[2 b a]");
  EXPECT_EQ(world.Find("runs ~dogs=>{$weight: 9}"), "[2 a b]");
}

TEST(Query, SplitsNumbersAndParametersAsItDoesDocuments) {
  SearchWorld world("SCHEMA s TEXT");
  world.Hash("a", {"s", "green tea 3.14 v1.2 10.0.0.1 covid-19"});
  world.Hash("b", {"s", "tea 3"});
  for (const char* query : {"3.14", "v1.2", "10.0.0.1", "covid-19", "$v"})
    EXPECT_EQ(world.Find(query, "NOCONTENT", "the teas, | -green"), "[1 a]") << query;
}

TEST(Query, TheDialectsDifferInPrecedence) {
  SearchWorld world("SCHEMA s TEXT u TEXT n NUMERIC");
  world.Hash("a", {"s", "red fox"});
  world.Hash("b", {"s", "red", "u", "fox"});
  world.Hash("c", {"s", "fox"});
  world.Hash("d", {"s", "owl"});
  ExpectKeys(world,
             {{"@s:red fox", "[1 a]"},
              {"-red fox", "[2 c d]"},
              {"(red) fox | owl", "[2 a b]"},
              {"red fox | owl", "[3 a b d]"},
              {"@s:'fox red'", "[1 a]"},
              {"@x:{y}", "[0]"}},
             "SORTBY n DIALECT 1");
  ExpectKeys(world,
             {{"@s:red fox", "[2 a b]"},
              {"-red fox", "[1 c]"},
              {"(red) fox | owl", "[3 a b d]"},
              {"@s:'fox red'", "[0]"},
              {"@x:{y}", "Unknown field at offset 2 near x"}},
             "SORTBY n");
}

TEST(Query, ReadsAPathWithoutItsDotOrDollarAlikeEverywhere) {
  for (const std::string path : {"$city", "city", ".city", "['city']", "$.city"}) {
    SearchWorld world("ON JSON FILTER @c!='Rome' SCHEMA " + path + " AS c TAG");
    world.Json("a", R"({"city":"Oslo","$city":"Bern"})");
    world.Json("b", R"({"city":"Rome"})");
    ExpectKeys(world, {{"@c:{Oslo}", "[1 a]"}, {"@c:{Bern}", "[0]"}, {"*", "[1 a]"}});
    EXPECT_EQ(world.Find("*", "RETURN 3 c $city city"), "[1 a [c Oslo $city Oslo]]") << path;
    EXPECT_EQ(world.Find("*", "RETURN 1 c DIALECT 3"), R"([1 a [c ["Oslo"]]])") << path;
    EXPECT_EQ(world.Aggregate("LOAD 1 $city"), "[1 [$city Oslo]]") << path;
    EXPECT_EQ(RevisionOfData(*world.index()) == 0, path == "$.city") << path;
    EXPECT_TRUE(
        world.catalog.Apply(Views(Split("FT.ALTER i SCHEMA ADD " + path + " TAG")), 2).ok());
  }
}

TEST(Query, FindsAndReturnsPartsOfJson) {
  SearchWorld world("ON JSON SCHEMA $.t AS t TAG $.o[*].n AS n NUMERIC $.s AS s TEXT");
  world.Json("a", R"({"t":["x,y",true,null],"o":[{"n":1},{"n":2.5}],"s":["red","fox"]})");
  world.Json("b", R"({"t":7})");
  ExpectKeys(world, {{"*", "[1 a]"},
                     {"@t:{x}", "[0]"},
                     {"@t:{true}", "[1 a]"},
                     {"@n:[0 9]", "[1 a]"},
                     {"red fox", "[1 a]"},
                     {"'red fox'", "[0]"}});
  EXPECT_EQ(world.Find("*", "RETURN 6 n $.o[1] AS last $.s[0] $.none"),
            R"([1 a [n 1 last {"n":2.5} $.s[0] red]])");
}

TEST(Query, RepliesInBothProtocols) {
  SearchWorld world("SCHEMA s TEXT SORTABLE");
  world.Hash("a", {"s", "Fox"});
  world.Hash("b", {"s", "ant"});
  world.Hash("c", {"x", "1"});
  EXPECT_EQ(world.Find("*", "SORTBY s DESC WITHSORTKEYS"),
            "[3 a $fox [s Fox] b $ant [s ant] c nil [x 1]]");
  EXPECT_EQ(world.Find("*", "SORTBY s LIMIT 1 1 RETURN 0"), "[3 a]");
  world.protocol = 3;
  EXPECT_EQ(world.Find("fox", "WITHSCORES"),
            "{attributes [] format STRING results [{id a score 0.8143 extra_attributes {s Fox} "
            "values []}] total_results 1 warning []}");
}

TEST(Query, LeavesOutAFetchedDocumentThatNoLongerMatches) {
  SearchWorld world("SCHEMA t TAG");
  for (const char* key : {"a", "b", "c"}) world.Hash(key, {"t", "x"});
  world.before_merge = [&](Words&) {
    world.Hash("a", {"t", "y"});
    world.Delete("b");
  };
  EXPECT_EQ(world.Find("@t:{x}", ""), "[1 c [t x]]");
}

TEST(Query, NamesWhatItRefuses) {
  SearchWorld world("SCHEMA s TEXT t TAG");
  ExpectKeys(world, {{"@g:[WITHIN $p]", "ERR GEOSHAPE is not supported"},
                     {"(a b)=>{$phonetic: true}", "ERR the attribute $phonetic is not supported"},
                     {"@t:{x", "Syntax error at offset 5 near the end"},
                     {"@s:{x}", "Expected a TAG field at offset 2 near s"},
                     {"@s:*", "Syntax error at offset 4 near *"},
                     {"$p", "No such parameter `p`"}});
  EXPECT_EQ(world.Find("*", "SUMMARIZE"), "ERR SUMMARIZE is not supported");
  EXPECT_EQ(world.Find("fox", "SCORER HAMMING"), "ERR SCORER HAMMING is not supported");
  EXPECT_EQ(world.Find(std::string(100'000, '(')),
            "ERR the limit of 512 levels in a query is exceeded");
  std::string tags = "@t:{x";
  for (int i = 0; i < 70'000; ++i) tags += "|x";
  EXPECT_EQ(world.Find(tags + "}"), "ERR the limit of 65536 terms in a query is exceeded");
}

}  // namespace

}  // namespace kindred::search
