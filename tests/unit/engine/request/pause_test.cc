#include "request/pause.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

using What = Pause::What;

TEST(Pause, HoldsWritesOrAllUntilItsTime) {
  Pause pause;
  EXPECT_EQ(pause.At(10), What::kNothing);
  pause.Begin(What::kWrites, 100, 10);
  EXPECT_EQ(pause.At(99), What::kWrites);
  EXPECT_EQ(pause.At(100), What::kNothing);
  pause.Begin(What::kAll, 200, 150);
  EXPECT_EQ(pause.At(199), What::kAll);
  pause.End();
  EXPECT_EQ(pause.At(199), What::kNothing);
}

TEST(Pause, OneMoreOnlyMakesItLongerAndStricter) {
  Pause pause;
  pause.Begin(What::kAll, 100, 0);
  pause.Begin(What::kWrites, 200, 50);
  EXPECT_EQ(pause.At(199), What::kAll);
  pause.Begin(What::kAll, 60, 55);
  EXPECT_EQ(pause.At(199), What::kAll);
  pause.Begin(What::kWrites, 300, 200);  // the other one is over
  EXPECT_EQ(pause.At(201), What::kWrites);
  EXPECT_EQ(pause.At(299), What::kWrites);
}

}  // namespace
}  // namespace kindred
