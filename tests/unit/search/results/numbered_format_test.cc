// An index answers as a test of each document does, at a cost that follows blocks and not matches.
#include "index/numbered_format.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "fmt/format.h"
#include "index/block.h"
#include "index/number_set.h"
#include "tests/unit/search/results/search_world.h"

namespace kindred::search {

namespace {

TEST(Blocks, AgreeWithAMap) {
  for (const size_t block_size : {kColumnBlockSize, kPostingBlockSize}) {
    Random random(block_size);
    MapStore store;
    std::map<uint64_t, std::string> expected;
    for (int round = 0; round < 100; ++round) {
      BlockChanges changes(block_size);
      for (int i = 0; i < 200; ++i) {
        const uint64_t number = random.Below(1 + random.Below(30 * block_size));
        changes.Set("p", number, expected[number] = std::string(random.Below(3) * 70, 'v'));
        if (random.Chance(0.5)) continue;
        changes.Set("p", number, std::nullopt);
        expected.erase(number);
      }
      changes.Store(store, store, [](uint64_t) { return true; });

      std::vector<uint32_t> ids;
      std::map<uint64_t, std::string> wanted, read;
      for (uint32_t id = random.Below(3); id < 33; id += 1 + random.Below(10)) {
        ids.push_back(id);
        wanted.insert(expected.lower_bound(id * block_size),
                      expected.lower_bound((id + 1) * block_size));
      }
      Deadline deadline;
      ReadBlocks(store, "p", ids, deadline, [&](uint32_t id, std::string_view block) {
        ForEachInBlock(block, [&](size_t offset, std::string_view value) {
          read[id * block_size + offset] = value;
        });
      });
      ASSERT_EQ(read, wanted);
    }
  }
}

TEST(NumberSet, IsTheUnionOfItsPartsWithinAndWithoutAnother) {
  Random random(1);
  for (int round = 0; round < 200; ++round) {
    NumberSet a, b;
    std::map<uint64_t, int> sides, found;
    for (uint64_t number = 0; number < 3000; number += 1 + random.Below(1 + round)) {
      const int side = 1 + random.Below(3);
      if (side != 1) b.Add(number);
      if (side == 3) continue;
      a.Add(number);
      sides[number] = side;
    }
    NumberSet parts = a.Without(b);
    parts.AddAll(a.Within(b));
    parts.ForEach([&](uint64_t number) { ++found[number]; });
    a.Within(b).ForEach([&](uint64_t number) { ++found[number]; });
    ASSERT_EQ(found, sides);
    ASSERT_EQ(parts.Count(), sides.size());
    ASSERT_EQ(a.Without(a).bitmaps(), 0);
  }
}

// Its words are the rarer, the higher their number.
std::string SkewedText(Random& random, uint64_t words) {
  std::string text;
  while (words-- > 0)
    text += fmt::format("w{} ", random.Below(1 + random.Below(1 + random.Below(60))));
  return text;
}

// The same documents twice. One world never indexes them, so it tests each directly.
class BothWays {
 public:
  BothWays(uint64_t seed, bool is_json, bool expires_fields)
      : random_(seed),
        is_json_(is_json),
        expires_fields_(expires_fields),
        direct_(Schema(), 1),
        numbered_(Schema(), 2) {}

  void Step(int changes, double deletions) {
    // As in the engine, the writer does not see its own batch.
    MapStore snapshot = numbered_.store;
    for (int i = 0; i < changes; ++i) Change(deletions);
    Mirror();
    UpdateIndex(*numbered_.index(), numbered_.Marked(), snapshot, numbered_.store,
                numbered_.vectors);
    numbered_.marks.clear();
    for (uint64_t i = random_.Below(10); i > 0; --i) Change(deletions);
    Mirror();
    numbered_.now_ms = ++direct_.now_ms;
  }
  void FlushSome() { numbered_.time_min = direct_.time_min = direct_.time - 200; }

