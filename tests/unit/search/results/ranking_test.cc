// Documents that change between the two phases of a search.
#include <gtest/gtest.h>

#include "tests/unit/search/results/search_world.h"

namespace kindred::search {

namespace {

// The keys 100 to 399, in the order of their numbers, distances and scores.
class ChangedDocuments : public testing::TestWithParam<size_t> {
 protected:
  ChangedDocuments() {
    for (int i = 100; i < 400; ++i) Put(i, i);
    world_.IndexAndLoad();
  }

  void Put(int key, int n, const std::string& state = "open") {
    std::string text = "fox";
    for (int i = 0; i < std::min(n - 100, 10); ++i) text += " x";
    world_.Hash(std::to_string(key), {"t", state, "n", std::to_string(n), "s", text, "v",
                                      Blob({static_cast<float>(n)}), "e", std::to_string(n)});
  }
  void Meanwhile(std::function<void()> change) {
    world_.before_merge = [change](Words&) mutable { std::exchange(change, [] {})(); };
  }
  void CloseMeanwhile(int until) {
    Meanwhile([this, until] {
      for (int i = 100; i < until; ++i) Put(i, i, "closed");
    });
  }
  std::string Oldest(const std::string& limit) {
    return world_.Find("@t:{open}", "SORTBY n RETURN 1 n LIMIT " + limit);
  }

  SearchWorld world_{
      "SCHEMA t TAG n NUMERIC s TEXT v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2",
      GetParam()};
};

INSTANTIATE_TEST_SUITE_P(Nodes, ChangedDocuments, testing::Values(1, 3));

TEST_P(ChangedDocuments, WithoutThemOnlyThePageIsFetched) {
  EXPECT_EQ(Oldest("5 1"), "[300 105 [n 105]]");
  EXPECT_EQ(world_.fetches, 1);
}

TEST_P(ChangedDocuments, AFewAreReplacedBySpareRows) {
  CloseMeanwhile(103);
  EXPECT_EQ(Oldest("0 1"), "[297 103 [n 103]]");
  EXPECT_EQ(world_.last_round, 1);
}

TEST_P(ChangedDocuments, LaterRoundsGetAheadOfAWriter) {
  int next = 100;
  world_.before_merge = [&](Words&) {
    for (int i = 0; i < 90; ++i) world_.Delete(std::to_string(next++));
  };
  EXPECT_EQ(Oldest("0 1"), "[30 370 [n 370]]");
}

TEST_P(ChangedDocuments, TheOnlyMatchIsReplacedByItsSuccessor) {
  Meanwhile([this] {
    Put(200, 1);
    world_.Delete("100");
  });
  EXPECT_EQ(world_.Find("@n:[0 100]", "RETURN 1 n LIMIT 0 1"), "[1 200 [n 1]]");
}

TEST_P(ChangedDocuments, AreSortedByTheValuesThatAreReturned) {
  Meanwhile([this] {
    Put(101, 999);
    Put(102, 1);
  });
  EXPECT_EQ(Oldest("1 2 WITHSORTKEYS"), "[300 100 #100 [n 100] 103 #103 [n 103]]");
}

TEST_P(ChangedDocuments, DoNotPassRowsThatANodeHasHeldBack) {
  Meanwhile([this] {
    for (int i = 100; i < 200; ++i) Put(i, 1000 + i);
  });
  EXPECT_EQ(Oldest("0 1"), "[300 200 [n 200]]");
}

TEST_P(ChangedDocuments, AreScoredAgain) {
  Meanwhile([this] {
    Put(100, 101);
    Put(101, 100);
  });
  const std::string during = world_.Find("fox", "WITHSCORES RETURN 1 s LIMIT 0 2");
  EXPECT_EQ(during, world_.Find("fox", "WITHSCORES RETURN 1 s LIMIT 0 2"));
}

TEST_P(ChangedDocuments, LeaveKNeighboursWithTheirOwnDistances) {
  Meanwhile([this] {
    world_.Hash("100", {"t", "open"});
    Put(101, 2);
  });
  EXPECT_EQ(world_.Find("*=>[KNN 2 @v $v AS d]", "RETURN 2 n d", Blob({0.0f})),
            "[2 101 [n 2 d 4] 102 [n 102 d 10404]]");
}

TEST_P(ChangedDocuments, PassTheStepsOfAnAggregateAgain) {
  Meanwhile([this] {
    Put(100, 1);
    Put(101, 50);
  });
  EXPECT_EQ(world_.Aggregate("APPLY 2*@n AS m FILTER @m>9 SORTBY 1 @m MAX 2 LOAD 1 e"),
            "[299 [n 50 m 100 e 50] [n 102 m 204 e 102]]");
}

TEST_P(ChangedDocuments, LeaveBothListsOfAHybridSearchFull) {
  CloseMeanwhile(150);
  Words args = Split(
      "FT.HYBRID i SEARCH @t:{open} VSIM @v $v FILTER @t:{open} COMBINE RRF 4 WINDOW 1 CONSTANT 1 "
      "PARAMS 2 v");
  args.push_back(Blob({0.0f}));
  EXPECT_EQ(world_.Run(args),
            "[total_results 1 results [[__key 150 __score 1]] warnings [] execution_time 7]");
}

TEST(RoundOfVersion30, HasThatVersionsAnswers) {
  SearchWorld world("SCHEMA s TEXT t TAG SORTABLE", 1);
  world.Hash("k", {"s", "tea", "t", "Green"});
  size_t bytes = 0;
  world.before_merge = [&](Words& answers) { bytes = answers[0].size(); };
  const std::string reply = world.Find("tea", "WITHSCORES");
  const size_t with_statistics = bytes;
  EXPECT_EQ(world.Aggregate("LOAD * GROUPBY 1 @t"), "[1 [t Green]]");
  world.first_round = 0;
  EXPECT_EQ(world.Find("tea", "WITHSCORES"), reply);
  EXPECT_LT(bytes, with_statistics);
  EXPECT_EQ(world.Aggregate("LOAD * GROUPBY 1 @t"), "[1 [t green]]");
}

}  // namespace

}  // namespace kindred::search
