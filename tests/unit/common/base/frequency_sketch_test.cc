#include "base/frequency_sketch.h"

#include <gtest/gtest.h>

#include <map>

#include "base/random.h"

namespace kindred {

namespace {

TEST(FrequencySketch, NeverCountsTooLittleWithinAWindow) {
  FrequencySketch sketch(3000);
  Random random(1);
  std::map<uint64_t, uint64_t> counts;
  for (size_t i = 0; i < sketch.window(); ++i) {
    const uint64_t hash = Random(random.Below(1000)).Next();
    ASSERT_GE(sketch.Count(hash), std::min(++counts[hash], FrequencySketch::kCountMax));
  }
}

TEST(FrequencySketch, TakesFewNewHashesForOldOnesHoweverManyCome) {
  FrequencySketch sketch(3000);
  Random random(1);
  int repeats = 0;
  for (int i = 0; i < 100'000; ++i) repeats += sketch.Count(random.Next()) > 1 ? 1 : 0;
  EXPECT_LT(repeats, 2000);
}

}  // namespace

}  // namespace kindred
