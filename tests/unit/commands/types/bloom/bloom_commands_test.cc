#include <algorithm>
#include <string>
#include <vector>

#include "base/hex.h"
#include "tests/fixtures/fake_keyspace.h"

namespace kindred {
namespace {

class BloomCommands : public KeyspaceTest {
 protected:
  // How many of the items from `first` on get the reply 1.
  int Count(const std::string& command, const std::string& key, int first, int count) {
    std::vector<std::string> words = {command, key};
    for (int i = first; i < first + count; ++i) words.push_back("item:" + std::to_string(i));
    const std::string reply = RunWords(words);
    return static_cast<int>(std::ranges::count(reply.substr(reply.find(' ')), '1'));
  }

  // The chunk; `*iterator` becomes the next one.
  std::string Chunk(const std::string& key, std::string* iterator) {
    Run({"bf.scandump", key, *iterator});
    const size_t end = last_reply.find("\r\n$"), begin = last_reply.find('\n', end + 2) + 1;
    *iterator = last_reply.substr(5, end - 5);
    return last_reply.substr(begin, last_reply.size() - begin - 2);
  }
};

TEST_F(BloomCommands, TheRateOfFalsePositivesIsTheRequestedOne) {
  Run({"bf.reserve", "full", "0.01", "10000", "nonscaling"});
  Run({"bf.reserve", "grown", "0.01", "100"});
  for (const std::string key : {"full", "grown"}) {
    EXPECT_GT(Count("bf.madd", key, 0, 10'000), 9850) << key;
    EXPECT_EQ(Count("bf.mexists", key, 0, 10'000), 10'000) << key;
    const int false_positives = Count("bf.mexists", key, 10'000, 50'000);
    EXPECT_GT(false_positives, 300) << key;
    EXPECT_LT(false_positives, 600) << key;
  }
  EXPECT_EQ(Run({"bf.info", "grown", "filters"}), "*1 :7");
}

// Redis 8.8 has given these bytes.
TEST_F(BloomCommands, LayoutAndBitsAreThoseOfRedis) {
  EXPECT_EQ(Run({"bf.insert", "f", "capacity", "2", "items", "a", "bb", "a", "a longer item"}),
            "*4 :1 :1 :0 :1");
  std::string iterator = "0", all;
  do {
    all += HexEncode(Chunk("f", &iterator)) + " ";
  } while (iterator != "0");
  EXPECT_EQ(
      all,
      "03000000000000000200000005000000020000000800000000000000400000000000000002000000000000007b14"
      "ae47e17a743fe9862fb2350e26400800000002000000000000000008000000000000004000000000000000010000"
      "00000000007b14ae47e17a643f4af7d49edef0284009000000040000000000000000 02c4208802100561 00000e"
      "0080030070  ");
  EXPECT_EQ(Run({"bf.info", "f"}),
            "*10 +Capacity :6 +Size :176 +Number of filters :2 +Number of items inserted :3 "
            "+Expansion rate :2");
}

TEST_F(BloomCommands, AnAddToAHugeFilterChangesAFewPages) {
  Run({"bf.reserve", "f", "0.01", "100000000"});
  EXPECT_TRUE(pages.stored.empty());
  Count("bf.madd", "f", 0, 4000);
  ASSERT_GT(pages.stored.size(), 3000u);
  const auto before = pages.stored;
  pages.is_cold = true;
  EXPECT_EQ(Run({"bf.add", "f", "one more"}), ":1");
  const auto is_changed = [&](const auto& page) {
    return !before.contains(page.first) || before.at(page.first) != page.second;
  };
  EXPECT_LE(std::ranges::count_if(pages.stored, is_changed), 24);
  EXPECT_LE(runs, 5u);
}

TEST_F(BloomCommands, BatchesOfAnySizeSetTheSameBitsAsSingleItems) {
  for (const size_t page_bytes : {64, 2048}) {
    pages.bytes_of_page = page_bytes;
    Run({"del", "single", "batched"});
    for (const char* key : {"single", "batched"}) Run({"bf.reserve", key, "0.01", "300000"});
    int first = 0;
    for (const int count : {3, 40, 2, 100, 10, 800}) {
      pages.is_cold = false;
      for (int i = first; i < first + count; ++i) Count("bf.madd", "single", i, 1);
      pages.is_cold = true;
      EXPECT_EQ(Count("bf.madd", "batched", first, count), count);
      first += count;
      EXPECT_EQ(Count("bf.mexists", "batched", 0, 2 * first), first);
      ASSERT_TRUE(Run({"dump", "single"}) == Run({"dump", "batched"})) << count;
    }
  }
}

TEST_F(BloomCommands, ABatchBeyondThePageLimitIsRefusedBeforeAPageIsMade) {
  Run({"bf.reserve", "f", "0.01", "1000000000"});
  Count("bf.madd", "f", 0, 100'000);
  EXPECT_TRUE(last_reply.starts_with("-ERR the command would change more than 50000 pages"));
  EXPECT_EQ(pages.NameTree().time, 1u);
  std::vector<std::string> repeated(100'000, "f");
  repeated[0] = "bf.madd";
  EXPECT_TRUE(RunWords(repeated).starts_with("*99998 :1 :0"));
}

TEST_F(BloomCommands, ChunksAndDumpsCopyAFilter) {
  value_bytes_max = 1 << 20;
  pages.is_cold = true;
  Run({"bf.reserve", "f", "0.0001", "500", "expansion", "3"});
  const int added = Count("bf.madd", "f", 0, 3000);
  std::string iterator = "0";
  for (std::string chunk = Chunk("f", &iterator); iterator != "0"; chunk = Chunk("f", &iterator))
    ASSERT_EQ(Run({"bf.loadchunk", "loaded", iterator, chunk}), "+OK");
  Run({"copy", "f", "copied"});
  Run({"dump", "f"});
  const std::string dumped = last_reply;
  const size_t begin = dumped.find('\n') + 1;
  ASSERT_EQ(Run({"restore", "restored", "0", dumped.substr(begin, dumped.size() - begin - 2)}),
            "+OK");
  for (const std::string key : {"loaded", "copied", "restored"}) {
    EXPECT_EQ(Count("bf.mexists", key, 0, 3000), 3000) << key;
    EXPECT_EQ(Run({"bf.card", key}), ":" + std::to_string(added));
    Run({"dump", key});
    EXPECT_EQ(last_reply, dumped) << key;
  }
}

TEST_F(BloomCommands, AFullFilterThatDoesNotScaleKeepsWhatFitted) {
  EXPECT_EQ(Run({"bf.insert", "f", "capacity", "2", "nonscaling", "items", "a", "b", "c", "d"}),
            "*3 :1 :1 -ERR non scaling filter is full");
  EXPECT_EQ(events, "new:f bf.add:f");
  EXPECT_EQ(Run({"bf.add", "f", "c"}), "-ERR non scaling filter is full");
  EXPECT_EQ(Run({"bf.add", "f", "a"}), ":0");
  EXPECT_EQ(events, "");
  protocol = 3;
  EXPECT_EQ(Run({"bf.mexists", "f", "b", "c"}), "*2 #t #f");
  EXPECT_EQ(Run({"bf.info", "f", "expansion"}), "%1 +Expansion rate _");
}

TEST_F(BloomCommands, BadArgumentsAndChunksAreRefused) {
  EXPECT_EQ(Run({"bf.reserve", "f", "1e-300", "1000000000"}),
            "-ERR could not create filter: it would have more than 8 GiB");
  EXPECT_EQ(Run({"bf.insert", "f", "nocreate", "items", "a"}), "-ERR not found");
  EXPECT_EQ(Run({"bf.loadchunk", "f", "1", "junk"}), "-ERR received bad data");
  EXPECT_TRUE(keys.empty());
  Run({"bf.reserve", "f", "0.000001", "1000000000"});
  EXPECT_EQ(Run({"type", "f"}), "+MBbloom--");
  EXPECT_EQ(Run({"bf.reserve", "f", "0.1", "1"}), "-ERR item exists");
  EXPECT_EQ(Run({"dump", "f"}), "-ERR the filter has more than 512 MiB; use BF.SCANDUMP");
  EXPECT_EQ(Run({"bf.loadchunk", "f", "4", "four"}), "-ERR invalid offset - no link found");
  EXPECT_EQ(Run({"bf.loadchunk", "f", "3", "four"}), "-ERR received bad data");
}

}  // namespace

}  // namespace kindred
