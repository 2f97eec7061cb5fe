#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "tests/fixtures/session_world.h"

namespace kindred {
namespace {

class HotKeyCommandsTest : public testing::Test, protected World {
 protected:
  static std::string Times(int count, const std::string& command) {
    std::string all;
    for (int i = 0; i < count; ++i) all += command + "\r\n";
    return all;
  }
  // "key db per-second writes" of each.
  std::vector<std::string> Hottest(size_t count = 1000) {
    std::vector<std::string> told;
    for (const HotKey& key : server_->hot_keys().Hottest(count, host_.SteadyNs() / 1'000'000)) {
      told.push_back(absl::StrCat(key.key, " ", key.db, " ", key.per_s, " ", key.writes_per_s));
    }
    return told;
  }
};

TEST_F(HotKeyCommandsTest, TellsTheHottestFirst) {
  Say(Times(30, "GET b") + Times(10, "SET a 1") + Times(40, "GET a"));
  EXPECT_EQ(Say("KINDRED HOT 1\r\n"),
            "*1\r\n*12\r\n$3\r\nkey\r\n$1\r\na\r\n$2\r\ndb\r\n:0\r\n$4\r\nslot\r\n:15495\r\n"
            "$10\r\nper-second\r\n$1\r\n5\r\n$6\r\nwrites\r\n$3\r\n0.2\r\n"
            "$7\r\nprimary\r\n$14\r\n127.0.0.1:7001\r\n");
  EXPECT_TRUE(Say("KINDRED HOT\r\n").starts_with("*2\r\n"));
}

TEST_F(HotKeyCommandsTest, CountsWhatIsDoneToEachKeyInEachDatabase) {
  Say("SELECT 3\r\n" + Times(10, "COPY from to") + Times(10, "COPY from to DB 4") +
      Times(20, "COPY from to DB x"));
  EXPECT_EQ(Hottest(), (std::vector<std::string>{"from 3 2 0", "to 3 1 1", "to 4 1 1"}));
}

TEST_F(HotKeyCommandsTest, CountsTransactionsButNotWhoOnlyLooksAtHowAKeyIsKept) {
  Say("MULTI\r\n" + Times(10, "INCR k") + "EXEC\r\n" + Times(50, "OBJECT FREQ k"));
  EXPECT_EQ(Hottest(), std::vector<std::string>{"k 0 1 1"});
}

TEST_F(HotKeyCommandsTest, OfCommandsWithManyKeysSomeAreEnough) {
  std::string command = "DEL";
  for (int i = 0; i < 320; ++i) command += " k" + std::to_string(i);
  Say(Times(10, command));  // Each time 32 others, and each of them stands for ten.
  const std::vector<std::string> told = Hottest();
  EXPECT_EQ(told.size(), HotTable::kKeysMax);
  EXPECT_TRUE(told.front().ends_with(" 0 1 1")) << told.front();
}

TEST_F(HotKeyCommandsTest, OtherCountsAreRefused) {
  EXPECT_EQ(Say("KINDRED HOT 0\r\n"), "-ERR value is out of range, must be positive\r\n");
  EXPECT_EQ(Say("KINDRED HOT x\r\n"), "-ERR value is not an integer or out of range\r\n");
  EXPECT_TRUE(Say("KINDRED HOT 1 2\r\n").starts_with("-ERR unknown subcommand or wrong number"));
}

TEST_F(HotKeyCommandsTest, WhoMayNotSeeThemFindsNoneInInfo) {
  Say(Times(10, "GET secret"));
  Say("ACL SETUSER watcher on nopass +info +@read ~*\r\n");
  EXPECT_NE(Say("INFO hotkeys\r\n").find("hotkey_1:key=\"secret\",db=0,"), std::string::npos);
  Say("AUTH watcher x\r\n");
  EXPECT_NE(Say("INFO everything\r\n").find("# Hotkeys\r\n\r\n"), std::string::npos);
  EXPECT_TRUE(Say("KINDRED HOT\r\n").starts_with("-NOPERM "));
}

}  // namespace
}  // namespace kindred
