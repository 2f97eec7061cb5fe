// The real store beside a map: random writes, patches and every kind of read, with a tiny cache and
// few open files, between flushes, compactions and restarts. With the even seeds, half of the
// values are bodies in the value log. KINDRED_SEED=n runs other seeds.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/edits.h"
#include "base/random.h"
#include "disk/rocks_store.h"
#include "store/header.h"
#include "store/keys.h"
#include "store/patch.h"
#include "tests/fixtures/store_fixture.h"

namespace kindred {
namespace {

class RocksStoreModel : public testing::TestWithParam<uint64_t> {
 protected:
  static constexpr uint64_t kKeys = 60;
  static constexpr size_t kHeadBytes = 8;

  RocksStoreModel() : random_(Seed()) {
    while (noise_.size() < 2u << 20) ByteWriter(&noise_).U64(random_.Next());
    std::ranges::replace(noise_, kHeaderMark, 'h');  // no record begins with it
    Reopen();
  }

  static uint64_t Seed() {
    const char* seed = std::getenv("KINDRED_SEED");
    return GetParam() + (seed == nullptr ? 0 : 100 * std::strtoull(seed, nullptr, 10));
  }

  static bool HasBodies() { return GetParam() % 2 == 0; }

  void Reopen() {
    RocksSettings settings = SmallSettings();
    settings.fsync = AppendFsync::kNo;
    settings.block_cache_bytes = random_.Chance(0.5) ? 64u << 10 : 4u << 20;
    settings.open_files_max = random_.Chance(0.5) ? 20 : -1;
    if (HasBodies()) settings.memtable_bytes = 1u << 20;  // for small segments
    store_.reset();
    store_ = OpenAndStart(directory_.path(), settings);
  }

  std::string DrawKey() {
    const uint64_t number = random_.Below(kKeys);
    return RecordKeyOf({static_cast<uint16_t>(number * 271), 0, 0, std::to_string(number)});
  }

  std::string DrawBytes(size_t size) {
    return noise_.substr(random_.Below(noise_.size() - size), size);
  }

  // Around the sizes of a block, of a blob, of a block of the log, and of what is loaded together.
  std::string DrawValue() {
    constexpr int64_t kSmall[] = {0, 100, 4096, 4096, 8192, 32 << 10};
    const int64_t around = random_.Chance(0.1) ? (random_.Chance(0.8) ? 256 << 10 : 1 << 20)
                                               : kSmall[random_.Below(std::size(kSmall))];
    const auto size = static_cast<size_t>(std::max<int64_t>(0, around + random_.Between(-2, 2)));
    return random_.Chance(0.8) ? DrawBytes(size) : std::string(size, 'z');
  }

  void AddChange(Batch* batch) {
    const std::string key = DrawKey();
    std::string& stored = model_[key];
    const bool had_body = HasHeader(stored);
    std::string value(WithoutHeader(stored));
    if (random_.Chance(0.1)) {
      batch->Delete(Column::kRecords, key);
      if (had_body) batch->Delete(Column::kBodies, key);
      model_.erase(key);
      return;
    }
    bool has_body = had_body;
    if (value.size() >= kHeadBytes && random_.Chance(0.6)) {
      batch->Patch(key, DrawPatch(&value), has_body ? Column::kBodies : Column::kRecords);
    } else {
      value = DrawValue();
      has_body = HasBodies() && !value.empty() && random_.Chance(0.5);
      batch->Put(has_body ? Column::kBodies : Column::kRecords, key, value);
      if (had_body && !has_body) batch->Delete(Column::kBodies, key);
    }
    const std::string header = has_body ? MakeHeader(DrawBytes(kHeadBytes)) : "";
    if (has_body) batch->Put(Column::kRecords, key, header);
    stored = header + value;
  }

  std::string DrawPatch(std::string* value) {
    const std::string head = DrawBytes(kHeadBytes), inserted = DrawBytes(1 + random_.Below(50));
    const size_t at = random_.Below(value->size() - kHeadBytes + 1);
    std::string edits;
    AddEdit(at, inserted, &edits);
    std::string patch = MakePatch(value->substr(0, kHeadBytes), head, edits);
    value->replace(0, kHeadBytes, head).replace(kHeadBytes + at, inserted.size(), inserted);
    return patch;
  }

