#include "stats/sampler.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

struct Sample {
  uint64_t taken = 0;
  uint64_t told = 0;  // so many there are by what was taken
};

// So many things in each of 100 ms.
Sample Take(Sampler& sampler, uint64_t each_ms, uint64_t* now_ms) {
  Sample sample;
  for (int ms = 0; ms < 100; ++ms, ++*now_ms) {
    for (uint64_t i = 0; i < each_ms; ++i) {
      if (!sampler.Takes()) continue;
      ++sample.taken;
      sample.told += sampler.Took(*now_ms);
    }
  }
  return sample;
}

TEST(Sampler, TakesAllOfFewAndFewOfMany) {
  Sampler sampler(1);
  uint64_t now_ms = 77'000;
  EXPECT_EQ(Take(sampler, 1, &now_ms).taken, 100u);
  uint64_t told = 0;
  for (int i = 0; i < 20; ++i) told += Take(sampler, 1000, &now_ms).told;
  EXPECT_NEAR(static_cast<double>(told), 2'000'000, 60'000);
  EXPECT_LT(Take(sampler, 1000, &now_ms).taken, 1000u);
  for (int i = 0; i < 40; ++i) Take(sampler, 1, &now_ms);
  EXPECT_EQ(Take(sampler, 1, &now_ms).taken, 100u);
}

TEST(Sampler, IsNotFooledByWhatComesInTurns) {
  Sampler sampler(1);
  uint64_t now_ms = 77'000;
  Take(sampler, 1000, &now_ms);
  uint64_t every_16th = 0, all = 0;
  for (uint64_t i = 0; i < 3'200'000; ++i) {
    if (i % 500 == 0) ++now_ms;
    if (!sampler.Takes()) continue;
    const uint64_t times = sampler.Took(now_ms);
    all += times;
    if (i % 16 == 0) every_16th += times;
  }
  EXPECT_NEAR(static_cast<double>(every_16th) / static_cast<double>(all), 1.0 / 16, 0.01);
}

}  // namespace
}  // namespace kindred
