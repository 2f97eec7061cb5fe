#include "stats/hot_table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <string>

#include "base/random.h"

namespace kindred {
namespace {

// Draws 0, 1, 2, ...: the n-th as often as 1 / n^skew has it.
class Zipf {
 public:
  Zipf(size_t keys, double skew) {
    double sum = 0;
    for (size_t i = 1; i <= keys; ++i) {
      sum += std::pow(static_cast<double>(i), -skew);
      sums_.push_back(sum);
    }
  }
  size_t Draw(Random& random) const {
    const double at = random.UniformDouble() * sums_.back();
    return static_cast<size_t>(std::ranges::upper_bound(sums_, at) - sums_.begin());
  }

 private:
  std::vector<double> sums_;
};

// What is exactly so, of every key there is.
class ExactCounts {
 public:
  void Add(const std::string& key, double times, uint64_t now_ms) {
    while (faded_s_ < now_ms / 1000) {
      ++faded_s_;
      for (auto& [each, uses] : uses_) uses *= std::exp(-1 / HotTable::kFadeSeconds);
    }
    uses_[key] += times;
  }
  const std::map<std::string, double>& uses() const { return uses_; }
  double sum() const {
    double sum = 0;
    for (const auto& [key, uses] : uses_) sum += uses;
    return sum;
  }

 private:
  std::map<std::string, double> uses_;
  uint64_t faded_s_ = 0;
};

std::map<std::string, HotKey> ByName(HotTable& table, uint64_t now_ms) {
  std::map<std::string, HotKey> keys;
  for (const HotKey& key : table.Keys(now_ms)) keys[key.key] = key;
  return keys;
}

TEST(HotTable, MissesNoHotKeyAndTellsNoneTooHot) {
  for (const double skew : {0.0, 0.7, 1.0, 1.5}) {
    const Zipf zipf(5000, skew);
    Random random(7);
    HotTable table;
    ExactCounts exact;
    uint64_t now_ms = 0;
    for (int i = 0; i < 60'000; ++i) {
      if (i % 2000 == 0) now_ms += random.Below(2000);
      const std::string key = std::to_string(zipf.Draw(random));
      const double times = static_cast<double>(1 + random.Below(3));
      table.Add({.key = key, .times = times}, now_ms);
      exact.Add(key, times, now_ms);
    }
    const auto told = ByName(table, now_ms);
    EXPECT_EQ(told.size(), HotTable::kKeysMax);
    const double missed_max = exact.sum() / HotTable::kKeysMax * 1.000001;
    for (const auto& [key, uses] : exact.uses()) {
      const auto found = told.find(key);
      const double heat = found == told.end() ? 0 : found->second.per_s * HotTable::kFadeSeconds;
      EXPECT_LE(heat, uses * 1.000001) << key;
      EXPECT_GE(heat, uses - missed_max) << key;
    }
  }
}

TEST(HotTable, OldHeatIsGoneAfterAMinute) {
  HotTable table;
  uint64_t now_ms = 5'000'000;
  for (int i = 0; i < 100'000; ++i) table.Add({.key = "k"}, now_ms += i % 10 == 0 ? 1 : 0);
  EXPECT_GT(table.Keys(now_ms).front().per_s, 5000);
  EXPECT_LT(table.Keys(now_ms + 60'000).front().per_s, 30);
}

TEST(HotTable, TellsHowOftenAKeyIsUsedAndWritten) {
  HotTable table;
  for (uint64_t ms = 0; ms < 60'000; ++ms) table.Add({.key = "k", .writes = ms % 4 == 0}, ms);
  const HotKey key = table.Keys(59'999).front();
  EXPECT_NEAR(key.per_s, 1000, 60);
  EXPECT_NEAR(key.writes_per_s / key.per_s, 0.25, 0.001);
}

TEST(HotTable, KeepsOnlyTheBeginningsOfLongKeysAndTellsThemApart) {
  HotTable table;
  const std::string begin(1 << 20, 'x');
  for (int i = 0; i < 1000; ++i) table.Add({.key = begin + std::to_string(i)}, 0);
  table.Add({.key = begin}, 0);
  table.Add({.key = begin, .db = 1}, 0);
  const std::vector<HotKey> keys = table.Keys(0);
  EXPECT_EQ(keys.size(), HotTable::kKeysMax);
  for (const HotKey& key : keys) EXPECT_LT(key.key.capacity(), 200u);
  EXPECT_EQ(ByName(table, 0).count(begin.substr(0, 128) + "... (1048448 more bytes)"), 1u);
}

}  // namespace
}  // namespace kindred