  // Values are too long to be shown.
  void Expect(const char* read, const std::string& key, Found found, const std::string& value) {
    if (found == Found::kNotInMemory) return;
    const auto wanted = model_.find(key);
    ASSERT_EQ(found == Found::kFound, wanted != model_.end()) << read;
    if (found == Found::kMissing) return;
    ASSERT_TRUE(value == wanted->second)
        << read << ": " << value.size() << " bytes for " << wanted->second.size();
  }

  void ReadSome() {
    TryScanSome();
    std::vector<std::string> keys(1 + random_.Below(32)), values;
    for (std::string& key : keys) key = DrawKey();
    const std::vector<Found> found = store_->TryLoad(keys, &values);
    EXPECT_NE(found.front(), Found::kNotInMemory);
    for (size_t i = 0; i < keys.size(); ++i) Expect("TryLoad", keys[i], found[i], values[i]);
    values =
        store_->LoadAll(Column::kRecords, std::vector<std::string_view>(keys.begin(), keys.end()));
    for (size_t i = 0; i < keys.size(); ++i) {
      const bool is_there = !values[i].empty() || model_.contains(keys[i]);
      Expect("LoadAll", keys[i], is_there ? Found::kFound : Found::kMissing, values[i]);
    }
    std::string value;
    if (random_.Chance(0.5)) store_->RenewReadBudget();
    for (const std::string& key : keys) {
      Expect("Get", key, store_->Get(Column::kRecords, key, &value), value);
    }
    Expect("Load", keys[0], store_->Load(Column::kRecords, keys[0], &value), value);
    if (!HasHeader(value) || !model_.contains(keys[0])) return;
    const std::string_view key[] = {keys[0]};
    EXPECT_EQ(store_->LoadHeaders(key).at(0), MakeHeader(ContentOfHeader(value)));
  }

  void TryScanSome() {
    const ScanRequest request{
        .from = DrawKey(), .until = {}, .entries_max = 1 + random_.Below(8), .omits_bodies = true};
    store_->RenewReadBudget();
    const std::optional<Page> tried = store_->TryScan(request);
    if (!tried.has_value()) return;
    const Page page = store_->Scan(request);
    EXPECT_EQ(tried->next, page.next);
    EXPECT_TRUE(std::ranges::equal(*tried, page, [](const Entry& a, const Entry& b) {
      return a.key == b.key && a.value == b.value;
    }));
  }

  void ScanAll() {
    ScanRequest request;
    request.entries_max = 1 + random_.Below(kKeys);
    size_t entries = 0;
    do {
      const Page page = store_->Scan(request);
      for (const Entry& entry : page) Expect("Scan", entry.key, Found::kFound, entry.value);
      entries += page.size();
      request.from = page.next;
    } while (!request.from.empty());
    EXPECT_EQ(entries, model_.size());
  }

  bool HasCompacted() const { return store_->Property("rocksdb.num-files-at-level6") != "0"; }

  Random random_;
  std::string noise_;
  std::map<std::string, std::string> model_;
  TemporaryDirectory directory_;
  std::unique_ptr<RocksStore> store_;
};

TEST_P(RocksStoreModel, EveryReadAgreesWithAMap) {
  for (int step = 0; step < 150 && !HasFailure(); ++step) {
    SCOPED_TRACE(testing::Message() << "seed " << Seed() << ", step " << step);
    Batch batch;
    for (uint64_t n = 1 + random_.Below(8); n > 0; --n) AddChange(&batch);
    CommitNow(*store_, std::move(batch));
    if (random_.Chance(0.15)) store_->FreeDeleted();  // which flushes
    if (random_.Chance(0.05)) Reopen();
    ReadSome();
    if (random_.Chance(0.1)) ScanAll();
  }
  EXPECT_TRUE(HasCompacted());
}

INSTANTIATE_TEST_SUITE_P(Seeds, RocksStoreModel, testing::Values(1, 2, 3, 4));

}  // namespace
}  // namespace kindred
