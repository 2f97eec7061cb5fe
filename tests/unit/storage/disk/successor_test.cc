#include "directory/successor.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "tests/unit/common/system/temporary_directory.h"

namespace kindred {
namespace {

namespace fs = std::filesystem;
using Files = std::map<std::string, std::string>;  // by their paths: what is in them

class SuccessorTest : public testing::Test {
 protected:
  void Lay(const Files& files) const {
    for (const auto& [name, text] : files) {
      const fs::path path = fs::path(dir_.path()) / name;
      fs::create_directories(path.parent_path());
      std::ofstream(path) << text;
    }
  }
  Files Found() const {
    Files files;
    for (const fs::directory_entry& entry : fs::recursive_directory_iterator(dir_.path())) {
      if (!entry.is_regular_file()) continue;
      std::ifstream(entry.path()) >> files[fs::relative(entry.path(), dir_.path())];
    }
    return files;
  }

  TemporaryDirectory dir_;
  const Files before_ = {{"CURRENT", "old"},
                         {"000004.log", "old"},
                         {"users.acl", "users"},
                         {"successor/CURRENT", "new"},
                         {"successor/000004.log", "new"}};
  const Files after_ = {{"CURRENT", "new"},
                        {"000004.log", "new"},
                        {"users.acl", "users"},
                        {"damaged/CURRENT", "old"},
                        {"damaged/000004.log", "old"}};
};

TEST_F(SuccessorTest, TakesThePlaceOfTheStoreAndOfNothingElse) {
  Lay(before_);
  EXPECT_TRUE(PromoteSuccessor(dir_.path()).ok());
  EXPECT_EQ(Found(), after_);
  EXPECT_FALSE(HasSuccessor(dir_.path()));
}

TEST_F(SuccessorTest, OneThatWasNotTakenStaysWhereItIs) {
  Lay(before_);
  EXPECT_TRUE(ResumePromotion(dir_.path()).ok());
  EXPECT_EQ(Found(), before_);
}

TEST_F(SuccessorTest, AfterACrashTheOldFilesGoOnLeaving) {
  Files files = before_;
  files["damaged.tmp/CURRENT"] = files.extract("CURRENT").mapped();
  Lay(files);
  EXPECT_TRUE(ResumePromotion(dir_.path()).ok());
  EXPECT_EQ(Found(), after_);
}

TEST_F(SuccessorTest, AfterACrashTheNewFilesGoOnComing) {
  Files files = after_;
  files["successor/CURRENT"] = files.extract("CURRENT").mapped();
  Lay(files);
  EXPECT_TRUE(ResumePromotion(dir_.path()).ok());
  EXPECT_EQ(Found(), after_);
}

TEST_F(SuccessorTest, ThereIsNoneOnADiskThatHasDamagedDataBefore) {
  EXPECT_TRUE(CheckRoomForSuccessor(dir_.path()).ok());
  Lay(after_);
  EXPECT_FALSE(CheckRoomForSuccessor(dir_.path()).ok());
}

}  // namespace
}  // namespace kindred
