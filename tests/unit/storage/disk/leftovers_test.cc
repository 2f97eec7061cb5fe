#include "directory/leftovers.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <filesystem>
#include <fstream>
#include <memory>

#include "tests/unit/common/system/temporary_directory.h"

namespace kindred {
namespace {

TEST(Leftovers, StrayTablesAndTrashGoAndLiveTablesStay) {
  TemporaryDirectory directory;
  rocksdb::Options options;
  options.create_if_missing = true;
  rocksdb::DB* opened = nullptr;
  ASSERT_TRUE(rocksdb::DB::Open(options, directory.path(), &opened).ok());
  std::unique_ptr<rocksdb::DB> db(opened);
  ASSERT_TRUE(db->Put({}, "key", "value").ok());
  ASSERT_TRUE(db->Flush({}).ok());
  db.reset();
  ASSERT_TRUE(rocksdb::DB::OpenForReadOnly(options, directory.path(), &opened).ok());
  db.reset(opened);
  const auto names = {"000996.sst", "000997.blob", "000998.blob.trash", "000999.log.trash"};
  for (const char* name : names) std::ofstream(directory / name) << "dead";

  RemoveLeftovers(directory.path(), *db, {db->DefaultColumnFamily()});

  for (const char* name : names) EXPECT_FALSE(std::filesystem::exists(directory / name)) << name;
  EXPECT_TRUE(db->VerifyChecksum().ok());
}

}  // namespace
}  // namespace kindred
