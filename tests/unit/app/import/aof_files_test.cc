#include "import/aof_files.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "tools/redis_client.h"

namespace kindred {
namespace {

AofEnd EndOfAof(std::string_view bytes) {
  StringSource source(bytes);
  return ReadAofCommands(source, 0, UINT64_MAX, [](auto, uint64_t) { return absl::OkStatus(); });
}

TEST(AofManifest, TheBaseComesFirstAndHistoryIsIgnored) {
  EXPECT_EQ(ParseAofManifest("# a comment\nfile \"a b\" seq 2 type i startoffset 5\n"
                             "file old seq 1 type h\ntype b seq 2 file base\n")
                .value(),
            (std::vector<std::string>{"base", "a b"}));
}

TEST(AofManifest, RefusesWhatIsMalformedOrLeavesItsFolder) {
  for (const char* text :
       {"", "file a", "file a type x", "file ../a type b", "file \"a type b",
        "file a type b\nfile b type b", "file a type b rest", "file a type b file c type i"}) {
    EXPECT_TRUE(absl::IsDataLoss(ParseAofManifest(text).status())) << text;
  }
}

TEST(AofCommands, EveryTruncationEndsBehindAWholeCommandOrTransaction) {
  Random random(1);
  std::string aof;
  std::vector<size_t> ends = {0};
  for (int i = 0; i < 30; ++i) {
    if (random.Chance(0.2)) ends.push_back(aof.append("#TS:1\r\n").size());
    const bool is_transaction = random.Chance(0.3);
    if (is_transaction) RedisClient::Format({"MULTI"}, &aof);
    RedisClient::Format({"SET", "*", std::string(random.Below(20), '\n')}, &aof);
    if (is_transaction) RedisClient::Format({"exec"}, &aof);
    ends.push_back(aof.size());
  }
  for (size_t size = 0; size <= aof.size(); ++size) {
    const AofEnd end = EndOfAof(aof.substr(0, size));
    ASSERT_EQ(end.offset, *std::prev(std::ranges::upper_bound(ends, size)));
    ASSERT_EQ(end.is_truncated, end.offset != size);
    ASSERT_EQ(end.status.ok(), end.offset == size);
  }
}

TEST(AofCommands, DamageGivesItsOffset) {
  for (const std::string rest :
       {"set k v\r\n", "*0\r\n", "*1\r\n$x\r\n", "*1\r\n$1\r\nabc\r\n", "*1\r?$1\r\na\r\n",
        "*1\r\n$1\r?a\r\n", "*2\r\n$1\r\na??$1\r\nb\r\n", "*2\r\n$6\r\nSELECT\r\n$1\r\n?\r\n"}) {
    EXPECT_EQ(EndOfAof("*1\r\n$1\r\na\r\n" + rest).status.message(),
              "the AOF is damaged at offset 11");
  }
}

}  // namespace
}  // namespace kindred