  void Compare() {
    ASSERT_EQ(numbered_.Run({"FT.INFO", "i"}), direct_.Run({"FT.INFO", "i"}));
    for (const char* options :
         {"LIMIT 0 0", "WITHSCORES LIMIT 0 50", "WITHSCORES SLOP 2", "WITHSORTKEYS SORTBY n DESC",
          "WITHSORTKEYS SORTBY h LIMIT 0 50", "WITHSORTKEYS SORTBY t"}) {
      // The word statistics of an index count an expired field until it is deleted.
      if (expires_fields_ && std::string_view(options).starts_with("WITHSCORES")) continue;
      const std::string query = Draw(random_.Below(4)), all = std::string("NOCONTENT ") + options;
      const std::string reply = direct_.Find(query, all);
      ASSERT_TRUE(reply.starts_with('[')) << query << reply;
      ASSERT_EQ(numbered_.Find(query, all), reply) << query << " " << options;
    }
  }

  size_t EntriesAfterDeletingAll() {
    for (const auto& [key, document] : direct_.documents) numbered_.Delete(key);
    numbered_.Index();
    return numbered_.store.entries.size();
  }

 private:
  std::string Schema() const {
    return fmt::format(
        "ON {0} SCHEMA {1}h AS h TEXT WEIGHT 3 SORTABLE {1}s AS s TEXT {1}t AS t TAG INDEXMISSING "
        "{1}n AS n NUMERIC {1}g AS g GEO",
        is_json_ ? "JSON" : "HASH", is_json_ ? "$." : "");
  }
  void Mirror() {
    numbered_.documents = direct_.documents;
    numbered_.marks.merge(changed_);
  }
  uint64_t Expiry(double chance) {
    return random_.Chance(chance) ? direct_.now_ms + random_.Below(9) : 0;
  }
  std::string Text(uint64_t words) {
    return SkewedText(random_, 1 + random_.Below(random_.Chance(0.05) ? 150 : words));
  }

  void Change(double deletions) {
    const uint64_t id = random_.Below(700);
    const std::string key =
        id == 0 ? "" : std::to_string(id) + std::string(id % 50 == 0 ? 300 : 0, 'k');
    changed_.insert(key);
    if (random_.Chance(deletions)) return direct_.Delete(key);
    std::map<std::string, std::string>& fields = fields_[key];
    // In a hash, the array is a failure.
    const std::map<std::string, std::string> drawn = {
        {"h", Text(3)},
        {"s", Text(20)},
        {"t", fmt::format("t{}", random_.Below(4))},
        {"g", fmt::format("{},0", random_.Below(9))},
        {"n", random_.Chance(0.01) ? "[3,70]" : std::to_string(random_.Below(100))}};
    for (const auto& [name, value] : drawn) {
      if (!fields.contains(name) || random_.Chance(0.4)) fields[name] = value;
      if (random_.Chance(0.05)) fields.erase(name);
    }
    std::string json = "{";
    Document& document = direct_.Write(key);
    for (const auto& [name, value] : fields) {
      document.fields.push_back({name, value, Expiry(expires_fields_ ? 0.02 : 0)});
      json += fmt::format(R"("{0}":{1}{2}{1},)", name, name == "n" ? "" : "\"", value);
    }
    if (is_json_) direct_.Json(key, json + R"("other":1})");
    document.expires_ms = Expiry(0.1);
  }

  std::string Draw(uint64_t depth) {
    if (depth > 0) {
      const Words joints = {" ", " ", "|", " -", " ~"};
      const std::string a = Draw(depth - 1), b = Draw(random_.Below(depth));
      return fmt::format("({}){}({})", a, joints[random_.Below(joints.size())], b);
    }
    const uint64_t n = random_.Below(100);
    const Words leaves = {SkewedText(random_, 1),
                          SkewedText(random_, 2),
                          "@h:" + SkewedText(random_, 1),
                          "\"" + SkewedText(random_, 2) + "\"",
                          fmt::format("w{}*", n % 5),
                          fmt::format("@t:{{t{}}}", n % 5),
                          fmt::format("-@t:{{t{}}}", n % 5),
                          fmt::format("@n:[{0} {0}]", n),
                          fmt::format("@n:[({} 90]", n),
                          fmt::format("@g:[{} 0 200 km]", n % 9),
                          "ismissing(@t)",
                          "*"};
    return leaves[random_.Below(leaves.size())];
  }

