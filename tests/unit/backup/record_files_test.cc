#include "backup/record_files.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <map>

#include "backup/files.h"
#include "base/random.h"
#include "tests/unit/system/temporary_directory.h"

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

TEST(RecordFiles, AFullDiskIsAnError) {
  for (const size_t bytes : {10, 4 << 20}) {
    Random random(1);
    std::string value(bytes, 0);
    for (char& each : value) each = static_cast<char>(random.Next());
    RecordFiles none;
    const FileDescriptor full(open("/dev/full", O_WRONLY));
    RecordFileWriter writer(full.path(), none);
    for (const char* key : {"a", "b", "c"}) writer.Add(key, value).IgnoreError();
    EXPECT_FALSE(writer.Finish().ok());
  }
}

}  // namespace

}  // namespace kindred
