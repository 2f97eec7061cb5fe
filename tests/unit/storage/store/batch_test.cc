#include "store/batch.h"

#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "base/random.h"

namespace kindred {
namespace {

TEST(Batch, GivesBackChangesOfAnySizeInTheirOrder) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Random random(seed);
    const auto draw = [&] {
      return std::string(random.Below(random.Chance(0.1) ? 20'000 : 20),
                         static_cast<char>(random.Next()));
    };
    Batch batch;
    std::vector<std::tuple<Column, Batch::What, std::string, std::string>> twin;
    for (uint64_t left = random.Below(30); left > 0; --left) {
      const auto what = static_cast<Batch::What>(random.Below(3));
      const auto column = what == Batch::What::kPatch ? Column::kRecords
                                                      : static_cast<Column>(random.Below(kColumns));
      const std::string key = draw(), value = what == Batch::What::kDelete ? "" : draw();
      twin.emplace_back(column, what, key, value);
      if (what == Batch::What::kDelete) {
        batch.Delete(column, key);
      } else if (what == Batch::What::kPatch) {
        batch.Patch(key, value);
      } else if (random.Chance(0.5)) {
        batch.Put(column, key, value);
      } else {
        batch.PutEncoded(column, key, draw().size(), [&](std::string* out) { out->append(value); });
      }
    }
    const Batch moved = std::move(batch);
    ASSERT_EQ(moved.size(), twin.size());
    for (size_t i = 0; i < twin.size(); ++i) {
      const auto [column, what, key, value] = moved[i];
      EXPECT_TRUE(std::tie(column, what, key, value) == twin[i]) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace kindred
