#include <gtest/gtest.h>

#include "fmt/format.h"
#include "tests/unit/search/results/search_world.h"

namespace kindred::search {

namespace {

class Aggregates : public testing::Test {
 protected:
  Aggregates() {
    world_.Hash("a", {"t", "x", "n", "1", "extra", "p,q"});
    world_.Hash("b", {"t", "x", "n", "3", "extra", "q"});
    world_.Hash("c", {"t", "x", "n", "8"});
    world_.Index();
    world_.Hash("d", {"t", "y", "n", "3"});
    world_.Hash("e", {"n", "5"});
  }

  SearchWorld world_{"SCHEMA t TAG n NUMERIC"};
};

TEST_F(Aggregates, ReduceAcrossNodes) {
  for (const auto& [reducer, result] : Cases{{"COUNT 0", "5"},
                                             {"SUM 1 @n", "20"},
                                             {"AVG 1 @n", "4"},
                                             {"MIN 1 @n", "1"},
                                             {"MAX 1 @n", "8"},
                                             {"STDDEV 1 @n", "2.64575131106"},
                                             {"QUANTILE 2 @n 0.5", "3"},
                                             {"COUNT_DISTINCT 1 @n", "4"},
                                             {"TOLIST 1 @t", "[x y]"},
                                             {"FIRST_VALUE 1 @n", "1"},
                                             {"FIRST_VALUE 4 @n BY @t DESC", "3"}}) {
    EXPECT_EQ(world_.Aggregate(fmt::format("GROUPBY 0 REDUCE {} AS r", reducer)),
              fmt::format("[1 [r {}]]", result));
  }
}

TEST_F(Aggregates, RunTheirStepsInOrder) {
  for (const auto& [steps, rows] :
       Cases{{"GROUPBY 1 @t REDUCE SUM 1 @n AS s SORTBY 2 @s DESC",
              "[3 [t x s 12] [t nil s 5] [t y s 3]]"},
             {"GROUPBY 1 @t REDUCE COUNT 0 AS c FILTER @c==1 GROUPBY 0 REDUCE SUM 1 @c",
              "[1 [__generated_aliassumc 2]]"},
             {"APPLY @n*2 AS n FILTER @n>6 LOAD 1 @__key", "[2 [n 16 __key c] [n 10 __key e]]"},
             {"LIMIT 1 2 SORTBY 2 @n DESC", "[5 [n 5] [n 3]]"},
             {"SORTBY 1 @n MAX 3 FILTER @n>1", "[2 [n 3] [n 3]]"},
             {"LOAD 1 extra APPLY split(@extra) AS e GROUPBY 1 @e REDUCE COUNT 0 AS c",
              "[3 [e nil c 3] [e p c 1] [e q c 2]]"},
             {"GROUPBY 1 @t SORTBY 1 @n", "Property `n` not loaded nor in schema"},
             {"SCORER TFIDF LIMIT 0 0", "[5]"},
             {"SCORER HAMMING ADDSCORES", "ERR SCORER HAMMING is not supported"},
             {"LIMIT 0 2 APPLY @n+1 AS m SORTBY 2 @n DESC", "[5 [n 8 m 9] [n 5 m 6]]"},
             {"LIMIT 0 2 APPLY @n+1 AS m SORTBY 2 @m DESC", "[2 [n 3 m 4] [n 1 m 2]]"},
             {"SORTBY 0 FILTER @n>4 LIMIT 0 1", "[2 [n 8]]"},
             {"GROUPBY 0 REDUCE TOLIST 1 @n AS l GROUPBY 0 REDUCE QUANTILE 2 @l 1 AS q REDUCE "
              "STDDEV 1 @l AS s REDUCE COUNT_DISTINCT 1 @l AS c",
              "[1 [q 8 s 2.98607881119 c 1]]"}}) {
    EXPECT_EQ(world_.Aggregate(steps), rows) << steps;
  }
}

TEST_F(Aggregates, DoNotOrderAWordAndANumber) {
  EXPECT_EQ(world_.Ask("FT.AGGREGATE", "@t:{y}", "FILTER @t>1"),
            "Error converting string 'y' to number");
}

TEST(LoadAll, KeepsTheCaseOfASortableField) {
  SearchWorld world("SCHEMA t TAG SORTABLE");
  world.Hash("a", {"t", "Tea"});
  EXPECT_EQ(world.Aggregate("SORTBY 1 @t"), "[1 [t tea]]");
  EXPECT_EQ(world.Aggregate("LOAD * SORTBY 1 @t"), "[1 [t Tea]]");
}

TEST_F(Aggregates, ACursorGivesTheRowsOfItsBeginning) {
  EXPECT_EQ(world_.Aggregate("WITHCURSOR COUNT 1 LOAD 1 @n"), "[[5 [n 1]] 1]");
  world_.Delete("b");
  EXPECT_EQ(world_.Run(Split("FT.CURSOR READ i 1 COUNT 3")), "[[5 [n 3] [n 8] [n 3]] 1]");
  world_.protocol = 3;
  EXPECT_EQ(world_.Run(Split("FT.CURSOR READ i 1")),
            "[{attributes [] format STRING results [{extra_attributes {n 5} values []}] "
            "total_results 5 warning []} 0]");
  EXPECT_EQ(world_.Run(Split("FT.CURSOR READ i 1")), "Cursor not found, id: 1");
}

TEST_F(Aggregates, CursorsAreBoundedInNumberAndTime) {
  const auto open = [this] { return world_.Aggregate("WITHCURSOR COUNT 1 MAXIDLE 50"); };
  for (size_t i = 0; i < Cursors::kPerIndexMax; ++i) open();
  EXPECT_EQ(open(), "ERR the limit of 128 open cursors of an index on this node is exceeded");
  EXPECT_EQ(world_.Run(Split("FT.CURSOR DEL i 1")), "OK");
  EXPECT_EQ(world_.Run(Split("FT.CURSOR DEL i 1")), "Cursor does not exist");
  EXPECT_EQ(open(), "[[5 []] 130]");
  for (int i = 0; i < 2; ++i) {
    world_.now_ms += 40;
    EXPECT_EQ(world_.Run(Split("FT.CURSOR READ i 2")), "[[5 []] 2]");
  }
  EXPECT_EQ(world_.Run(Split("FT.CURSOR READ i 3")), "Cursor not found, id: 3");
  world_.cursors.Sweep(world_.now_ms, [](uint64_t) { return true; });
  EXPECT_EQ(open(), "[[5 []] 131]");
}

TEST(Cursors, ADroppedIndexGivesItsBytesBack) {
  Cursors cursors;
  EXPECT_TRUE(cursors.Open(1, 1, {.rows = std::string(Cursors::kBytesMax, 0)}, 0).ok());
  EXPECT_FALSE(cursors.Open(2, 1, {.rows = "x"}, 0).ok());
  cursors.Sweep(0, [](uint64_t index) { return index == 2; });
  EXPECT_TRUE(cursors.Open(2, 1, {.rows = "x"}, 0).ok());
}

TEST(StoredNumbers, KeepTheirDigits) {
  SearchWorld world("ON JSON SCHEMA $.n AS n NUMERIC");
  for (const std::string n : {"9007199254740993", "9007199254740992", "1700000000.123456"})
    world.Json(n, "{\"n\":" + n + "}");
  for (const std::string load : {"", "LOAD 3 $.n AS n"}) {
    EXPECT_EQ(world.Aggregate(load + " GROUPBY 1 @n"),
              "[3 [n 1700000000.123456] [n 9007199254740992] [n 9007199254740993]]");
    EXPECT_EQ(world.Aggregate(load + " FILTER @n==9007199254740993"), "[1 [n 9007199254740993]]");
  }
}

TEST_F(Aggregates, FetchOnlyThePage) {
  EXPECT_EQ(world_.Aggregate("LOAD * SORTBY 1 @n LIMIT 0 1"), "[5 [n 1 t x extra p,q]]");
  EXPECT_EQ(world_.fetches, 1);
}

TEST_F(Aggregates, EvaluateExpressions) {
  for (const auto& [expression, value] :
       Cases{{"1 + 2*3 - 4/8", "6.5"},
             {"2^3^2 % 10", "2"},
             {"8-2-1", "5"},
             {"-(1)", "-1"},
             {"1/0", "inf"},
             {"!0 && 1<2 || 'x'+1", "1"},
             {"'10' > 9", "1"},
             {"'x' == 1", "0"},
             {"'x' != 1", "1"},
             {"sqrt(-1) > 1", "0"},
             {"timefmt(0, '')", "nil"},
             {"NULL + 1", "nil"},
             {"case(exists(NULL), 'a', 'b')", "b"},
             {"floor(sqrt(10)) + log2(8)", "6"},
             {"upper('é')", "É"},
             {"substr('hello', -4, 2)", "el"},
             {"substr('hello', 1, -1)", "ell"},
             {"format('%s%%%s', 1, 'b')", "1%b"},
             {"contains('banana', 'an')", "2"},
             {"timefmt(month(1700000000))", "2023-11-01T00:00:00Z"},
             {"dayofweek(parsetime('2024-02-29', '%F'))", "4"},
             {"parsetime('1970-01-02 +0200', '%F %z')", "79200"},
             {"year(-1)", "1969"},
             {"geodistance('0,0', 0, 1)", "111226.3"}}) {
    EXPECT_EQ(world_.Run({"FT.AGGREGATE", "i", "@t:{y}", "APPLY", expression, "AS", "r"}),
              fmt::format("[1 [r {}]]", value))
        << expression;
  }
}

}  // namespace

}  // namespace kindred::search
