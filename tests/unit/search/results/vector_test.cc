#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "fmt/format.h"
#include "index/index_keys.h"
#include "index/stored_graph.h"
#include "schema/vector_components.h"
#include "tests/unit/search/results/search_world.h"
#include "vectors/hnsw_graph.h"
#include "vectors/vector_set.h"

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

template <typename Half>
void ExpectRoundingToEven(uint16_t infinity) {
  const auto bits_of = [](double number) { return std::bit_cast<uint16_t>(Half(number)); };
  for (uint16_t bits = 0; bits + 1 < infinity; ++bits) {
    const double low = std::bit_cast<Half>(bits), high = std::bit_cast<Half, uint16_t>(bits + 1);
    ASSERT_EQ(bits_of(-low), bits | 0x8000);
    ASSERT_EQ(bits_of((low + high) / 2), bits + bits % 2);
  }
  EXPECT_EQ(bits_of(3.4e38), infinity);
  EXPECT_TRUE(std::isinf(float{std::bit_cast<Half>(infinity)}));
}

TEST(Vectors, Of16BitsRoundToEvenAndHaveTheirDistances) {
  ExpectRoundingToEven<Float16>(0x7C00);
  ExpectRoundingToEven<Bfloat16>(0x7F80);
  for (const auto& [type, one] : {std::pair("FLOAT16", 0x3C00), {"BFLOAT16", 0x3F80}}) {
    for (const auto& [metric, distance] : {std::pair("L2", 2700), {"IP", 601}, {"COSINE", 2}}) {
      SearchWorld world(fmt::format(
          "ON JSON SCHEMA $ AS v VECTOR FLAT 6 TYPE {} DIM 300 DISTANCE_METRIC {}", type, metric));
      std::string json = "[-2";
      for (int i = 1; i < 300; ++i) json += ",-2";
      world.Json("a", json + "]");
      const std::string reply =
          world.Find("*=>[KNN 1 @v $v AS d]", "RETURN 1 d", Blob(std::vector<uint16_t>(300, one)));
      EXPECT_NEAR(std::stod(Split(reply).back()), distance, 0.01) << type << metric;
    }
  }
}

constexpr const char* kChunks =
    "ON JSON SCHEMA $[*] AS v VECTOR HNSW 8 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 EF_CONSTRUCTION "
    "16";

std::string TwoNearest(SearchWorld& world, float target) {
  return world.Find("*=>[KNN 2 @v $v AS d]", "RETURN 1 d", Blob<float>({target}));
}

void SaveGraphs(SearchWorld& world) {
  while (HasGraphToSave(*world.index(), world.vectors))
    SaveGraphPart(*world.index(), world.store, world.store, world.vectors);
}

// Returns whether the graph came from the store: one that is built has to be saved.
bool RestartRestores(SearchWorld& world) {
  world.vectors.Retain({});
  world.IndexAndLoad();
  return !HasGraphToSave(*world.index(), world.vectors);
}

TEST(Vectors, OfOneDocumentCountByTheNearest) {
  SearchWorld world(kChunks);
  world.Json("a", "[[9],null,[1],[2],[1]]");
  world.Json("b", "[[3]]");
  for (const char* malformed : {"[[0],[0,0]]", "[[0],0]", "[[0,null]]"})
    world.Json(malformed, malformed);
  const auto check = [&] {
    EXPECT_EQ(TwoNearest(world, 0), "[2 a [d 1] b [d 9]]");
    EXPECT_EQ(world.Find("@v:[VECTOR_RANGE 4 $v]", "NOCONTENT", Blob<float>({0})), "[1 a]");
  };
  check();
  world.Index();
  check();
  world.IndexAndLoad();
  check();
  for (int i = 100; i < 1000; ++i)
    world.Json(std::to_string(i), fmt::format("[[{0}],[-{0}],[{0}.5]]", i));
  world.Index();
  check();
  SaveGraphs(world);
  EXPECT_TRUE(RestartRestores(world));
  check();
  world.Json("a", "[[2],[7]]");
  world.Delete("100");
  world.Index();
  EXPECT_EQ(TwoNearest(world, 0), "[2 a [d 4] b [d 9]]");
  EXPECT_EQ(TwoNearest(world, 9), "[2 a [d 4] b [d 36]]");
  EXPECT_EQ(TwoNearest(world, -100), "[2 101 [d 1] 102 [d 4]]");
}

TEST(Vectors, InMemoryThatAreNewerThanTheSnapshotDoNotShow) {
  SearchWorld world(kChunks, 1);
  world.Json("a", "[[2]]");
  world.Json("b", "[[3]]");
  world.IndexAndLoad();
  for (const char* key : {"a", "new"})
    world.vectors.SetOf(*world.index(), 0)->Put(key, Blob<float>({0}), {9, Lifetime::kForever});
  EXPECT_EQ(world.Ask("FT.AGGREGATE", "*=>[KNN 2 @v $v AS d]", "SORTBY 1 @d", Blob<float>({0})),
            "[2 [d 4] [d 9]]");
}

