#include "follow/page_reader.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "import/part_writer.h"

namespace kindred {
namespace {

// Copies the key "from" to "to", from replies in RESP. Returns all commands, a line each.
std::string CopiedPages(Kind kind, const PageReader::Options& options,
                        const std::vector<std::string>& replies) {
  const std::string key = "from";
  std::string lines;
  PageReader reader(key, kind, options);
  PartWriter writer(PartWriter::Server::kRedis, "to", [&lines](const PartWriter::Request& request) {
    for (const auto& words : request)
      lines += absl::StrJoin(CommandWords(words.begin(), words.end()), " ") + "\n";
    return absl::OkStatus();
  });
  const std::unique_ptr<redisReader, decltype(&redisReaderFree)> parser(redisReaderCreate(),
                                                                        &redisReaderFree);
  for (const std::string& bytes : replies) {
    EXPECT_FALSE(reader.has_ended());
    lines += absl::StrJoin(reader.Question(), " ") + "\n";
    void* parsed = nullptr;
    redisReaderFeed(parser.get(), bytes.data(), bytes.size());
    redisReaderGetReply(parser.get(), &parsed);
    const RedisClient::Reply reply(static_cast<redisReply*>(parsed), &freeReplyObject);
    EXPECT_TRUE(reply != nullptr && writer.Add(reader.Take(*reply)).ok());
  }
  EXPECT_TRUE(reader.has_ended());
  return lines;
}

TEST(PageReader, AListThatGrowsEndsAtItsFirstLength) {
  EXPECT_EQ(CopiedPages(Kind::kList, {.first_count = 1, .count_max = 9, .length_max = 3},
                        {"*1\r\n+a\r\n", "*2\r\n+b\r\n+c\r\n"}),
            "LRANGE from 0 0\nDEL to\nRPUSH to a\n"
            "LRANGE from 1 2\nLTRIM to 0 0\nRPUSHX to b c\n");
}

TEST(PageReader, AStreamGoesOnBehindItsLastEntryUpToTheLastId) {
  const auto page = [](const std::string& id) {
    return "*1\r\n*2\r\n+" + id + "\r\n*2\r\n+f\r\n+v\r\n";
  };
  EXPECT_EQ(CopiedPages(Kind::kStream, {.first_count = 1, .count_max = 1, .last_id = {2, 0}},
                        {page("1-5"), page("2-0")}),
            "XRANGE from 0 2-0 COUNT 1\nXADD to NOMKSTREAM 1-5 f v\n"
            "XRANGE from 1-6 2-0 COUNT 1\nXADD to NOMKSTREAM 2-0 f v\n");
}

TEST(PageReader, FieldsKeepTheirExpiryAndOneThatHasGoneIsLeftOut) {
  EXPECT_EQ(
      CopiedPages(Kind::kHash, {.first_count = 9, .count_max = 9, .reads_field_expiry = true},
                  {"*2\r\n+7\r\n*0\r\n", "*2\r\n+0\r\n*6\r\n+a\r\n+1\r\n+b\r\n+2\r\n+c\r\n+3\r\n",
                   "*3\r\n:-1\r\n:-2\r\n:500\r\n"}),
      "HSCAN from 0 COUNT 9\nHSCAN from 7 COUNT 9\nHPEXPIRETIME from FIELDS 3 a b c\n"
      "HSET to a 1 c 3\nHPEXPIREAT to 500 FIELDS 1 c\n");
}

TEST(PageReader, ScoresAreCopiedExactly) {
  EXPECT_EQ(
      CopiedPages(
          Kind::kSortedSet, {.first_count = 9, .count_max = 9},
          {"*2\r\n+0\r\n*6\r\n+a\r\n+-inf\r\n+b\r\n+5e-324\r\n+c\r\n+0.30000000000000004\r\n"}),
      "ZSCAN from 0 COUNT 9\nZADD to -inf a 5e-324 b 0.30000000000000004 c\n");
}

TEST(PageReader, ABloomFilterSkipsChunksWithoutBitsAndKeepsTheOffsets) {
  const std::string zeros("*2\r\n:3\r\n$2\r\n\0\0\r\n", 16);
  EXPECT_EQ(
      CopiedPages(Kind::kBloom, {.first_count = 1, .count_max = 1},
                  {"*2\r\n:1\r\n+layout\r\n", zeros, "*2\r\n:5\r\n+ab\r\n", "*2\r\n:0\r\n+\r\n"}),
      "BF.SCANDUMP from 0\nBF.SCANDUMP from 1\nBF.SCANDUMP from 3\n"
      "BF.LOADCHUNK to 5 ab\nBF.SCANDUMP from 5\n");
}

}  // namespace
}  // namespace kindred
