// Headers and bodies, on a real RocksDB.
#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <thread>
#include <utility>

#include "directory/data_directory.h"
#include "store/header.h"
#include "store/keys.h"
#include "tests/fixtures/store_fixture.h"

namespace kindred {
namespace {

Batch SplitBatch(const std::string& key, const std::string& value) {
  Batch batch = PutBatch(key, MakeHeader(value));
  batch.Put(Column::kBodies, key, value);
  return batch;
}

Batch FormatBatch(char format) {
  Batch batch;
  batch.Put(Column::kMeta, kFormatKey, {format});
  return batch;
}

TEST(Bodies, TheFirstOneRaisesTheFormatForGood) {
  const TemporaryDirectory directory;
  auto store = OpenAndStart(directory.path());
  EXPECT_EQ(ValueOf(*store, "format", Column::kMeta), "\3");
  CommitNow(*store, SplitBatch("k", "value"));
  EXPECT_EQ(ValueOf(*store, "value-format", Column::kMeta), "\3");
  CommitNow(*store, FormatBatch(kFormatOfCollections));
  store.reset();
  store = OpenAndStart(directory.path());
  EXPECT_EQ(ValueOf(*store, "format", Column::kMeta), "\7");
  EXPECT_EQ(ValueOf(*store, "value-format", Column::kMeta), "\4");
  EXPECT_EQ(ValueOf(*store, "k"), MakeHeader("value") + "value");
  EXPECT_EQ(store->Scan({.from = {}, .until = {}, .omits_bodies = true}).at(0).value,
            MakeHeader("value"));
}

TEST(Bodies, FinalizingRaisesTheFormatToItsOwnAndNothingLowersIt) {
  const TemporaryDirectory directory;
  auto store = OpenAndStart(directory.path());
  for (const auto& [finalized, format] : {std::pair("6", "\6"), {"7", "\7"}, {"6", "\7"}}) {
    Batch batch;
    batch.Put(Column::kMeta, kFinalizedFormatKey, finalized);
    CommitNow(*store, std::move(batch));
    store.reset();
    store = OpenAndStart(directory.path());
    CommitNow(*store, FormatBatch(kFormatOfCollections));
    EXPECT_EQ(ValueOf(*store, "format", Column::kMeta), format);
    EXPECT_EQ(ValueOf(*store, "value-format", Column::kMeta), "\4");
  }
}

TEST(Bodies, StayInRocksDbUntilAnUpgradeIsFinalized) {
  const TemporaryDirectory directory;
  Batch finalized;
  finalized.Put(Column::kMeta, kFinalizedFormatKey, "6");
  CommitNow(*OpenAndStart(directory.path()), std::move(finalized));
  const auto store = OpenAndStart(directory.path());
  CommitNow(*store, SplitBatch("k", "value"));
  EXPECT_EQ(ValueOf(*store, "format", Column::kMeta), "\6");
  EXPECT_EQ(ValueOf(*store, "k", Column::kBodies), "value");
}

TEST(Bodies, AStartCreatesTheColumnIfACrashCameAfterTheFormat) {
  const TemporaryDirectory directory;
  OpenAndStart(directory.path());
  EXPECT_FALSE(Database::Open(directory.path(), SmallSettings()).value()->has_bodies());
  CommitNow(*OpenAndStart(directory.path()), FormatBatch(kFormatOfHeaders));
  EXPECT_TRUE(Database::Open(directory.path(), SmallSettings()).value()->has_bodies());
}

TEST(Bodies, AReaderGetsTheBodyOfItsHeaderWhileBothChange) {
  const TemporaryDirectory directory;
  RocksSettings settings = SmallSettings();
  settings.fsync = AppendFsync::kNo;
  settings.is_valid = [](Column, std::string_view, std::string_view value) {
    std::this_thread::yield();
    return !HasHeader(value) || ContentOfHeader(value) == WithoutHeader(value);
  };
  const auto store = OpenAndStart(directory.path(), settings);
  CommitNow(*store, SplitBatch("k", "first"));
  std::atomic<bool> is_done = false;
  std::thread writer([&] {
    for (int i = 0; i < 5000; ++i) CommitNow(*store, SplitBatch("k", std::to_string(i)));
    is_done = true;
  });
  const std::string keys[] = {"k"};
  std::vector<std::string> values;
  while (!is_done) EXPECT_EQ(store->TryLoad(keys, &values).front(), Found::kFound);
  writer.join();
}

TEST(MetaPeek, PassesOverBodiesAndDeletedRangesInTheLog) {
  const TemporaryDirectory directory;
  Batch batch = SplitBatch("k", "value");
  batch.DeleteRange(Column::kExpiry, "a", "b");
  CommitNow(*OpenAndStart(directory.path()), std::move(batch));
  EXPECT_EQ(PeekAtMeta(directory.path()).status(), absl::OkStatus());
}

}  // namespace
}  // namespace kindred
