#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "command/argument_docs.h"
#include "hyperloglog/hyperloglog.h"
#include "hyperloglog/hyperloglog_families.h"
#include "hyperloglog/sparse.h"
#include "tests/fixtures/fake_keyspace.h"

namespace kindred {
namespace {

class PfCommands : public KeyspaceTest {
 protected:
  PfCommands() { value_bytes_max = 20'000; }

  void AddNumbers(const std::string& key, int from, int to) {
    std::vector<std::string> command = {"pfadd", key};
    for (int i = from; i < to; ++i) command.push_back(std::to_string(i));
    RunWords(command);
  }
};

TEST_F(PfCommands, AddTellsWhetherAnythingChanged) {
  EXPECT_EQ(Run({"pfadd", "h"}), ":1");
  EXPECT_EQ(events, "new:h pfadd:h");
  EXPECT_EQ(Run({"pfadd", "h", "a", "b", "c"}), ":1");
  EXPECT_EQ(Run({"pfadd", "h", "b"}), ":0");
  EXPECT_EQ(events, "");
  EXPECT_EQ(Run({"pfcount", "h"}), ":3");
}

// The expected values are those of Redis 7.0.
TEST_F(PfCommands, HashesAndCountsAsRedisDoes) {
  Run({"pfadd", "h", "a", "more than eight bytes"});
  EXPECT_EQ(Run({"pfdebug", "decode", "h"}), "$31 z:28 v:2,1 Z:12682 v:2,1 Z:3672");
  AddNumbers("n", 0, 1000);
  EXPECT_EQ(Run({"pfcount", "n"}), ":1001");
  EXPECT_EQ(Run({"pfdebug", "encoding", "n"}), "+sparse");
  AddNumbers("n", 1000, 5000);
  EXPECT_EQ(Run({"pfcount", "n"}), ":4985");
  EXPECT_EQ(Run({"pfdebug", "encoding", "n"}), "+dense");
}

TEST_F(PfCommands, MergeIsTheUnion) {
  AddNumbers("a", 0, 100);
  AddNumbers("b", 50, 3000);
  AddNumbers("all", 0, 3000);
  EXPECT_EQ(Run({"pfcount", "a", "b", "none"}), Run({"pfcount", "all"}));
  EXPECT_EQ(Run({"pfmerge", "a", "b", "none"}), "+OK");
  EXPECT_EQ(Run({"get", "a"}), Run({"get", "all"}));
}

TEST_F(PfCommands, AddKeepsTheExpiry) {
  AddNumbers("h", 0, 1);
  Run({"expire", "h", "10"});
  AddNumbers("h", 1, 3000);
  AddNumbers("h", 3000, 3010);
  EXPECT_EQ(Run({"ttl", "h"}), ":10");
}

TEST_F(PfCommands, RefusesMalformedStrings) {
  const std::string invalid = "-WRONGTYPE Key is not a valid HyperLogLog string value.";
  const std::string corrupted = "-INVALIDOBJ Corrupted HLL object detected";
  Run({"set", "s", "HYLL"});
  EXPECT_EQ(Run({"pfadd", "s"}), invalid);
  Run({"pfadd", "h", "a"});
  Run({"append", "h", "hello"});
  EXPECT_EQ(Run({"pfcount", "h"}), corrupted);
  EXPECT_EQ(Run({"pfadd", "h", "b"}), corrupted);
  EXPECT_EQ(Run({"pfmerge", "m", "h"}), corrupted);
  Run({"setrange", "h", "4", std::string_view("\0", 1)});
  EXPECT_EQ(Run({"pfcount", "h"}), invalid);
}

TEST_F(PfCommands, ForgedRegistersGiveTheLargestCount) {
  Run({"set", "h", std::string("HYLL\0", 5) + std::string(11 + 12'288, '\xff')});
  EXPECT_EQ(Run({"pfcount", "h"}), ":9223372036854775807");
}

TEST(Dense, HoldsEveryValueInEveryPlaceOfItsBytes) {
  HllRegisters all = {}, read = {};
  std::vector<HllRegister> each;
  each.reserve(kHllRegisters);
  for (uint16_t index = 0; index < kHllRegisters; ++index) {
    all[index] = index % 67 % (kHllValueMax + 1);
    each.push_back({index, all[index]});
  }
  const std::string dense = HyperLogLog().DenseWith(all);
  EXPECT_EQ(dense, HyperLogLog().With(each));
  EXPECT_EQ(dense, HyperLogLog(HyperLogLog().DenseWith({})).With(each));
  HyperLogLog(dense).MergeInto(read);
  EXPECT_EQ(read, all);
}

TEST(Sparse, JoinsAtMostFourEqualNeighbours) {
  const HllRegister registers[] = {{64, 32}, {65, 32}, {66, 32}, {67, 32}, {68, 32}, {16'383, 1}};
  const std::string sparse = EncodeSparse(registers).value_or("");
  EXPECT_EQ(DescribeSparse(sparse), "z:64 v:32,4 v:32,1 Z:16314 v:1,1");
  EXPECT_EQ(EncodeSparse(DecodeSparse(sparse)), sparse);
}

TEST(Sparse, CannotHoldLargeValues) {
  const HllRegister registers[] = {{0, 33}};
  EXPECT_FALSE(EncodeSparse(registers).has_value());
}

TEST(HyperLogLogFamilies, ArgumentDocsFollowTheGrammar) {
  for (const CommandRow& row : HyperLogLogCommands())
    EXPECT_FALSE(ParseArgumentDocs(row.arguments).empty());
}

}  // namespace
}  // namespace kindred
