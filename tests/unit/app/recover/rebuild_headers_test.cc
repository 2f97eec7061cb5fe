#include "recover/rebuild_headers.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replica/stored_entries.h"
#include "store/memory_store.h"

namespace kindred {
namespace {

TEST(RebuildHeaders, KeepsEachWholeBodyUnderItsOwnDotAndDeletesHalves) {
  const Record old = Put({}, {}, {.dot = {1, 1}, .kind = Kind::kString, .payload = "old"});
  const Record lost = Put({}, {}, {.dot = {1, 2}, .kind = Kind::kString, .payload = "new"});
  std::string body;
  ByteWriter out(&body);
  old.Encode(out);
  Batch batch;
  batch.Put(Column::kRecords, "whole", RecordHeader::Encode(old));
  batch.Put(Column::kRecords, "small", body);
  for (const char* key : {"logged", "lost patch", "no body", "only patches"})
    batch.Put(Column::kRecords, key, RecordHeader::Encode(lost));
  for (const char* key : {"whole", "small", "lost patch", "no header"})
    batch.Put(Column::kBodies, key, body);
  batch.Put(Column::kBodies, "only patches", "");
  MemoryStore store;
  store.SyncUpTo(store.Commit(std::move(batch)));

  const auto load_logged = [&](std::string_view key) {
    return key == "logged" ? std::optional(body) : std::nullopt;
  };
  Rebuilt rebuilt = RebuildHeaders(store, load_logged);
  EXPECT_EQ(rebuilt.dropped, (std::vector<std::string>{"no body", "only patches"}));
  store.SyncUpTo(store.Commit(std::move(rebuilt.batch)));

  std::string keys;
  for (const auto& [key, value] : store.Scan({})) {
    EXPECT_EQ(DecodeStoredRecord(value), old) << key;
    keys += key + ";";
  }
  EXPECT_EQ(keys, "logged;lost patch;small;whole;");
  EXPECT_EQ(store.Scan({Column::kBodies, {}, {}}).size(), 3u);
  EXPECT_TRUE(RebuildHeaders(store, load_logged).batch.empty());
}

}  // namespace
}  // namespace kindred
