#include "replica/expiry_column.h"

#include <string>

#include "tests/unit/replication/replica/stripe_fixture.h"

namespace kindred {
namespace {

class ExpiryColumnTest : public StripeFixture {
 protected:
  void Add(uint64_t ms) {
    stripe_.Write(Entry(Key(std::to_string(ms))), RecordOf(StringAt({kMe, 1}, "v", ms)));
  }

  Page BeginSweepOfTwo() {
    for (uint64_t ms : {100, 200}) Add(ms);
    expiry_.BeginSweep(300);
    store_.Sync();
    return store_.Scan({Column::kExpiry, {}, {}});
  }
};

TEST_F(ExpiryColumnTest, ABurialLeavesItsEntryToTheRange) {
  const Page page = BeginSweepOfTwo();
  ASSERT_TRUE(stripe_.BuryExpired(Entry(Key("100")), 300, 100));
  Add(201);
  EXPECT_EQ(ExpiryEntries(), 3u);
  EXPECT_TRUE(expiry_.DeleteSwept(page, 2, store_));
  EXPECT_EQ(ExpiryEntries(), 1u);
}

TEST_F(ExpiryColumnTest, ALateEntryPreventsTheRangeAndIsReportedOnce) {
  const Page page = BeginSweepOfTwo();
  Add(150);
  EXPECT_FALSE(expiry_.DeleteSwept(page, 2, store_));
  EXPECT_EQ(ExpiryEntries(), 3u);
  EXPECT_EQ(expiry_.BeginSweep(400), 150u);
  Add(401);
  EXPECT_EQ(expiry_.BeginSweep(500), UINT64_MAX);
}

}  // namespace
}  // namespace kindred
