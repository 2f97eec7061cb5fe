#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "fmt/format.h"
#include "tests/unit/search/results/search_world.h"
#include "vectors/hnsw_graph.h"

namespace kindred::search {

namespace {

TEST(Vectors, HaveRedisDistancesInEveryTypeAndSize) {
  for (const size_t size : {2, 16, 35}) {
    std::vector<double> a(size), b(size);
    a.front() = b.back() = 3;
    a.back() = b.front() = 4;
    for (const auto& [metric, distance] : {std::pair("L2", 2.0), {"IP", -23}, {"COSINE", 0.04}}) {
      for (const int bits : {32, 64}) {
        const auto blob = [&](const std::vector<double>& v) {
          return bits == 64 ? Blob(v) : Blob(std::vector<float>(v.begin(), v.end()));
        };
        SearchWorld world(fmt::format(
            "SCHEMA v VECTOR FLAT 6 TYPE FLOAT{} DIM {} DISTANCE_METRIC {}", bits, size, metric));
        world.Hash("a", {"v", blob(a)});
        world.Hash("wrong size", {"v", "x"});
        EXPECT_NEAR(
            std::stod(Split(world.Find("*=>[KNN 5 @v $v]", "RETURN 1 __v_score", blob(b))).back()),
            distance, 1e-6);
      }
    }
  }
}

class Graph : public testing::Test {
 protected:
  static constexpr int kPoints = 4000;

  Graph() {
    for (int i = 0; i < kPoints; ++i) Place(i);
    world_.IndexAndLoad();
  }

  std::vector<float> Draw() {
    std::vector<float> point(6);
    for (float& component : point) component = random_.UniformDouble();
    return point;
  }
  void Place(int i) {
    world_.Hash(std::to_string(i), {"v", Blob(points_[i] = Draw()), "n", std::to_string(i)});
  }
  void Remove(int i) {
    world_.Delete(std::to_string(i));
    points_.erase(i);
  }

  // The share of the ten nearest points below `end` that it finds.
  double Recall(int end, const std::string& attributes, bool by_range = false) {
    double found = 0;
    for (int round = 0; round < 10; ++round) {
      const std::vector<float> target = Draw();
      std::vector<std::pair<double, int>> nearest;
      for (const auto& [i, point] : points_) {
        double sum = 0;
        for (size_t d = 0; d < point.size(); ++d)
          sum += (point[d] - target[d]) * (point[d] - target[d]);
        if (i < end) nearest.emplace_back(sum, i);
      }
      std::partial_sort(nearest.begin(), nearest.begin() + 11, nearest.end());
      const std::string clause = by_range ? fmt::format("@v:[VECTOR_RANGE {} $v]",
                                                        (nearest[9].first + nearest[10].first) / 2)
                                          : "=>[KNN 10 @v $v " + attributes + "]";
      const std::string reply =
          world_.Find(fmt::format("@n<{} {}", end, clause), "NOCONTENT", Blob(target));
      const Words keys = Split(reply.substr(0, reply.size() - 1));
      for (int i = 0; i < 10; ++i)
        found += std::ranges::count(keys, std::to_string(nearest[i].second));
    }
    return found / 100;
  }

  Random random_{1};
  std::map<int, std::vector<float>> points_;
  // So poor a graph that a narrow search shows whether it was used.
  SearchWorld world_{
      "SCHEMA n NUMERIC v VECTOR HNSW 10 TYPE FLOAT32 DIM 6 DISTANCE_METRIC L2 M 4 EF_CONSTRUCTION "
      "16",
      1};
};

TEST_F(Graph, IsApproximateUnlessTheFilterIsSelective) {
  EXPECT_LT(Recall(kPoints, ""), 1);
  EXPECT_GE(Recall(kPoints, "EF_RUNTIME 100"), 0.95);
  EXPECT_GE(Recall(2500, "EF_RUNTIME 100"), 0.95);
  EXPECT_GE(Recall(kPoints, "", /*by_range=*/true), 0.95);
  EXPECT_EQ(Recall(2000, ""), 1);
  EXPECT_EQ(Recall(2000, "", /*by_range=*/true), 1);
  EXPECT_EQ(Recall(kPoints, "HYBRID_POLICY ADHOC_BF"), 1);
}

TEST_F(Graph, ReusesErasedSlotsAndShrinksWhenMostAre) {
  const size_t bytes = world_.vectors.bytes();
  for (int i = 0; i < kPoints; i += 3) Remove(i);
  world_.Index();
  EXPECT_GE(Recall(kPoints, "EF_RUNTIME 100"), 0.95);
  for (int i = 0; i < kPoints; ++i) Place(i);
  world_.Index();
  EXPECT_GE(Recall(kPoints, "EF_RUNTIME 100"), 0.95);
  EXPECT_EQ(world_.vectors.bytes(), bytes);
  for (int i = 20; i < kPoints; ++i) Remove(i);
  world_.IndexAndLoad();
  EXPECT_LT(world_.vectors.bytes(), bytes - 1'000'000);
  EXPECT_EQ(Recall(kPoints, ""), 1);
}

TEST(HnswGraph, SurvivesEqualAndHugeVectorsAndBeingEmptied) {
  for (const Metric metric : {Metric::kL2, Metric::kInnerProduct}) {
    HnswGraph graph(
        {.is_hnsw = true, .metric = metric, .dimensions = 1, .m = 2, .ef_construction = 1});
    Random random(1);
    constexpr float kValues[] = {0, 0, 0, 1, 3e38, -3e38};
    std::vector<float> points(2500);
    const auto vector = [&](size_t slot) { return reinterpret_cast<const char*>(&points[slot]); };
    for (int round = 0; round < 6; ++round) {
      for (size_t slot = 0; slot < points.size(); ++slot) {
        points[slot] = kValues[random.Below(std::size(kValues))];
        graph.Put(slot, vector(slot));
      }
      EXPECT_FALSE(graph.Nearest(vector(0), 10).empty());
      const size_t stride = 1 + round % 3;
      for (size_t slot = 0; slot < points.size(); slot += stride) graph.Erase(slot);
      for (const auto& [distance, slot] : graph.Nearest(vector(0), 10)) EXPECT_NE(slot % stride, 0);
    }
  }
}

TEST_F(Graph, IsExactWhileItDoesNotFitOrIsRebuilt) {
  const size_t bytes = world_.vectors.bytes();
  world_.vectors.set_bytes_max(bytes);
  Place(kPoints);
  world_.IndexAndLoad();
  EXPECT_EQ(world_.vectors.bytes(), 0);
  EXPECT_EQ(Recall(kPoints, ""), 1);

  world_.vectors.set_bytes_max(2 * bytes);
  LoadVectors(*world_.index(), 3000, world_.store, world_.vectors);
  for (int i = 0; i < kPoints; i += 4) Place(i);
  world_.Index();
  EXPECT_EQ(Recall(kPoints, ""), 1);
  world_.IndexAndLoad();
  EXPECT_GT(world_.vectors.bytes(), bytes);
  EXPECT_GE(Recall(kPoints, "EF_RUNTIME 100"), 0.95);
}

}  // namespace

}  // namespace kindred::search
