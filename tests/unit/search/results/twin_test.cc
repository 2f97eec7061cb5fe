// Random writes, expiries, flushes and queries agree with a twin that looks at every document.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/random.h"
#include "fmt/format.h"
#include "tests/unit/search/results/search_world.h"

namespace kindred::search {

namespace {

using TwinFields = std::map<std::string, std::string>;

struct TwinQuery {
  std::string text;
  std::function<bool(TwinFields&)> holds;
};

class Twin {
 public:
  explicit Twin(uint64_t seed) : random_(seed) {}

  void Change() {
    const std::string key = "k" + std::to_string(random_.Below(80));
    if (random_.Chance(0.1)) return world.Delete(key);
    TwinFields fields = Visible(key);
    const TwinFields drawn = {{"t", Word() + "," + Word()},
                              {"s", Word() + " " + Word() + " " + Word()},
                              {"n", std::to_string(Number())},
                              {"v", Blob<float>({1.0F * Number()})}};
    for (const auto& [name, value] : drawn) {
      if (random_.Chance(fields.contains(name) ? 0.3 : 0.9)) fields[name] = value;
      if (random_.Chance(0.1)) fields.erase(name);
    }
    fields["other"] = "1";
    Document& document = world.Write(key);
    for (const auto& [name, value] : fields) document.fields.push_back({name, value, Expiry(0.05)});
    document.expires_ms = Expiry(0.2);
    // A repair may bring a version with an earlier time.
    if (random_.Chance(0.1)) document.time = random_.Below(world.time);
  }

  void Step() {
    for (int i = 0; i < 8; ++i) Change();
    ++world.now_ms;
    if (random_.Chance(0.03)) world.time_min = world.time * 3 / 4;
    if (random_.Chance(0.6)) world.Index();
    if (random_.Chance(0.1)) world.IndexAndLoad();
    if (random_.Chance(0.05)) world.vectors.Retain({});
  }

  void Compare() {
    const TwinQuery query = Draw(random_.Below(3));
    std::set<std::pair<float, std::string>> by_number, by_distance;
    for (const auto& [key, document] : world.documents) {
      TwinFields fields = Visible(key);
      if (fields.empty() || !query.holds(fields)) continue;
      by_number.emplace(fields["n"].empty() ? 99 : std::stoi(fields["n"]), key);
      if (!fields["v"].empty()) by_distance.emplace(Square(fields["v"]), key);
    }
    while (by_distance.size() > 5) by_distance.erase(--by_distance.end());
    const std::string origin = Blob<float>({0});
    ASSERT_EQ(world.Find(query.text, "LIMIT 0 0", origin), fmt::format("[{}]", by_number.size()))
        << query.text;
    ASSERT_EQ(world.Find(query.text, "NOCONTENT SORTBY n LIMIT 0 99", origin), Listed(by_number))
        << query.text;
    ASSERT_EQ(world.Find(query.text + "=>[KNN 5 @v $v AS d]", "NOCONTENT SORTBY d", origin),
              Listed(by_distance))
        << query.text;
  }

  TwinQuery Draw(uint64_t depth) {
    if (depth == 0) return Leaf();
    const TwinQuery a = Draw(depth - 1), b = Draw(random_.Below(depth));
    switch (random_.Below(4)) {
      case 0:
        return {"-(" + a.text + ")", [=](TwinFields& f) { return !a.holds(f); }};
      case 1:
        return {"(" + a.text + "|" + b.text + ")",
                [=](TwinFields& f) { return a.holds(f) || b.holds(f); }};
      case 2:
        return {"(" + a.text + " -" + b.text + ")",
                [=](TwinFields& f) { return a.holds(f) && !b.holds(f); }};
      default:
        return {"(" + a.text + " " + b.text + ")",
                [=](TwinFields& f) { return a.holds(f) && b.holds(f); }};
    }
  }

  SearchWorld world{
      "SCHEMA t TAG INDEXMISSING s TEXT n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 "
      "DISTANCE_METRIC L2"};

 private:
  std::string Word() { return {"xy"[random_.Below(2)], "pqr"[random_.Below(3)]}; }
  int64_t Number() { return random_.Between(-9, 9); }
  uint64_t Expiry(double chance) {
    return random_.Chance(chance) ? world.now_ms + random_.Below(9) : 0;
  }

  static float Square(const std::string& blob) {
    float number = 0;
    std::memcpy(&number, blob.data(), sizeof(number));
    return number * number;
  }

  static std::string Listed(const std::set<std::pair<float, std::string>>& keys) {
    std::string text = "[" + std::to_string(keys.size());
    for (const auto& [order, key] : keys) text += " " + key;
    return text + "]";
  }

  TwinFields Visible(const std::string& key) const {
    const auto lives = [&](uint64_t expires_ms) {
      return expires_ms == 0 || expires_ms > world.now_ms;
    };
    const Document document = world.Fetch(key).value_or(Document());
    TwinFields fields;
    for (const auto& field : document.fields) {
      if (lives(field.expires_ms) && lives(document.expires_ms) && document.time >= world.time_min)
        fields[field.name] = field.value;
    }
    return fields;
  }

