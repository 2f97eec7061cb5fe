#include "backup/record_files.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <csignal>
#include <map>

#include "base/random.h"
#include "tests/unit/common/system/temporary_directory.h"

namespace kindred {
namespace {

using Snapshot = std::map<std::string, std::string>;

Snapshot AllOf(RecordFiles& files) {
  Snapshot all;
  for (files.Seek(""); files.valid(); files.Next())
    EXPECT_TRUE(all.emplace(files.key(), files.value()).second);
  return all;
}

TEST(RecordFiles, AChainOfIncrementsHoldsTheLastSnapshot) {
  TemporaryDirectory dir;
  Random random(1);
  Snapshot snapshot = {{std::string(kSummaryEntry), "summary"}};
  std::vector<std::string> paths;
  RecordFiles files;
  for (int round = 0; round < 30; ++round) {
    for (uint64_t changes = random.Below(20); changes > 0; --changes) {
      snapshot[std::to_string(random.Below(40))] = std::to_string(random.Below(3));
      snapshot.erase(std::to_string(random.Below(40)));
    }
    RecordFileWriter writer(paths.emplace_back(dir.path() + "/" + std::to_string(round)), files);
    for (const auto& [key, value] : snapshot) ASSERT_TRUE(writer.Add(key, value).ok());
    ASSERT_TRUE(writer.Finish().ok());
    files = RecordFiles::Open(paths).value();
    ASSERT_EQ(AllOf(files), snapshot);
    for (int i = 0; i < 40; ++i) {
      const std::string key = std::to_string(i);
      EXPECT_EQ(files.Get(key).value(), snapshot.contains(key) ? snapshot[key] : "");
    }
  }
}

TEST(RecordFiles, KeysOutOfOrderAreAnError) {
  TemporaryDirectory dir;
  RecordFiles none;
  RecordFileWriter writer(dir.path() + "/file", none);
  EXPECT_TRUE(writer.Add("b", "1").ok());
  EXPECT_FALSE(writer.Add("a", "1").ok());
  EXPECT_FALSE(writer.Finish().ok());
}

// Debian's RocksDB has assertions, some of which a write after an error runs into.
TEST(RecordFiles, AFullDiskIsAnErrorAtAnyPoint) {
  TemporaryDirectory dir;
  Random random(1);
  std::string value(100'000, 0);
  for (char& each : value) each = static_cast<char>(random.Next());
  rlimit before{};
  getrlimit(RLIMIT_FSIZE, &before);
  std::signal(SIGXFSZ, SIG_IGN);
  for (rlim_t room = 0; room <= 40 * value.size(); room += value.size()) {
    const rlimit limit{room, before.rlim_max};
    RecordFiles none;
    RecordFileWriter writer(dir.path() + "/file", none);
    setrlimit(RLIMIT_FSIZE, &limit);
    for (int key = 10; key < 50; ++key) writer.Add(std::to_string(key), value).IgnoreError();
    const absl::Status status = writer.Finish();
    setrlimit(RLIMIT_FSIZE, &before);
    EXPECT_FALSE(status.ok()) << room;
  }
}

}  // namespace

}  // namespace kindred