  Random random_;
  const bool is_json_, expires_fields_;
  SearchWorld direct_, numbered_;
  std::set<std::string> changed_;  // since Mirror
  std::map<std::string, std::map<std::string, std::string>> fields_;
};

TEST(NumberedFormat, HasTheMatchesScoresAndCountsOfADirectTest) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    BothWays both(seed, /*is_json=*/seed == 3, /*expires_fields=*/seed == 1);
    for (int step = 0; step < 40; ++step) {
      both.Step(step % 3 == 0 ? 400 : 20, step / 10 == 1 ? 0.9 : 0.1);
      if (step == 34) both.FlushSome();
      if (step % 2 == 1) continue;
      ASSERT_NO_FATAL_FAILURE(both.Compare()) << "seed " << seed << ", step " << step;
    }
    EXPECT_EQ(both.EntriesAfterDeletingAll(), 0);
  }
}

class NumberedCost : public testing::Test {
 protected:
  static constexpr int kDocuments = 3000;

  NumberedCost() {
    for (int i = 0; i < kDocuments; ++i) Write(i);
    world_.Index();
  }

  void Write(int i) {
    world_.Hash(std::to_string(i), {"n", std::to_string(i), "all", "x", "id", std::to_string(i / 2),
                                    "s", "green tea " + SkewedText(random_, 30)});
  }
  size_t ReadsOf(const std::string& query, const std::string& options, int matches) {
    world_.store.reads = 0;
    EXPECT_EQ(std::stoi(world_.Find(query, "NOCONTENT " + options).substr(1)), matches) << query;
    return world_.store.reads;
  }
  size_t WritesOfIndexing() {
    world_.store.writes = 0;
    world_.Index();
    return world_.store.writes;
  }
  size_t StoredBytes() const {
    size_t bytes = 0;
    for (const auto& [key, value] : world_.store.entries) bytes += key.size() + value.size();
    return bytes;
  }

  Random random_{1};
  SearchWorld world_{"SCHEMA all TAG id TAG n NUMERIC s TEXT", 1};
};

TEST_F(NumberedCost, ABroadQueryLooksUpNoMatchAndEndsInTime) {
  for (const char* query :
       {"*", "@all:{x}", "-@all:{y}", "@n:[0 inf]", "tea", "green tea @all:{x}", "'green tea'"}) {
    for (const char* options : {"", "SORTBY n", "WITHSCORES"})
      EXPECT_LT(ReadsOf(query, options, kDocuments), kDocuments / 5) << query;
    world_.is_late = true;
    EXPECT_EQ(world_.Find(query), "Timeout limit was reached");
    world_.is_late = false;
  }
}

TEST_F(NumberedCost, FollowsTheMostSelectiveCondition) {
  EXPECT_LE(ReadsOf("@id:{700}", "", 2), 3);
  EXPECT_LT(ReadsOf("@all:{x} @n:[0 inf] -@all:{y} @id:{700}", "", 2), 40);
  EXPECT_LT(ReadsOf("@all:{*y}", "", 0), 20);
  world_.is_late = true;
  EXPECT_EQ(world_.Find("@id:{*x}"), "Timeout limit was reached");
}

TEST_F(NumberedCost, CountingAllVisitsNone) {
  EXPECT_LT(ReadsOf("*", "LIMIT 0 0", kDocuments), 5);
  world_.Run({"FT.INFO", "i"});
  EXPECT_LT(world_.store.reads, 10);
  EXPECT_EQ(world_.Find("*", "LIMIT 0 0 INKEYS 2 7 none"), "[1]");
}

TEST_F(NumberedCost, ASmallChangeOrADeletionWritesNoWords) {
  world_.documents["14"].fields[0].value = "2";
  world_.marks.insert("14");
  EXPECT_EQ(WritesOfIndexing(), 4);
  world_.Delete("14");
  EXPECT_EQ(WritesOfIndexing(), 12);
}

TEST_F(NumberedCost, SpaceAndNumbersFollowWhatIsLeft) {
  const size_t bytes = StoredBytes();
  for (int i = 0; i < kDocuments; ++i) {
    if (i % 10 != 0) world_.Delete(std::to_string(i));
    if (i % 100 == 99) world_.Index();
  }
  EXPECT_LT(StoredBytes(), bytes / 7);
  for (int i = 0; i < 3 * kDocuments; i += 10) {
    Write(i % kDocuments);
    if (i % 100 == 90) world_.Index();
  }
  EXPECT_LT(StoredBytes(), bytes / 7);
  EXPECT_LT(ReadsOf("@all:{x}", "", kDocuments / 10), 25);
}

}  // namespace

}  // namespace kindred::search
