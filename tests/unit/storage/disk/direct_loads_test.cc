// The value log while it bypasses the page cache. The temporary folder has to have direct I/O.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/edits.h"
#include "base/random.h"
#include "directory/segment_folder.h"
#include "store/patch.h"
#include "tests/fixtures/store_fixture.h"
#include "tests/unit/storage/disk/logged_bodies.h"

namespace kindred {
namespace {

class DirectIo : public testing::Test {
 protected:
  using Loaded = std::map<std::string, std::pair<Found, std::string>>;

  void SetUp() override {
    const int probe = open((directory_ / "probe").c_str(), O_RDWR | O_CREAT | O_DIRECT, 0600);
    std::filesystem::remove(directory_ / "probe");
    if (probe < 0) GTEST_SKIP() << "the file system has no direct I/O";
    close(probe);
  }

  void Open() {
    store_ = OpenAndStart(directory_.path(), SmallSegmentSettings(AppendFsync::kAlways));
    loads_ = store_->NewAsyncLoads();
    CommitNow(*store_, BodyBatch("first", NoisyBody(0)));
    ASSERT_TRUE(SoonHolds([&] { return store_->value_log_figures().live_bytes != 0; }));
    store_->SetPageCacheBytes(0);
  }

  Loaded Finish(size_t count) {
    Loaded loaded;
    loads_->Submit();
    for (pollfd wake{loads_->descriptor(), POLLIN, 0};
         loaded.size() < count && poll(&wake, 1, 60'000) == 1;) {
      loads_->Take([&](const std::string& key, Found found, std::string_view value) {
        loaded[key] = {found, std::string(found == Found::kFound ? WithoutHeader(value) : "")};
      });
    }
    return loaded;
  }

  TemporaryDirectory directory_;
  std::unique_ptr<RocksStore> store_;
  std::unique_ptr<AsyncLoads> loads_;
};

// These need the kernel's asynchronous I/O.
using AsyncReads = DirectIo;

TEST_F(AsyncReads, ALoopLoadsBodiesSmallRecordsAndMissingOnes) {
  Open();
  Loaded wanted{{"small", {Found::kFound, "value"}}, {"missing", {Found::kMissing, ""}}};
  CommitNow(*store_, PutBatch("small", "value"));
  for (uint64_t i = 1; i < 60; ++i) {
    const std::string body = i % 5 == 0 ? std::string(i * 999, 'x') : NoisyBody(i, i * 300);
    CommitNow(*store_, BodyBatch(std::to_string(i), body));
    wanted[std::to_string(i)] = {Found::kFound, body};
  }
  for (const auto& [key, its] : wanted) ASSERT_TRUE(loads_->Begin(key)) << key;
  EXPECT_TRUE(Finish(wanted.size()) == wanted);
}

TEST_F(AsyncReads, WorkersGetWhatIsHugeOrPatchedOrTooMuchAndAllOfALogThatFitsMemory) {
  Open();
  CommitNow(*store_, BodyBatch("huge", std::string(1u << 20, 'x')));
  CommitNow(*store_, BodyBatch("patched", NoisyBody(1)));
  std::string edits;
  AddEdit(0, "new", &edits);
  Batch patch = PutBatch("patched", MakeHeader("header"));
  patch.Patch("patched", MakePatch("", "", edits), Column::kBodies);
  CommitNow(*store_, std::move(patch));
  EXPECT_FALSE(loads_->Begin("huge"));
  EXPECT_FALSE(loads_->Begin("patched"));

  store_->SetPageCacheBytes(1u << 20);
  EXPECT_FALSE(loads_->Begin("first"));
  store_->SetPageCacheBytes(0);
  int begun = 0;
  while (begun < 1000 && loads_->Begin("first")) ++begun;
  EXPECT_EQ(begun, 128);
  loads_->Submit();  // and it ends while the device reads
}

TEST_F(AsyncReads, ABodyThatIsDamagedOrCutOffIsNotHandedOut) {
  Open();
  CommitNow(*store_, BodyBatch("second", NoisyBody(2)));
  const std::string path = directory_ / "000001.vlog";
  std::fstream(path, std::ios::in | std::ios::out | std::ios::binary).seekp(100) << "damage";
  std::filesystem::resize_file(path, 15'000);
  const int file = open(path.c_str(), O_RDONLY);
  ASSERT_EQ(fdatasync(file), 0);
  close(file);
  ASSERT_TRUE(loads_->Begin("first"));
  ASSERT_TRUE(loads_->Begin("second"));
  EXPECT_EQ(Finish(2),
            (Loaded{{"first", {Found::kNotInMemory, ""}}, {"second", {Found::kNotInMemory, ""}}}));
}

TEST_F(DirectIo, TheReclaimerMovesLiveBodiesPastDamagedDeadOnes) {
  Open();
  constexpr uint64_t kLive = 200;
  for (uint64_t i = 1; i <= kLive; ++i) {
    Batch batch = BodyBatch(std::to_string(i), NoisyBody(i, 1000 + i * 50));
    batch.Put(Column::kRecords, "dead" + std::to_string(i), MakeHeader("header"));
    batch.Put(Column::kBodies, "dead" + std::to_string(i), NoisyBody(0, 30'000));
    CommitNow(*store_, std::move(batch));
  }
  const std::string path = directory_ / "000001.vlog";
  std::fstream(path, std::ios::in | std::ios::out | std::ios::binary).seekp(20'000) << "damage";
  for (uint64_t i = 1; i <= kLive; ++i)
    CommitNow(*store_, DeleteBodyBatch("dead" + std::to_string(i)));
  ASSERT_TRUE(SoonHolds([&] { return store_->value_log_figures().moved_bytes > 500'000; }));
  EXPECT_TRUE(store_->healthy());
  for (uint64_t i = 1; i <= kLive; ++i)
    EXPECT_TRUE(BodyOf(*store_, std::to_string(i)) == NoisyBody(i, 1000 + i * 50)) << i;
}

// As the appender writes: each piece is padded to a page, and the next begins within the padding.
TEST_F(DirectIo, WritesOfBothKindsKeepWhatTheirFirstPageHad) {
  SegmentFolder folder(directory_.path(), 10);
  ASSERT_TRUE(folder.Create(1, 0).ok());
  Random random(1);
  std::string all;
  for (uint64_t i = 0; i < 300; ++i) {
    const size_t bytes = 1 + random.Below(i == 150 ? 9'000'000 : i % 9 == 0 ? 200'000 : 6000);
    const std::string piece = NoisyBody(i, bytes).substr(0, bytes);
    std::string padded = piece;
    padded.resize(UpToPage(all.size() + bytes) - all.size());
    folder.set_bypass(random.Below(4) != 0 ? Bypass::kAll : Bypass::kLargeWrites);
    ASSERT_TRUE((random.Below(4) == 0 ? folder.Write(1, all.size(), padded)
                                      : folder.WriteToSync(1, all.size(), padded))
                    .ok());
    all += piece;
  }
  std::string read(all.size(), '\0');
  ASSERT_TRUE(folder.Read({1, 0, all.size()}, read.data()).ok());
  EXPECT_TRUE(read == all);
}

}  // namespace
}  // namespace kindred
