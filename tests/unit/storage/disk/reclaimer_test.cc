// Memtables have 1/256 of their real size, so 16 MB here stand for 4 GB. The tests run the passes
// themselves, and flush each memtable before the next is begun.
#include "disk/reclaimer.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/edits.h"
#include "base/hash.h"
#include "base/random.h"
#include "disk/live_blobs.h"
#include "store/header.h"
#include "store/keys.h"
#include "store/patch.h"
#include "tests/fixtures/store_fixture.h"

namespace kindred {
namespace {

// The thousands of syncs would take a minute on a disk.
std::filesystem::path QuickestFolder() {
  std::error_code error;
  const auto space = std::filesystem::space("/dev/shm", error);
  if (!error && space.available > (60u << 20) && access("/dev/shm", W_OK) == 0) return "/dev/shm";
  return std::filesystem::temp_directory_path();
}

class ReclaimerTest : public testing::TestWithParam<Column> {
 protected:
  using Outcome = Reclaimer::Outcome;
  static constexpr uint64_t kMemtable = 256u << 10;
  static constexpr uint64_t kValue = 10'000;
  static constexpr uint64_t kKeys = 1600;
  static constexpr uint64_t kData = kKeys * kValue;

  void SetUp() override { Restart(); }

  void Restart() {
    reclaimer_.reset();
    database_.reset();
    settings_.memtable_bytes = kMemtable;
    settings_.fsync = AppendFsync::kNo;
    settings_.disk_reserve_bytes = kMemtable;
    database_ = Database::Open(directory_.path(), settings_).value();
    database_->pace().Watch(nullptr);
    if (column_ == Column::kBodies) {
      ASSERT_TRUE(database_->RaiseFormat(kFormatOfHeaders).ok());
    }
    const auto free_bytes = [this] {
      if (on_step_) on_step_();
      const uint64_t kept = Kept();
      peak_ = std::max(peak_, kept);
      return disk_bytes_ - std::min(disk_bytes_, kept);
    };
    reclaimer_ = std::make_unique<Reclaimer>(*database_, nullptr, settings_, free_bytes,
                                             std::bind_front(&ReclaimerTest::WriteAgain, this));
  }

  // Stands for the commit thread. No key changes between the reading and this.
  bool WriteAgain(const std::vector<Rewrite>& rewrites) {
    for (const Rewrite& each : rewrites) {
      EXPECT_EQ(each.column, column_);
      EXPECT_TRUE(each.stored == (column_ == Column::kBodies ? MakeHeader("") : each.value));
      EXPECT_TRUE(db().Put({}, column(), each.key, each.value).ok());
      FlushIfDue(each.value.size());
    }
    return true;
  }

  bool FlushIfDue(uint64_t written) {
    unflushed_ += written;
    if (unflushed_ < kMemtable / 2) return false;
    unflushed_ = 0;
    EXPECT_TRUE(db().Flush({}, column()).ok());
    return true;
  }

  static std::string Key(uint64_t number) {
    const std::string name = std::to_string(number);
    const uint64_t hash = Hash64(name);
    return RecordKeyOf({static_cast<uint16_t>(hash >> 50), static_cast<uint32_t>(hash), 0, name});
  }

  std::string Noise(size_t bytes) {
    std::string value(bytes, '\0');
    for (size_t at = 0; at + sizeof(uint64_t) <= bytes; at += sizeof(uint64_t)) {
      const uint64_t word = random_.Next();
      std::memcpy(&value[at], &word, sizeof(word));
    }
    return value;
  }

  rocksdb::DB& db() { return *database_->db(); }
  rocksdb::ColumnFamilyHandle* column() { return database_->HandleOf(column_); }

  // Of 0 bytes: deletes it.
  void Set(uint64_t number, size_t bytes = kValue) {
    std::string& value = values_[number];
    DeadBytes dead;
    if (column_ == Column::kHints) dead.hints = value.size();
    if (column_ == Column::kBodies) dead.bodies = value.size();
    if (column_ == Column::kRecords) dead.ReplaceRecord(value.size(), bytes);
    value = Noise(bytes);
    rocksdb::WriteBatch batch;
    const std::string key = Key(number);
    ASSERT_TRUE((bytes == 0 ? batch.Delete(column(), key) : batch.Put(column(), key, value)).ok());
    if (column_ == Column::kBodies) {
      rocksdb::ColumnFamilyHandle* const records = database_->HandleOf(Column::kRecords);
      ASSERT_TRUE(
          (bytes == 0 ? batch.Delete(records, key) : batch.Put(records, key, MakeHeader(""))).ok());
    }
    ASSERT_TRUE(database_->Write({}, &batch).ok());
    reclaimer_->Report(dead);
    if (FlushIfDue(bytes) && !on_step_) Reclaim(/*is_idle=*/false);
  }