TEST(Vectors, AreWithinTheirReturnedDistanceAndNotFilteredByStopWords) {
  SearchWorld world(kChunks);
  world.Json("a", "[[0.1]]");
  for (const char* query : {"@v:[VECTOR_RANGE 0.0100000007078 $v]", "(the)=>[KNN 1 @v $v]"})
    EXPECT_EQ(world.Find(query, "NOCONTENT", Blob<float>({0})), "[1 a]") << query;
}

TEST(Vectors, ARangeYieldsItsDistanceOnlyToDocumentsThatMatchThroughIt) {
  SearchWorld world("SCHEMA k TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
  world.Hash("a", {"k", "x", "v", Blob<float>({1})});
  world.Hash("b", {"k", "x", "v", Blob<float>({5})});
  world.Hash("c", {"k", "y", "v", Blob<float>({0})});
  const std::string range = "@v:[VECTOR_RANGE 1 $v]=>{$YIELD_DISTANCE_AS: d}",
                    zero = Blob<float>({0});
  const auto check = [&] {
    const auto find = [&](const std::string& query) {
      return world.Find(query, "RETURN 1 d", zero);
    };
    EXPECT_EQ(find(range + " | @k:{x}"), "[3 a [d 1] b [] c [d 0]]");
    EXPECT_EQ(find("(" + range + " @k:{y}) | @k:{x}"), "[3 a [] b [] c [d 0]]");
    EXPECT_EQ(find("@k:{x} ~(" + range + ")"), "[2 a [d 1] b []]");
    EXPECT_EQ(find("-(" + range + ")"), "[1 b []]");
    EXPECT_EQ(world.Find(range + " | @k:{x}", "RETURN 2 d k SORTBY d DESC", zero),
              "[3 a [d 1 k x] c [d 0 k y] b [k x]]");
    EXPECT_EQ(world.Ask("FT.AGGREGATE", range + " | @k:{x}", "FILTER exists(@d) SORTBY 1 @d", zero),
              "[2 [d 0] [d 1]]");
    EXPECT_EQ(world.Find("(" + range + " | @k:{x})=>[KNN 3 @v $v AS n]", "RETURN 2 d n", zero),
              "[3 c [d 0 n 0] a [d 1 n 1] b [n 25]]");
  };
  check();
  world.IndexAndLoad();
  check();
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

TEST_F(Graph, IsRestoredWithWhatChangedWhileItWasSavedOrRestored) {
  SaveGraphPart(*world_.index(), world_.store, world_.store, world_.vectors);
  EXPECT_FALSE(RestartRestores(world_));
  SaveGraphPart(*world_.index(), world_.store, world_.store, world_.vectors);
  for (int i = 0; i < kPoints; i += 20) Place(i);
  world_.Index();
  SaveGraphs(world_);
  for (int i = 1; i < kPoints; i += 3) Remove(i);
  world_.Index();
  world_.vectors.Retain({});
  LoadVectors(*world_.index(), 100, world_.store, world_.vectors);
  for (int i = 2; i < kPoints; i += 20) {
    Place(i);
    Remove(i + 1);
  }
  world_.IndexAndLoad();
  EXPECT_FALSE(HasGraphToSave(*world_.index(), world_.vectors));
  EXPECT_EQ(world_.vectors.SetOf(*world_.index(), 1)->size(), points_.size());
  EXPECT_GE(Recall(kPoints, "EF_RUNTIME 100"), 0.95);
}

TEST_F(Graph, IsBuiltAgainIfItsStoredCopyIsDamaged) {
  SaveGraphs(world_);
  auto& entries = world_.store.entries;
  const size_t count = entries.size();
  const std::string head(IndexKeys(world_.index()->data_id()).Graph(1));
  // With a right hash: cut off, too many links, a link to itself, and one to no slot.
  for (const std::vector<uint8_t>& part :
       std::vector<std::vector<uint8_t>>{{1, 9}, {0, 0, 99}, {0, 0, 1, 0}, {0, 0, 1, 255, 127}}) {
    std::string& stored = entries.upper_bound(head)->second;
    stored.clear();
    ByteWriter(&stored).U64(Hash64(Blob(part)));
    stored += Blob(part);
    EXPECT_FALSE(RestartRestores(world_));
    SaveGraphs(world_);
  }
  entries.upper_bound(head)->second.back() ^= 1;
  EXPECT_FALSE(RestartRestores(world_));
  EXPECT_GE(Recall(kPoints, "EF_RUNTIME 100"), 0.95);
  EXPECT_EQ(entries.size(), count);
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
