#include "rdb/file_parser.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "tests/fixtures/rdb_transcript.h"
#include "tests/unit/commands/rdb/payload_test.h"

namespace kindred {
namespace {

std::string FileOfItems(const std::string& items, const std::string& signature = "REDIS0014") {
  std::string file = signature + items + "\xff";
  AppendLittleEndian(Crc64(file), 8, &file);
  return file;
}

std::string TranscriptOf(std::string_view hex, const std::string& signature = "REDIS0014") {
  const std::string file = FileOfItems(HexDecode(hex).value(), signature);
  const RdbTranscript read(file);
  return read.text + std::string(read.status.message());
}

std::string FileOfAllEncodings() {
  std::string items;
  for (const std::string_view hex :
       {kListpackHash, kCompressedQuicklist, kIntset, kListpackSet, kListpackSortedSet, kZipmap,
        kListpackHashWithExpiry, kHashWithExpiry, kStreamOfRedis70, kStreamOfRedis88}) {
    items += HexDecode(hex).value().insert(1, "\x01k");
  }
  return FileOfItems(items);
}

TEST(RdbFile, AnExpiryTimeIsForOneKeyAndADatabaseForAllThatFollow) {
  EXPECT_EQ(TranscriptOf("fe03fb0201fd02000000f805f9070001610178"
                         "0001620179"
                         "fc0000000000000000000163017a"),
            "3 a@2000 x\n3 b@0 y\n3 c@1 z\n");
}

TEST(RdbFile, RedisAndValkeyMeanDifferentThingsByTheSameCodes) {
  EXPECT_EQ(TranscriptOf("f3016d657461020500"
                         "160168010901660176"),
            "0 h@0 f=v@9,\n");
  EXPECT_EQ(TranscriptOf("f3016a010005"
                         "16016801016601760900000000000000",
                         "VALKEY080"),
            "0 h@0 f=v@9,\n");
}

TEST(RdbFile, NamesTheKeysOfOtherTypes) {
  EXPECT_EQ(TranscriptOf("07016d814d20c1f9360f10030201030000000005016100"
                         "1c01610100000301780001620179"),
            "key \"m\" of database 0 at offset 9 has the module type TSDB-TYPE\n"
            "key \"a\" of database 0 at offset 32 has the type array\n0 b@0 y\n");
  EXPECT_TRUE(TranscriptOf("63016b").starts_with(
      "key \"k\" of database 0 at offset 9 has the unknown type 99"));
  EXPECT_TRUE(TranscriptOf("", "REDIS0099").starts_with("the RDB has version 99"));
}

TEST(RdbFile, OldVersionsHaveNoChecksum) {
  EXPECT_EQ(RdbTranscript("REDIS0004\xffmore").rest, "more");
}

TEST_F(PayloadTest, NothingMayFollowTheValue) {
  const std::string hex = std::string(kIntset) + "00";
  EXPECT_EQ(Restore(hex), kBadFormat);
  RdbVisitor visitor;
  EXPECT_EQ(ParseRdbValue({.name = "k"}, {HexDecode(hex).value(), 10}, visitor).message(),
            "the RDB is damaged at offset 22, in key \"k\" of database 0");
}

TEST(RdbFile, AnAnnouncedLengthTakesNoMemory) {
  for (const std::string head : {"00016b", "01016b", "04016b", "0f016b", "10016b", "00016bc302"})
    EXPECT_TRUE(TranscriptOf(head + "813fffffffffffffff0061").starts_with("the RDB is ")) << head;
}

TEST(RdbFile, RandomListsAreReadAsWrittenHoweverTheBytesArrive) {
  Random random(1);
  for (int round = 0; round < 100; ++round) {
    std::string items = "\x01\x01k", expected = "0 k@0 ";
    RdbWriter out(&items);
    const uint64_t count = round == 0 ? 10'000 : random.Below(100);
    out.Length(count);
    for (uint64_t i = 0; i < count; ++i) {
      const std::string element = random.Chance(0.5)
                                      ? std::to_string(random.Between(-70'000, 70'000))
                                      : std::string(random.Below(100), 'x');
      out.String(element);
      expected += element + ",";
    }
    const std::string file = FileOfItems(items) + "more";
    const RdbTranscript read(file, random.Between(1, 50));
    ASSERT_TRUE(read.status.ok()) << read.status;
    ASSERT_EQ(read.text, expected + "\n");
    ASSERT_EQ(read.rest, "more");
    ASSERT_EQ(read.parts > 1, round == 0);
  }
}

TEST(RdbFile, EveryTruncationGivesItsOffsetAndOnlyWholeKeys) {
  const std::string file = FileOfAllEncodings();
  const RdbTranscript whole(file);
  ASSERT_TRUE(whole.status.ok()) << whole.status;
  for (size_t size = 0; size < file.size(); ++size) {
    const RdbTranscript read(std::string_view(file).substr(0, size), size % 9 + 1);
    const std::string message(read.status.message());
    ASSERT_EQ(message.substr(0, message.find(',')),
              fmt::format("the RDB is truncated at offset {}", size));
    ASSERT_TRUE(whole.text.starts_with(read.text));
  }
}

TEST(RdbFile, EveryChangedByteIsNoticed) {
  const std::string intact = FileOfAllEncodings();
  Random random(1);
  for (int round = 0; round < 3000; ++round) {
    std::string file = intact;
    file[9 + random.Below(file.size() - 9)] ^= static_cast<char>(random.Between(1, 255));
    const RdbTranscript read(file), in_pieces(file, random.Between(1, 9));
    ASSERT_NE(read.status.message().find("offset"), std::string::npos) << HexEncode(file);
    ASSERT_EQ(in_pieces.text, read.text);
  }
}

}  // namespace
}  // namespace kindred