  void Load(uint64_t keys = kKeys, size_t bytes = kValue) {
    for (uint64_t number = 0; number < keys; ++number) Set(number, bytes);
  }

  void DeleteEvery(uint64_t nth) {
    for (uint64_t number = 0; number < values_.size(); number += nth) Set(number, 0);
  }

  void Reclaim(bool is_idle = true) {
    Outcome outcome = Outcome::kDone;
    for (int passes = 0; outcome == Outcome::kDone && passes < 100; ++passes)
      outcome = reclaimer_->RunOnce(is_idle);
    EXPECT_EQ(outcome, Outcome::kNothingDue);
  }

  uint64_t Kept() {
    const ColumnBytes bytes = ColumnBytes::Of(db(), column());
    return bytes.tables + bytes.blobs;
  }

  std::set<uint64_t> BlobFiles() {
    rocksdb::ColumnFamilyMetaData files;
    db().GetColumnFamilyMetaData(column(), &files);
    std::set<uint64_t> numbers;
    for (const auto& file : files.blob_files) numbers.insert(file.blob_file_number);
    return numbers;
  }

  // To tables and blob files, since the start.
  uint64_t Written() {
    std::map<std::string, std::string> figures;
    EXPECT_TRUE(db().GetMapProperty(column(), rocksdb::DB::Properties::kCFStats, &figures));
    return static_cast<uint64_t>((std::stod(figures.at("compaction.Sum.WriteGB")) +
                                  std::stod(figures.at("compaction.Sum.WblobGB"))) *
                                 (1 << 30));
  }

  void ExpectAllValues() {
    for (const auto& [number, expected] : values_) {
      std::string value;
      const rocksdb::Status status = db().Get({}, column(), Key(number), &value);
      ASSERT_TRUE(expected.empty() ? status.IsNotFound() : status.ok()) << status.ToString();
      ASSERT_TRUE(value == expected) << number;
    }
  }

