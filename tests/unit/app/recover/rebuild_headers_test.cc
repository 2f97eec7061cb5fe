#include "recover/rebuild_headers.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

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
  for (const char* key : {"lost patch", "no body", "only patches"})
    batch.Put(Column::kRecords, key, RecordHeader::Encode(lost));
  for (const char* key : {"whole", "small", "lost patch", "no header"})
    batch.Put(Column::kBodies, key, body);
  batch.Put(Column::kBodies, "only patches", "");
  MemoryStore store;
  store.SyncUpTo(store.Commit(std::move(batch)));

  store.SyncUpTo(store.Commit(RebuildHeaders(store)));

  std::string keys;
  for (const auto& [key, value] : store.Scan({})) {
    EXPECT_EQ(DecodeStoredRecord(value), old) << key;
    keys += key + ";";
  }
  EXPECT_EQ(keys, "lost patch;small;whole;");
  EXPECT_EQ(store.Scan({Column::kBodies, {}, {}}).size(), 2u);
  EXPECT_TRUE(RebuildHeaders(store).empty());
}

}  // namespace
}  // namespace kindred
