#include <gtest/gtest.h>

#include "tests/unit/commands/rdb/payload_test.h"

namespace kindred {
namespace {

class StreamObjectTest : public PayloadTest {
 protected:
  std::string RestoreChanged(std::string_view from, std::string_view to) {
    std::string object(kStreamOfRedis70);
    return Restore(object.replace(object.rfind(from), from.size(), to));
  }
};

TEST_F(StreamObjectTest, ReadsEntriesGroupsAndPendingEntries) {
  for (const std::string_view object : {kStreamOfRedis70, kStreamOfRedis72}) {
    EXPECT_EQ(Restore(object, 11), "+OK");
    EXPECT_EQ(Run({"xrange", "k", "-", "+"}),
              "*2 *2 $3 1-5 *2 $1 f $1 a *2 $3 3-0 *4 $1 g $1 c $1 h $1 d");
    EXPECT_EQ(Run({"xpending", "k", "grp"}), "*4 :1 $3 1-5 $3 1-5 *1 *2 $3 ann $1 1");
    EXPECT_NE(Run({"xinfo", "stream", "k"}).find("deleted-entry-id $3 2-0 $13 entries-added :3"),
              std::string::npos);
  }
}

TEST_F(StreamObjectTest, ReadsWhenConsumersWereActive) {
  now_ms = kWhenRedis72Delivered + 7;
  Restore(kStreamOfRedis72, 11);
  EXPECT_EQ(Run({"xinfo", "consumers", "k", "grp"}),
            "*2 *8 $4 name $3 ann $7 pending :1 $4 idle :7 $8 inactive :7 "
            "*8 $4 name $3 bob $7 pending :0 $4 idle :7 $8 inactive :-1");
}

TEST_F(StreamObjectTest, ReadsAStreamWithoutCounters) {
  const std::string nodes(kStreamOfRedis70.substr(2, kStreamOfRedis70.find("0801ff") + 4));
  EXPECT_EQ(Restore("0f" + nodes + "02030001016701050000", 9), "+OK");
  EXPECT_EQ(Run({"xinfo", "groups", "k"}),
            "*1 *12 $4 name $1 g $9 consumers :0 $7 pending :0 $17 last-delivered-id $3 1-5 "
            "$12 entries-read :1 $3 lag :1");
  EXPECT_EQ(Restore("0f" + nodes + "04030000", 9), "+OK");  // too great a size
  EXPECT_EQ(Run({"xlen", "k"}), ":2");
}

TEST_F(StreamObjectTest, TooGreatASizeIsCorrectedInEveryVersion) {
  for (const std::string_view intact : {kStreamOfRedis70, kStreamOfRedis72, kStreamOfRedis88}) {
    std::string object(intact);
    EXPECT_EQ(Restore(object.replace(object.find("01ff02"), 6, "01ff09"), 14), "+OK");
    EXPECT_EQ(Run({"xlen", "k"}), ":2");
  }
}

TEST_F(StreamObjectTest, AReleasedEntryStaysPendingForNoConsumer) {
  EXPECT_EQ(Restore(kStreamOfRedis88, 14), "+OK");
  EXPECT_EQ(Run({"xgroup", "delconsumer", "k", "g", ""}), ":0");
  EXPECT_EQ(Run({"xpending", "k", "g"}), "*4 :2 $3 1-1 $3 2-2 *1 *2 $1 c $1 1");
}

TEST_F(StreamObjectTest, AnEmptyStreamComesBackWithItsLastId) {
  Run({"xadd", "s", "maxlen", "0", "5-5", "f", "v"});
  EXPECT_EQ(RestoreBytes(Dump("s")), "+OK");
  EXPECT_EQ(Run({"xlen", "k"}), ":0");
  EXPECT_EQ(Run({"xadd", "k", "5-*", "f", "v"}), "$3 5-6");
}

TEST_F(StreamObjectTest, ALargeStreamComesBackFromColdPages) {
  pages.bytes_of_page = 64;
  for (int i = 1; i <= 250; ++i) {
    const std::string id = std::to_string(i * i * i) + "-" + std::to_string(i % 5);
    Run({"xadd", "s", id, i % 9 == 0 ? "other" : "f", std::string(i % 50 == 0 ? 5000 : i, 'v')});
  }
  Run({"xadd", "s", "18446744073709551615-18446744073709551615", "f", "v"});
  for (const std::string_view group : {"one", "two"}) {
    Run({"xgroup", "create", "s", group, "0"});
    Run({"xreadgroup", "group", group, "ann", "count", "70", "streams", "s", ">"});
    Run({"xreadgroup", "group", group, "bob", "count", "70", "streams", "s", ">"});
  }
  Run({"xdel", "s", "8-2"});
  pages.is_cold = true;
  EXPECT_EQ(RestoreBytes(Dump("s")), "+OK");
  EXPECT_EQ(Run({"xinfo", "stream", "k", "full", "count", "0"}),
            Run({"xinfo", "stream", "s", "full", "count", "0"}));
}

TEST_F(StreamObjectTest, RefusesWhatContradictsItself) {
  const std::string pending = "00000000000000010000000000000005";
  EXPECT_EQ(RestoreChanged("ff020300", "ff010300"), kBadFormat);          // the size
  EXPECT_EQ(RestoreChanged("ff020300", "ff020200"), kBadFormat);          // the last id
  EXPECT_EQ(RestoreChanged("00010201dffb", "00010001dffb"), kBadFormat);  // ids that descend
  EXPECT_EQ(RestoreChanged("626f62", "616e6e"), kBadFormat);              // a consumer twice
  EXPECT_EQ(RestoreChanged("01" + pending + "03", "0003"), kBadFormat);   // pending for nobody
  EXPECT_EQ(RestoreChanged("0503626f62", "0603626f62"), kBadFormat);      // not pending
  EXPECT_TRUE(keys.empty());
}

}  // namespace
}  // namespace kindred