  TemporaryDirectory directory_{QuickestFolder()};
  RocksSettings settings_ = SmallSettings();
  Column column_ = GetParam();
  Random random_{1};
  std::map<uint64_t, std::string> values_;
  uint64_t unflushed_ = 0, peak_ = 0, disk_bytes_ = uint64_t{1} << 40;
  std::function<void()> on_step_;
  std::unique_ptr<Database> database_;
  std::unique_ptr<Reclaimer> reclaimer_;
};

INSTANTIATE_TEST_SUITE_P(Columns, ReclaimerTest,
                         testing::Values(Column::kRecords, Column::kBodies));

TEST_P(ReclaimerTest, LoadingWritesEachValueOnce) {
  Load();
  EXPECT_GT(Written(), kData * 0.95);
  EXPECT_LT(Written(), kData * 1.2);
}

TEST_P(ReclaimerTest, OverwritingKeepsSpaceAndWritesBounded) {
  Load();
  const uint64_t loaded = Written();
  for (uint64_t i = 0; i < 2 * kKeys; ++i) Set(random_.Below(kKeys));
  EXPECT_LT(peak_, kData * 1.5 + 4 * kMemtable);
  EXPECT_LT(Written() - loaded, 2 * kData * 3);
  ExpectAllValues();
}

TEST_P(ReclaimerTest, OldColdDataIsNotRewrittenForTheGarbageOfHotKeys) {
  Load();
  ASSERT_TRUE(db().Flush({}, column()).ok());
  const std::set<uint64_t> cold = BlobFiles();
  // A few new keys keep the files of the hot ones from dying whole.
  for (uint64_t i = 0; i < kKeys; ++i) Set(kKeys + (i % 10 == 0 ? i : random_.Below(100)));
  EXPECT_GT(reclaimer_->relocated_bytes(), 0u);
  EXPECT_TRUE(std::ranges::includes(BlobFiles(), cold));
  EXPECT_LT(peak_, kData * 1.16 * 1.5 + 4 * kMemtable);
  ExpectAllValues();
}

TEST_P(ReclaimerTest, DeletionsReachValuesThroughDeepLevels) {
  Load(kKeys / 4);
  ASSERT_TRUE(db().SetOptions(column(), {{"max_bytes_for_level_base", "2048"},
                                         {"max_bytes_for_level_multiplier", "3"}})
                  .ok());
  for (uint64_t number = kKeys / 4; number < kKeys; ++number) Set(number);
  ASSERT_LE(IntProperty(db(), column(), rocksdb::DB::Properties::kBaseLevel), 4u);
  EXPECT_LT(Written(), kData * 1.3);
  DeleteEvery(2);
  Reclaim();
  EXPECT_LT(Kept(), 1.35 * kData / 2);
  ExpectAllValues();
}

TEST_P(ReclaimerTest, FilesThatAreWhollyDeadGoWithoutACopy) {
  Load(kKeys / 4);
  DeleteEvery(1);
  Reclaim();
  EXPECT_EQ(Kept(), 0u);
  EXPECT_EQ(reclaimer_->relocated_bytes(), 0u);
  EXPECT_EQ(reclaimer_->dead_bytes(), 0u);
}

TEST_P(ReclaimerTest, ALongDeletionCopiesNothingThatIsAboutToDie) {
  Load(kKeys / 4);
  for (const uint64_t nth : {3, 2, 1}) {
    DeleteEvery(nth);
    Reclaim(/*is_idle=*/false);
  }
  Reclaim();
  EXPECT_EQ(Kept(), 0u);
  EXPECT_EQ(reclaimer_->relocated_bytes(), 0u);
}

TEST_P(ReclaimerTest, ValuesInTablesAreFreedToo) {
  Load(kKeys, 2000);
  for (uint64_t number = 0; number < kKeys; ++number) Set(number, 10);  // as tombstones do
  Reclaim();
  EXPECT_LT(Kept(), kMemtable);
}

TEST_P(ReclaimerTest, DeliveredHintsAreFreed) {
  column_ = Column::kHints;
  Load(kKeys / 8);
  DeleteEvery(1);
  Reclaim();
  EXPECT_EQ(Kept(), 0u);
}

TEST_P(ReclaimerTest, WhatDiedBeforeARestartIsFreed) {
  Load(kKeys / 4);
  ASSERT_TRUE(db().CompactRange({}, column(), nullptr, nullptr).ok());
  DeleteEvery(2);
  Restart();
  Reclaim();
  EXPECT_LT(Kept(), 1.4 * kData / 8);
  ExpectAllValues();
}

TEST_P(ReclaimerTest, AFullDiskIsFreedWithinItsFreeSpace) {
  Load(kKeys / 2);
  ASSERT_TRUE(db().Flush({}, database_->HandleOf(Column::kMeta)).ok());
  const uint64_t full = Kept();
  disk_bytes_ = full + reclaimer_->FreeBytesNeeded();
  DeleteEvery(10);
  Reclaim(/*is_idle=*/false);
  EXPECT_LT(Kept(), full * 0.97);
  EXPECT_LT(peak_, full + 2 * kMemtable);
  ExpectAllValues();
}

TEST_P(ReclaimerTest, WithoutRoomNothingIsCopiedAndNoWriterIsSlowedDown) {
  Load(kKeys / 4);
  DeleteEvery(2);
  disk_bytes_ = Kept();
  EXPECT_EQ(reclaimer_->RunOnce(true), Outcome::kFailed);
  EXPECT_EQ(reclaimer_->relocated_bytes(), 0u);
  EXPECT_GT(reclaimer_->overdue_bytes(), 0u);
  EXPECT_EQ(reclaimer_->pressure(), 0);
}

TEST_P(ReclaimerTest, WhatASnapshotHasKeptIsFreedAfterIt) {
  Load(kKeys / 4);
  ASSERT_TRUE(database_->TakeSnapshot(1));
  Load(kKeys / 4);
  ASSERT_TRUE(db().CompactRange({}, column(), nullptr, nullptr).ok());
  EXPECT_GT(Kept(), kData / 2);
  database_->ReleaseSnapshot(1);
  Reclaim();
  EXPECT_LT(Kept(), 1.1 * kData / 4);
}

TEST_P(ReclaimerTest, ChangesDuringAPassAreKept) {
  Load(kKeys / 4);
  DeleteEvery(2);
  on_step_ = [&] {
    const uint64_t number = random_.Below(kKeys / 8) * 2 + 1;
    std::string& value = values_[number];
    if (value.empty() || random_.Chance(0.2)) return Set(number, random_.Below(2) * kValue);
    // So many patches hide the version that has the blob.
    const std::string head = value.substr(0, 1);
    for (int i = 0; i < 300; ++i) {
      std::string edits;
      AddEdit(random_.Below(kValue / 2), "patched", &edits);
      const std::string patch = MakePatch(head, head, edits);
      ApplyPatch(patch, &value);
      ASSERT_TRUE(db().Merge({}, column(), Key(number), patch).ok());
    }
  };
  EXPECT_EQ(reclaimer_->RunOnce(true), Outcome::kDone);
  EXPECT_GT(reclaimer_->relocated_bytes(), 0u);
  on_step_ = nullptr;
  Reclaim();
  ExpectAllValues();
}

TEST_P(ReclaimerTest, AKeyThatGetsAPlaceInTheValueLogAfterItsListingIsLeftAlone) {
  Load(3);
  ASSERT_TRUE(db().Flush({}, column()).ok());
  rocksdb::ColumnFamilyMetaData files;
  db().GetColumnFamilyMetaData(column(), &files);
  LiveBlobs blobs(*database_, column_, files.blob_files);
  EXPECT_EQ(blobs.Next(1).rewrites.size(), 1u);
  for (uint64_t number = 0; number < 3; ++number)
    ASSERT_TRUE(
        db().Put({}, database_->HandleOf(Column::kRecords), Key(number), MakeHeader("") + "place")
            .ok());
  EXPECT_TRUE(blobs.Next(kData).rewrites.empty());
  EXPECT_TRUE(blobs.is_at_end());
}

TEST_P(ReclaimerTest, APassThatIsCutShortIsMadeUpFor) {
  Load(kKeys);
  DeleteEvery(2);
  on_step_ = [&] {
    if (reclaimer_->relocated_bytes() > 0) database_->BeginClosing();
  };
  EXPECT_EQ(reclaimer_->RunOnce(true), Outcome::kFailed);
  on_step_ = nullptr;
  Restart();
  Reclaim();
  EXPECT_LT(Kept(), 1.35 * kData / 2);
  ExpectAllValues();
}

TEST_P(ReclaimerTest, GrowthDuringAPassSlowsWritersDownButADeletionDoesNot) {
  Load(kKeys / 2);
  DeleteEvery(2);
  double pressure = 0;
  on_step_ = [&] { pressure = std::max(pressure, reclaimer_->pressure()); };
  EXPECT_EQ(reclaimer_->RunOnce(true), Outcome::kDone);
  EXPECT_EQ(pressure, 0);
  for (uint64_t number = 0; number < 400; ++number) Set(number % 4 == 0 ? number : number % 30);
  Reclaim();
  EXPECT_GT(pressure, 0);
  EXPECT_EQ(reclaimer_->pressure(), 0);
}

TEST_P(ReclaimerTest, NoDeletedBlobFileStaysOpen) {
  Load(kKeys / 4);
  ExpectAllValues();
  DeleteEvery(1);
  Reclaim();
  for (const auto& descriptor : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    const std::string path = std::filesystem::read_symlink(descriptor, closed);
    EXPECT_FALSE(path.ends_with(".blob (deleted)")) << path;
  }
}

TEST_P(ReclaimerTest, ADamagedValueKeepsOnlyItsOwnFile) {
  Load(kKeys / 4);
  DeleteEvery(2);
  ASSERT_TRUE(db().CompactRange({}, column(), nullptr, nullptr).ok());
  const uint64_t damaged = *BlobFiles().begin();
  std::fstream(fmt::format("{}/{:06}.blob", directory_.path(), damaged)).seekp(kValue)
      << Noise(8 * kValue);
  for (int passes = 0; passes < 10; ++passes) reclaimer_->RunOnce(true);
  EXPECT_TRUE(BlobFiles().contains(damaged));
  EXPECT_LT(Kept(), 1.4 * kData / 8);
  EXPECT_TRUE(database_->failure().ok());
}

TEST_P(ReclaimerTest, PressureReachesItsTopBeforeRocksDbStalls) {
  ASSERT_TRUE(db().PauseBackgroundWork().ok());
  EXPECT_EQ(database_->Pressure(), 0);
  int writes_under_pressure = 0;
  for (uint64_t number = 0; database_->Pressure() < 1; ++number) {
    ASSERT_TRUE(db().Put({}, column(), Key(number), Noise(1000)).ok());
    ASSERT_EQ(IntProperty(db(), column(), rocksdb::DB::Properties::kActualDelayedWriteRate), 0u);
    if (database_->Pressure() > 0) ++writes_under_pressure;
  }
  EXPECT_GT(writes_under_pressure, 50);
  ASSERT_TRUE(db().ContinueBackgroundWork().ok());
}

}  // namespace
}  // namespace kindred
