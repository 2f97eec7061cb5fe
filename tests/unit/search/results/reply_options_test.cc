// Scorers, HIGHLIGHT, the replies of dialect 3, and FT.HYBRID.
#include <gtest/gtest.h>

#include "tests/unit/search/results/search_world.h"

namespace kindred::search {

namespace {

// Both words have the idf 1 in TFIDF, and ln 1.6 in BM25STD. The average length is 3.
TEST(Scorers, FollowTheirFormulas) {
  SearchWorld world("SCORE 0.5 SCHEMA s TEXT NOSTEM u TEXT NOSTEM");
  world.Hash("a", {"s", "red fox"});
  world.Hash("b", {"s", "red red x", "u", "x x fox"});
  world.Hash("c", {"s", "x"});
  world.protocol = 3;
  const auto scores = [&](const std::string& options) {
    const Words words = Split(world.Find("red|fox", "WITHSCORES " + options));
    std::string found;
    for (size_t i = 1; i < words.size(); ++i)
      found += words[i - 1] == "score" ? words[i] + " " : "";
    return found;
  };
  for (const std::string content : {"NOCONTENT", "NOCONTENT", ""}) {
    for (const auto& [scorer, expected] :
         Cases{{"BM25STD", "0.5442 0.419 "},
               {"BM25STD.NORM", "1 0.7699 "},
               {"BM25STD.NORM SORTBY u LIMIT 0 1", "0.7699 "},
               {"BM25STD.TANH", "0.1352 0.1044 "},
               {"BM25STD.TANH BM25STD_TANH_FACTOR 1", "0.4962 0.3961 "},
               {"BM25", "0.2941 0.09358 "},
               {"TFIDF", "1 0.125 "},
               {"TFIDF.DOCNORM", "0.5 0.0625 "},
               {"DISMAX", "2 1 "},
               {"DOCSCORE", "0.5 0.5 "}}) {
      EXPECT_EQ(scores(fmt::format("{} SCORER {}", content, scorer)), expected) << scorer;
    }
    world.Index();
  }
  world.protocol = 2;
  EXPECT_EQ(world.Ask("FT.AGGREGATE", "fox",
                      "ADDSCORES SCORER BM25STD.NORM GROUPBY 0 REDUCE MAX 1 @__score AS m"),
            "[1 [m 1]]");
  EXPECT_EQ(world.Find("*", "NOCONTENT WITHSCORES SCORER DOCSCORE LIMIT 0 1"), "[3 a 0.5]");
}

TEST(Highlight, MarksTheWordsThatHaveMatched) {
  SearchWorld world("SCHEMA s TEXT u AS w TEXT t TAG");
  world.Hash("a", {"s", "The Foxes, running!", "u", "fox", "t", "fox"});
  EXPECT_EQ(world.Find("fox", "HIGHLIGHT"),
            "[1 a [s The <b>Foxes</b>, running! u <b>fox</b> t fox]]");
  EXPECT_EQ(world.Find("fox", "RETURN 2 s w HIGHLIGHT FIELDS 1 w TAGS ( )"),
            "[1 a [s The Foxes, running! w (fox)]]");
  EXPECT_EQ(world.Find("ru* | (fox dog)", "RETURN 1 s HIGHLIGHT"),
            "[1 a [s The Foxes, <b>running</b>!]]");
  EXPECT_EQ(world.Find("fox", "HIGHLIGHT FIELDS 1 x"), "Property `x` is not in schema");
}

TEST(Highlight, TakesSingleStringsOfJson) {
  SearchWorld world("ON JSON SCHEMA $.s AS s TEXT $.l AS l TEXT");
  world.Json("a", R"({"s":"a fox","l":["fox"]})");
  EXPECT_EQ(world.Find("fox", "RETURN 1 s HIGHLIGHT"), "[1 a [s a <b>fox</b>]]");
  EXPECT_EQ(world.Find("fox", "RETURN 1 l HIGHLIGHT"),
            "ERR HIGHLIGHT of a JSON array is not supported");
  EXPECT_EQ(world.Find("fox", "HIGHLIGHT"),
            "ERR HIGHLIGHT on JSON needs RETURN, and DIALECT 1 or 2");
}

TEST(Fields, IncludeTheKeyOnRequestAndTheNameThatIsSortedBy) {
  SearchWorld world("SCHEMA n AS m NUMERIC");
  world.Hash("a", {"n", "1"});
  EXPECT_EQ(world.Find("*", "RETURN 3 __key AS k"), "[1 a [k a]]");
  EXPECT_EQ(world.Find("*", "SORTBY m"), "[1 a [m 1 n 1]]");
}

TEST(Dialect3, ReturnsAllValuesOfAPath) {
  SearchWorld world("ON JSON SCHEMA $.l[*] AS l NUMERIC $.t AS t TAG $.n AS n NUMERIC SORTABLE");
  world.Json("a", R"({"l":[1,2],"t":"x","n":3})");
  for (const std::string dialect : {"DIALECT 3 ", "DIALECT 4 "}) {
    EXPECT_EQ(world.Find("*", dialect), R"([1 a [$ [{"l":[1,2],"t":"x","n":3}]]])");
    EXPECT_EQ(world.Find("*", dialect + "RETURN 5 l t n $.l $.no"),
              R"([1 a [l [1,2] t ["x"] n 3 $.l [[1,2]]]])");
    EXPECT_EQ(world.Aggregate(dialect + "LOAD 2 l $.t APPLY @l+1 AS m"),
              R"([1 [l [1,2] $.t ["x"] m 2]])");
    EXPECT_EQ(world.Aggregate(dialect + "LOAD *"), R"([1 [$ [{"l":[1,2],"t":"x","n":3}]]])");
  }
}

TEST(Hybrid, FusesTwoLists) {
  SearchWorld world("SCHEMA s TEXT t TAG v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
  world.Hash("a", {"s", "fox fox", "t", "x", "v", Blob({3.0f}), "e", "1"});
  world.Hash("b", {"s", "fox dog", "t", "y", "v", Blob({0.0f})});
  world.IndexAndLoad();
  world.Hash("c", {"s", "dog dog", "t", "x", "v", Blob({1.0f})});
  for (const auto& [arguments, expected] :
       Cases{{"VSIM @v $v LIMIT 0 1", "3 results [[__key b __score 0.032522474881]]"},
             {"VSIM @v $v KNN 4 K 2 EF_RUNTIME 5 COMBINE RRF 2 CONSTANT 0",
              "[[__key b __score 1.5] [__key a __score 1] [__key c __score 0.5]]"},
             {"SCORER DISMAX YIELD_SCORE_AS x VSIM @v $v YIELD_SCORE_AS y COMBINE LINEAR 6 ALPHA 2 "
              "BETA 1 YIELD_SCORE_AS z LOAD 2 @t @e",
              "[[x 2 y 0.1 z 4.1 t x e 1] [x 1 y 1 z 3 t y] [y 0.5 z 0.5 t x]]"},
             {"VSIM @v $v RANGE 4 RADIUS 2 EPSILON 1 FILTER @t:{x} COMBINE RRF 2 WINDOW 1 LOAD 1 "
              "@__key",
              "2 results [[__key a] [__key c]]"},
             {"VSIM @v $v KNN 2 K 1 FILTER 3 @t:{x} POLICY ADHOC GROUPBY 1 @t REDUCE COUNT 0 AS n",
              "[[t x n 2] [t y n 1]]"},
             {"VSIM @v $v LOAD 1 @__key SORTBY 1 @__score", "[[__key c] [__key a] [__key b]]"},
             {"VSIM @v $v KNN 0", "Missing required argument K"},
             {"VSIM @v $w", "No such parameter `w`"},
             {"VSIM @v $v COMBINE LINEAR 2 ALPHA 1", "Missing value for BETA"},
             {"VSIM @v $v WITHCURSOR", "ERR WITHCURSOR is not supported"}}) {
    Words args = Split(fmt::format("FT.HYBRID i SEARCH fox {} PARAMS 2 v", arguments));
    args.push_back(Blob({0.0f}));
    EXPECT_PRED_FORMAT2(testing::IsSubstring, expected, world.Run(args)) << arguments;
  }
}

}  // namespace

}  // namespace kindred::search
