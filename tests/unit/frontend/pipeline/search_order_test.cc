#include <gtest/gtest.h>

#include "pipeline/dependencies.h"

namespace kindred {

namespace {

TEST(SearchOrder, SomeSearchesRunSideBySideBetweenWrites) {
  Footprint search, write;
  search.searches = write.writes = true;
  const Rules rules;
  Dependencies dependencies(rules);
  dependencies.AddStarted(write);
  EXPECT_FALSE(dependencies.IsFree(search));
  dependencies.Clear();
  for (size_t i = 0; i < Dependencies::kSearchesMax; ++i) {
    EXPECT_TRUE(dependencies.IsFree(search));
    dependencies.AddStarted(search);
    EXPECT_FALSE(dependencies.IsFree(write));
  }
  EXPECT_FALSE(dependencies.IsFree(search));
}

}  // namespace

}  // namespace kindred
