#include "system/resource_limits.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "tests/unit/common/system/temporary_directory.h"

namespace kindred {
namespace {

class ResourceLimitsTest : public testing::Test {
 protected:
  void Write(const std::string& name, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ / name).parent_path());
    std::ofstream(root_ / name) << text << "\n";
  }

  TemporaryDirectory root_;
};

TEST_F(ResourceLimitsTest, WithoutAQuotaTheMachineIsTheLimit) {
  EXPECT_EQ(CoreLimit(8, root_.path()), 8u);
  Write("proc/self/cgroup", "0::/");
  Write("sys/fs/cgroup/cpu.max", "max 100000");
  Write("sys/fs/cgroup/memory.max", "max");
  EXPECT_EQ(CoreLimit(8, root_.path()), 8u);
  EXPECT_EQ(MemoryLimit(1000, root_.path()), 1000u);
}

TEST_F(ResourceLimitsTest, TheLeastQuotaOfAGroupAndItsAncestorsHoldsAndIsRoundedUp) {
  Write("proc/self/cgroup", "0::/system.slice/kindred.service");
  Write("sys/fs/cgroup/system.slice/kindred.service/cpu.max", "400000 100000");
  EXPECT_EQ(CoreLimit(8, root_.path()), 4u);
  EXPECT_EQ(CoreLimit(2, root_.path()), 2u);
  Write("sys/fs/cgroup/system.slice/cpu.max", "150000 100000");
  Write("sys/fs/cgroup/system.slice/memory.max", "300");
  EXPECT_EQ(CoreLimit(8, root_.path()), 2u);
  EXPECT_EQ(MemoryLimit(1000, root_.path()), 300u);
}

TEST_F(ResourceLimitsTest, AContainerOfVersionOneHasItsGroupAtTheRoot) {
  Write("proc/self/cgroup", "5:cpuset:/docker/a\n4:cpu,cpuacct:/docker/a\n3:memory:/docker/a");
  Write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
  Write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1");
  Write("sys/fs/cgroup/memory/memory.limit_in_bytes", "300");
  EXPECT_EQ(CoreLimit(8, root_.path()), 8u);
  Write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "20000");
  EXPECT_EQ(CoreLimit(8, root_.path()), 1u);
  EXPECT_EQ(MemoryLimit(1000, root_.path()), 300u);
}

TEST(DefaultThreads, AreBoundedByCoresAndByMemory) {
  EXPECT_EQ(DefaultThreads(96, uint64_t{64} << 30), 96u);
  EXPECT_EQ(DefaultThreads(96, 512 << 20), 4u);
  EXPECT_EQ(DefaultThreads(96, 100 << 20), 1u);
}

}  // namespace
}  // namespace kindred
