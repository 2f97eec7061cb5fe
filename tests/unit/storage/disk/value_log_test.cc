// The value log with real files and a real RocksDB. Its core has a seeded test in ../vlog.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/edits.h"
#include "disk/database.h"
#include "store/patch.h"
#include "tests/fixtures/store_fixture.h"
#include "tests/unit/storage/disk/child_test.h"
#include "tests/unit/storage/disk/logged_bodies.h"

namespace kindred {
namespace {

std::vector<std::filesystem::path> FilesEndingIn(const std::string& dir, const char* extension) {
  std::vector<std::filesystem::path> paths;
  for (const auto& entry : std::filesystem::directory_iterator(dir)) {
    if (entry.path().extension() == extension) paths.push_back(entry.path());
  }
  std::ranges::sort(paths);
  return paths;
}

class RealValueLog : public testing::Test {
 protected:
  static constexpr uint64_t kCold = 100;

  void Open() {
    store_.reset();
    store_ = OpenAndStart(directory_.path(), settings_);
  }

  void Put(const std::string& key, const std::string& body) {
    CommitNow(*store_, BodyBatch(key, body));
  }
  bool Has(const std::string& key, const std::string& body) { return BodyOf(*store_, key) == body; }

  void Append(const std::string& key, const std::string& bytes, std::string* body) {
    std::string edits;
    AddEdit(body->size(), bytes, &edits);
    Batch batch = PutBatch(key, MakeHeader("header"));
    batch.Patch(key, MakePatch("", "", edits), Column::kBodies);
    CommitNow(*store_, std::move(batch));
    *body += bytes;
  }