  TwinQuery Leaf() {
    const std::string word = Word(), phrase = word + " " + Word(), head = {word[0]},
                      tail = {word[1]};
    const auto has = [](const char* field, const std::string& part) {
      return [=](TwinFields& f) { return f[field].find(part) != std::string::npos; };
    };
    const int64_t low = Number(), high = low + 6;
    switch (random_.Below(10)) {
      case 0:
        return {"@t:{" + word + "}", has("t", word)};
      case 1:
        return {"@t:{" + head + "*}", has("t", head)};
      case 2:
        return {"@t:{x" + tail + "|y" + tail + "}", has("t", tail)};
      case 3:
        return {word, has("s", word)};
      case 4:
        return {"@s:*" + tail, has("s", tail)};
      case 5:
        return {"'" + phrase + "'", has("s", phrase)};
      case 6:
        return {"ismissing(@t)", [](TwinFields& f) { return f["t"].empty(); }};
      case 7:
        return {"*", [](TwinFields&) { return true; }};
      case 8:
        return {fmt::format("@v:[VECTOR_RANGE {} $v]", low * low),
                [=](TwinFields& f) { return !f["v"].empty() && Square(f["v"]) <= low * low; }};
      default:
        return {fmt::format("@n:[({} {}]", low, high), [=](TwinFields& f) {
                  return !f["n"].empty() && std::stoi(f["n"]) > low && std::stoi(f["n"]) <= high;
                }};
    }
  }

  Random random_;
};

TEST(SearchTwin, AgreesAndLeavesNothingBehind) {
  for (uint64_t seed = 1; seed <= 16; ++seed) {
    Twin twin(seed);
    for (int step = 0; step < 120; ++step) {
      twin.Step();
      ASSERT_NO_FATAL_FAILURE(twin.Compare()) << "seed " << seed << ", step " << step;
    }
    while (!twin.world.documents.empty())
      twin.world.Delete(std::string(twin.world.documents.begin()->first));
    twin.world.Index();
    EXPECT_TRUE(twin.world.store.entries.empty());
  }
}

void Damage(std::string& bytes, Random& random) {
  constexpr std::string_view kMarks = "()[]{}|-~*@$:\\\"' =>.1";
  const char byte =
      random.Chance(0.5) ? kMarks[random.Below(kMarks.size())] : static_cast<char>(random.Next());
  const size_t at = random.Below(bytes.size() + 1), erased = random.Below(3);
  bytes.replace(at, erased, random.Below(2), byte);
}

TEST(SearchTwin, ADamagedQueryMeansTheSameWithAndWithoutTheIndex) {
  Twin indexed(1), marked(1);
  for (int i = 0; i < 20; ++i) {
    indexed.Change();
    marked.Change();
  }
  indexed.world.Index();
  Random random(1);
  int accepted = 0;
  for (int i = 0; i < 2000; ++i) {
    std::string query = indexed.Draw(2).text;
    Damage(query, random);
    const std::string options = "NOCONTENT WITHSCORES DIALECT " + std::to_string(1 + i % 2);
    const std::string reply = indexed.world.Find(query, options, Blob<float>({0}));
    ASSERT_EQ(reply, marked.world.Find(query, options, Blob<float>({0}))) << query;
    accepted += reply.starts_with('[');
  }
  EXPECT_GT(accepted, 500);
  EXPECT_LT(accepted, 1500);
}

// SearchWorld checks that each reply is well-formed.
TEST(SearchTwin, DamagedAnswersAndCatalogsAreRefusedOrHarmless) {
  Twin twin(1);
  twin.Step();
  Random random(1);
  twin.world.before_merge = [&](Words& answers) {
    Damage(answers[random.Below(answers.size())], random);
  };
  for (const char* line :
       {"FT.SEARCH i * SORTBY n WITHSORTKEYS", "FT.SEARCH i ~fox WITHSCORES LIMIT 1 2", "FT.INFO i",
        "FT.TAGVALS i t", "FT.AGGREGATE i * LOAD * APPLY split(@t) AS l",
        "FT.AGGREGATE i * GROUPBY 1 @t REDUCE TOLIST 1 @s REDUCE FIRST_VALUE 1 @n"}) {
    int refused = 0;
    for (int i = 0; i < 300; ++i) refused += twin.world.Run(Split(line)).starts_with("ERR a node");
    EXPECT_GT(refused, 100) << line;
  }
  for (int i = 0; i < 2000; ++i) {
    std::string bytes = twin.world.catalog.Encode();
    Damage(bytes, random);
    const std::optional<Catalog> catalog = Catalog::Decode(bytes);
    EXPECT_TRUE(!catalog || catalog->Encode().size() == bytes.size());
  }
}

}  // namespace

}  // namespace kindred::search
