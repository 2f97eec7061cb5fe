#include "directory/meta_peek.h"

#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/fixtures/store_fixture.h"
#include "wal/log_check.h"

namespace kindred {
namespace {

constexpr size_t kEntryBytes = 100'000;  // several blocks of a log

void PutMeta(RocksStore& store, const std::string& key, const std::string& value) {
  Batch batch;
  value.empty() ? batch.Delete(Column::kMeta, key) : batch.Put(Column::kMeta, key, value);
  CommitNow(store, std::move(batch));
}

TEST(MetaPeek, FindsWhatTablesHaveAndWhatIsLoggedBehindAnEntryThatIsCutShort) {
  TemporaryDirectory directory;
  {
    const auto store = OpenAndStart(directory.path());
    for (const char* key : {"kept", "changed", "deleted"}) PutMeta(*store, key, "old");
  }
  {
    const auto store = OpenAndStart(directory.path());  // which makes tables of the log
    PutMeta(*store, "deleted", "");
    for (const char* key : {"a", "b"})
      CommitNow(*store, PutBatch(key, std::string(kEntryBytes, 'v')));
    PutMeta(*store, "changed", "new");
  }
  std::fstream(LogsIn(directory.path()).back().path, std::ios::in | std::ios::out)
      .seekp(kEntryBytes / 2)
      .put('#');

  std::vector<Entry> entries;
  const rocksdb::Status status = ReadWholeOfMeta(directory.path(), &entries);
  ASSERT_TRUE(status.ok()) << status.ToString();
  std::map<std::string, std::string> meta;
  for (const Entry& entry : entries) meta[entry.key] = entry.value;
  EXPECT_EQ(meta["kept"], "old");
  EXPECT_EQ(meta["changed"], "new");
  EXPECT_FALSE(meta.contains("deleted"));
  EXPECT_FALSE(meta.contains("b"));
}

}  // namespace
}  // namespace kindred
