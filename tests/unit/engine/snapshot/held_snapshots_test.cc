#include "snapshot/held_snapshots.h"

#include <gtest/gtest.h>

#include "store/memory_store.h"

namespace kindred {
namespace {

struct HeldSnapshotsTest : testing::Test {
  bool Syncs() {
    const uint64_t sequence = store.Commit({});
    store.Sync();
    return store.durable() == sequence;
  }

  Settings settings;
  MemoryStore store;
  HeldSnapshots held{settings, store};
};

TEST_F(HeldSnapshotsTest, WritesGoOnWhenTheCoordinatorFallsSilent) {
  ASSERT_TRUE(held.Freeze(1, 0));
  held.OnKeep({1, true}, 1);
  held.OnTick(held.frozen_ms_max() - 1);
  EXPECT_FALSE(Syncs());
  held.OnTick(held.frozen_ms_max());
  EXPECT_TRUE(Syncs());
  EXPECT_FALSE(held.Thaw(1));
}

TEST_F(HeldSnapshotsTest, ASnapshotLastsWhileItIsRenewed) {
  ASSERT_TRUE(held.Freeze(1, 0) && held.Thaw(1));
  held.OnKeep({1, true}, HeldSnapshots::kKeptMs);
  held.OnTick(2 * HeldSnapshots::kKeptMs - 1);
  EXPECT_TRUE(held.Read({.snapshot = 1}).ok);
  held.OnTick(2 * HeldSnapshots::kKeptMs);
  EXPECT_FALSE(held.Read({.snapshot = 1}).ok);
}

}  // namespace

}  // namespace kindred