  // So every segment has a few live bodies, and many dead ones.
  void PutColdBetweenHot(uint64_t first_seed) {
    for (uint64_t i = 0; i < kCold; ++i) {
      Put("cold" + std::to_string(i), NoisyBody(first_seed + i));
      for (int hot = 0; hot < 3; ++hot) Put("hot", NoisyBody(0, 30'000));
    }
  }

  // A second call mends it.
  void FlipBitOf(const std::string& body) {
    for (const std::filesystem::path& path : FilesEndingIn(directory_.path(), ".vlog")) {
      std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
      const std::string bytes(std::istreambuf_iterator<char>(file), {});
      const size_t at = bytes.find(body.substr(0, 100));
      if (at == std::string::npos) continue;
      file.seekp(static_cast<std::streamoff>(at + 100)).put(static_cast<char>(bytes[at + 100] ^ 1));
      return;
    }
    FAIL() << "no segment has it";
  }

  // The bytes that were verified. Nothing: there is damage.
  std::optional<uint64_t> Scrub(uint32_t share = 0, uint32_t shares = 1) {
    uint64_t bytes = 0;
    for (uint64_t after = 0;;) {
      const std::optional<VerifiedFile> file = store_->VerifyFile(share, shares, after);
      if (!file.has_value()) return {};
      if (file->number == 0) return bytes;
      bytes += file->bytes;
      after = file->number;
    }
  }

  TemporaryDirectory directory_;
  RocksSettings settings_ = SmallSegmentSettings();
  std::unique_ptr<RocksStore> store_;
};

TEST_F(RealValueLog, PatchesStayWithTheirBodyWhenItMovesAndEndWithIt) {
  Open();
  std::string body = NoisyBody(1000);
  Put("k", body);
  Append("k", "in a table", &body);
  store_->FreeDeleted();
  PutColdBetweenHot(1);
  Append("k", "in the log", &body);
  const std::string first = directory_ / "000001.vlog";
  ASSERT_TRUE(SoonHolds([&] {
    Put("hot", NoisyBody(0, 30'000));
    Put("cold" + std::to_string(store_->last_sequence() % kCold), NoisyBody(1));
    return !std::filesystem::exists(first);
  }));
  Append("k", "after the move", &body);
  EXPECT_TRUE(Has("k", body));
  Open();
  EXPECT_TRUE(Has("k", body));

  Put("k", body = "new");
  Append("k", "er", &body);
  EXPECT_EQ(BodyOf(*store_, "k"), "newer");
}

TEST_F(RealValueLog, ASnapshotReadsItsBodiesWhileLaterSegmentsAreReclaimed) {
  Open();
  PutColdBetweenHot(1);
  ASSERT_TRUE(store_->Freeze(1, 1000));
  store_->Thaw(1);
  const uint64_t before = store_->value_log_figures().moved_bytes;
  for (const uint64_t seed : {1000, 2000}) PutColdBetweenHot(seed);
  ASSERT_TRUE(SoonHolds([&] { return store_->value_log_figures().moved_bytes > before; }));

  const std::optional<Page> page =
      store_->ScanSnapshot(1, {.from = "cold", .until = "hot", .bytes_max = 16u << 20});
  ASSERT_EQ(page.value_or(Page()).size(), kCold);
  for (const auto& [key, value] : page.value_or(Page()))
    EXPECT_TRUE(WithoutHeader(value) == NoisyBody(1 + std::stoul(key.substr(4)))) << key;

  store_->ReleaseSnapshot(1);
  EXPECT_TRUE(SoonHolds([&] { return store_->value_log_figures().file_bytes < 8u << 20; }));
}

TEST_F(RealValueLog, KeepsFewOfItsFilesOpen) {
  settings_ = SmallSegmentSettings(AppendFsync::kAlways);
  settings_.open_files_max = 30;
  Open();
  for (uint64_t i = 0; i < 40; ++i) Put(std::to_string(i), NoisyBody(i, 40'000));
  for (uint64_t i = 0; i < 40; ++i) EXPECT_TRUE(Has(std::to_string(i), NoisyBody(i, 40'000)));
  EXPECT_EQ(FilesEndingIn(directory_.path(), ".vlog").size(), 40u);
  int open = 0;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    if (std::filesystem::read_symlink(entry, closed).extension() == ".vlog") ++open;
  }
  EXPECT_EQ(open, 10);
}

TEST_F(RealValueLog, ABodyThatOneCommitPutsAndDeletesLeavesNothingToMigrate) {
  Open();
  Put("other", NoisyBody(1));
  const auto deletions = [this] {
    return store_->Property("rocksdb.num-deletes-active-mem-table");
  };
  const uint64_t before = std::stoull(deletions());
  Batch batch = BodyBatch("k", NoisyBody(2));
  batch.Delete(Column::kRecords, "k");
  batch.Delete(Column::kBodies, "k");
  CommitNow(*store_, std::move(batch));
  EXPECT_EQ(std::stoull(deletions()), before + 1) << "only that of the record";
}

TEST_F(RealValueLog, ScrubbingFindsDamageOnlyInLiveBodies) {
  Open();
  Put("k", NoisyBody(1));
  Put("k", NoisyBody(2));
  Put("huge", NoisyBody(3, 100'000));
  EXPECT_GE(Scrub(0, 2).value_or(0) + Scrub(1, 2).value_or(0), 110'000u);
  EXPECT_LT(Scrub(0, 2).value_or(0) + Scrub(1, 2).value_or(0), 120'000u);
  FlipBitOf(NoisyBody(1));
  EXPECT_TRUE(Scrub().has_value());
  EXPECT_TRUE(store_->healthy());

  FlipBitOf(NoisyBody(2));
  EXPECT_FALSE(Scrub().has_value());
  EXPECT_TRUE(store_->is_damaged());
  EXPECT_NE(store_->error().find("000001.vlog has a wrong checksum"), std::string::npos);
  const std::string keys[] = {"k"};
  std::vector<std::string> values;
  EXPECT_EQ(store_->TryLoad(keys, &values).front(), Found::kNotInMemory);
}

TEST_F(RealValueLog, AStartIsRefusedIfASegmentWithLiveBodiesIsMissing) {
  Open();
  Put("dead", NoisyBody(1, 100'000));
  Put("live", NoisyBody(2, 100'000));
  CommitNow(*store_, DeleteBodyBatch("dead"));
  store_.reset();
  std::filesystem::remove(directory_ / "000001.vlog");
  EXPECT_EQ(Refusal(directory_.path()), "");
  std::filesystem::rename(directory_ / "000002.vlog", directory_ / "away");
  EXPECT_NE(Refusal(directory_.path()).find("000002.vlog is missing"), std::string::npos);
  std::filesystem::rename(directory_ / "away", directory_ / "000002.vlog");
  Open();
  EXPECT_TRUE(Has("live", NoisyBody(2, 100'000)));
}

TEST(RocksStoreChild, DISABLED_LeavesBodiesUnsynced) {
  const auto store = OpenAndStart(ChildArgument(), SmallSegmentSettings());
  Batch synced = BodyBatch("synced", NoisyBody(1));
  synced.Put(Column::kMeta, "anything", "");
  CommitNow(*store, std::move(synced));
  CommitNow(*store, BodyBatch("before", NoisyBody(2)));
  CommitNow(*store, BodyBatch("torn", NoisyBody(3)));
  CommitNow(*store, PutBatch("small", "1"));
  CommitNow(*store, BodyBatch("before", NoisyBody(4)));
  ChildTest::Tell(1);
  ChildTest::WaitForTheEnd();
}

class UnsyncedBodies : public RealValueLog {
 protected:
  void SetUp() override {
    ChildTest child("RocksStoreChild.DISABLED_LeavesBodiesUnsynced", directory_.path());
    uint64_t told = 0;
    ASSERT_TRUE(child.Read(&told));
  }

  void ExpectCutBeforeTorn() {
    EXPECT_TRUE(Has("synced", NoisyBody(1)));
    EXPECT_TRUE(Has("before", NoisyBody(2)));
    EXPECT_TRUE(Has("torn", "(missing)"));
    EXPECT_EQ(ValueOf(*store_, "small"), "(missing)");
  }
};

TEST_F(UnsyncedBodies, AStartDropsAllCommitsFromTheFirstThatLacksOne) {
  FlipBitOf(NoisyBody(3));
  Open();
  ExpectCutBeforeTorn();
}

TEST_F(UnsyncedBodies, SoItDoesIfTheirFileHasLostItsEnd) {
  std::filesystem::resize_file(directory_ / "000001.vlog", 25'000);
  Open();
  ExpectCutBeforeTorn();
}

TEST_F(UnsyncedBodies, ASecondStartStaysCutEvenIfTheOldLogAndTheBodyAreBack) {
  const TemporaryDirectory kept;
  for (const auto& log : FilesEndingIn(directory_.path(), ".log"))
    std::filesystem::copy(log, kept.path());
  FlipBitOf(NoisyBody(3));
  Open();
  Put("later", NoisyBody(5));
  store_.reset();
  FlipBitOf(NoisyBody(3));
  std::filesystem::copy(kept.path(), directory_.path());
  Open();
  ExpectCutBeforeTorn();
  EXPECT_TRUE(Has("later", NoisyBody(5)));
}

TEST_F(UnsyncedBodies, DamageToASyncedOneCutsNothing) {
  FlipBitOf(NoisyBody(1));
  Open();
  EXPECT_TRUE(Has("before", NoisyBody(4)));
  EXPECT_FALSE(Scrub().has_value());
}

TEST(BodiesFirst, AFlushWritesNoTableUntilTheyAreSynced) {
  for (const bool fails : {false, true}) {
    const TemporaryDirectory directory;
    std::vector<size_t> tables_at_sync;
    const auto database = Database::Open(directory.path(), SmallSettings()).value();
    database->SyncBodiesBy([&] {
      tables_at_sync.push_back(FilesEndingIn(directory.path(), ".sst").size());
      return fails ? rocksdb::Status::IOError("sync") : rocksdb::Status();
    });
    rocksdb::ColumnFamilyHandle* const records = database->HandleOf(Column::kRecords);
    rocksdb::WriteBatch batch;
    ASSERT_TRUE(batch.Put(records, "key", "header").ok());
    ASSERT_TRUE(database->Write({}, &batch).ok());
    EXPECT_TRUE(tables_at_sync.empty());

    EXPECT_EQ(database->db()->Flush({}, records).ok(), !fails);
    EXPECT_EQ(tables_at_sync, std::vector<size_t>{0});
    EXPECT_EQ(FilesEndingIn(directory.path(), ".sst").empty(), fails);
    EXPECT_EQ(database->failure().ok(), !fails);
  }
}

}  // namespace
}  // namespace kindred
