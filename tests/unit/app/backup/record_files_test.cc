#include "backup/record_files.h"

#include <gtest/gtest.h>

#include <map>

#include "base/random.h"
#include "files/local_files.h"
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
  std::vector<std::shared_ptr<ReadableFile>> inputs;
  RecordFiles files;
  for (int round = 0; round < 30; ++round) {
    for (uint64_t changes = random.Below(20); changes > 0; --changes) {
      snapshot[std::to_string(random.Below(40))] = std::to_string(random.Below(3));
      snapshot.erase(std::to_string(random.Below(40)));
    }
    const FileDescriptor file = CreateTemporaryFile(dir.path()).value();
    RecordFileWriter writer([&](std::string_view bytes) { return file.Append(bytes, ""); }, files);
    for (const auto& [key, value] : snapshot) ASSERT_TRUE(writer.Add(key, value).ok());
    ASSERT_TRUE(writer.Finish().ok());
    inputs.push_back(OpenLocalFile(file.path()).value());
    files = RecordFiles::Open(inputs).value();
    ASSERT_EQ(AllOf(files), snapshot);
    for (int i = 0; i < 40; ++i) {
      const std::string key = std::to_string(i);
      EXPECT_EQ(files.Get(key).value(), snapshot.contains(key) ? snapshot[key] : "");
    }
  }
}

TEST(RecordFiles, KeysOutOfOrderAreAnError) {
  RecordFiles none;
  RecordFileWriter writer([](std::string_view) { return absl::OkStatus(); }, none);
  EXPECT_TRUE(writer.Add("b", "1").ok());
  EXPECT_FALSE(writer.Add("a", "1").ok());
  EXPECT_FALSE(writer.Finish().ok());
}

// Debian's RocksDB has assertions, some of which a write after an error runs into.
TEST(RecordFiles, AFullDiskIsAnErrorAtAnyPoint) {
  Random random(1);
  std::string value(100'000, 0);
  for (char& each : value) each = static_cast<char>(random.Next());
  const absl::Status full = absl::ResourceExhaustedError("full");
  for (size_t room = 0; room <= 40 * value.size(); room += value.size()) {
    size_t written = 0;
    const auto sink = [&](std::string_view bytes) {
      written += bytes.size();
      return written > room ? full : absl::OkStatus();
    };
    RecordFiles none;
    RecordFileWriter writer(sink, none);
    for (int key = 10; key < 50; ++key) writer.Add(std::to_string(key), value).IgnoreError();
    EXPECT_EQ(writer.Finish(), full) << room;
  }
}

}  // namespace

}  // namespace kindred
