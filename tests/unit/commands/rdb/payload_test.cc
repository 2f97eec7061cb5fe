#include "tests/unit/commands/rdb/payload_test.h"

#include <gtest/gtest.h>

#include <vector>

#include "base/random.h"

namespace kindred {
namespace {

class StringPayloadTest : public PayloadTest {
 protected:
  const size_t kLargest = value_bytes_max;

  static std::string Payload(std::string_view hex, uint64_t version = 10) {
    return WithFooter(HexDecode(hex).value(), version);
  }
  std::string EncodeDump(std::string_view value) {
    keys["source"] = {Kind::kString, kNever, std::string(value)};
    return Dump("source");
  }
  std::string Decoded(std::string_view payload) {
    const std::string reply = RestoreBytes(payload);
    if (reply == kBadChecksum) return "(checksum)";
    if (reply == kBadFormat) return "(format)";
    if (reply.starts_with("-ERR string exceeds")) return "(too long)";
    return reply == "+OK" ? keys.at("k").payload : reply;
  }
};

// What DUMP of a Redis 7.0 gives.
TEST_F(StringPayloadTest, IsRedisesOwn) {
  const auto dumped = [this](std::string_view value) { return HexEncode(EncodeDump(value)); };
  EXPECT_EQ(dumped(""), "00000a005d9b5c400f7fa2da");
  EXPECT_EQ(dumped("a"), "0001610a00bffeef9b8f367db4");
  EXPECT_EQ(dumped("5"), "00c0050a00632f5f66832fb351");
  EXPECT_EQ(dumped("-1"), "00c0ff0a000c937e2485089dc5");
  EXPECT_EQ(dumped("128"), "00c180000a00eb7ab3b510cf4b65");
  EXPECT_EQ(dumped("-32768"), "00c100800a00b540064753bb1ace");
  EXPECT_EQ(dumped("70000"), "00c2701101000a0001a408fe953095a5");
  EXPECT_EQ(dumped("2147483647"), "00c2ffffff7f0a002c74e59ee02eada1");
  EXPECT_EQ(dumped("2147483648"), "000a323134373438333634380a00e7b129a34c1d76ee");
}

TEST_F(StringPayloadTest, IsReadAsItWasWritten) {
  std::string long_value(70000, 'x');
  for (const std::string& value :
       {std::string(), std::string("a"), std::string("007"), std::string("-0"), std::string("127"),
        std::string("-128"), std::string("-129"), std::string("40000"), std::string("-2147483648"),
        std::string("-2147483649"), std::string(63, 'x'), std::string(64, '\0'),
        std::string(16383, 'y'), std::string(16384, 'z'), long_value}) {
    EXPECT_EQ(Decoded(EncodeDump(value)), value);
  }
}

TEST_F(StringPayloadTest, TakesWhatRedisCompressed) {
  EXPECT_EQ(Decoded(HexDecode("00c3094046016161e039000161610a0084de5889eb96baa3").value()),
            std::string(70, 'a'));
  EXPECT_EQ(Decoded(HexDecode("00c30c412c017878e0ff00e017000178780a00f033195a8b660d84").value()),
            std::string(300, 'x'));
}

TEST_F(StringPayloadTest, TakesEveryFormOfALength) {
  EXPECT_EQ(Decoded(Payload("000161")), "a");
  EXPECT_EQ(Decoded(Payload("00400161")), "a");
  EXPECT_EQ(Decoded(Payload("00800000000161")), "a");
  EXPECT_EQ(Decoded(Payload("0081000000000000000161")), "a");
}

TEST_F(StringPayloadTest, TakesVersionsUpToThoseOfRedis88AndValkey9) {
  EXPECT_EQ(Decoded(Payload("000161", 1)), "a");
  EXPECT_EQ(Decoded(Payload("000161", 11)), "a");
  EXPECT_EQ(Decoded(Payload("000161", 14)), "a");
  EXPECT_EQ(Decoded(Payload("000161", 15)), "(checksum)");
  EXPECT_EQ(Decoded(Payload("000161", 80)), "a");
  EXPECT_EQ(Decoded(Payload("000161", 81)), "(checksum)");
  EXPECT_EQ(Decoded(Payload("000161", 0x100)), "(checksum)");
}

TEST_F(StringPayloadTest, RefusesWhatIsDamaged) {
  EXPECT_EQ(Decoded(""), "(checksum)");
  EXPECT_EQ(Decoded("123456789"), "(checksum)");
  const std::string payload = EncodeDump("hello");
  for (size_t i = 0; i < payload.size(); ++i) {
    std::string damaged = payload;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x10);
    EXPECT_EQ(Decoded(damaged), "(checksum)") << i;
  }
}

TEST_F(StringPayloadTest, RefusesWhatIsNoStringBehindARightChecksum) {
  EXPECT_EQ(Decoded(Payload("")), "(format)");
  EXPECT_EQ(Decoded(Payload("01")), "(format)");                // a list without a length
  EXPECT_EQ(Decoded(Payload("00")), "(format)");                // nothing behind the type
  EXPECT_EQ(Decoded(Payload("000261")), "(format)");            // shorter than it says
  EXPECT_EQ(Decoded(Payload("00c1ff")), "(format)");            // half a number
  EXPECT_EQ(Decoded(Payload("00c4")), "(format)");              // no such encoding
  EXPECT_EQ(Decoded(Payload("008200")), "(format)");            // no such length
  EXPECT_EQ(Decoded(Payload("00c3020400616263")), "(format)");  // compressed to nothing like it
  EXPECT_EQ(Decoded(Payload("0081ffffffffffffffff61")), "(format)");
}

TEST_F(StringPayloadTest, RefusesALongStringBeforeItTakesMemory) {
  EXPECT_EQ(Decoded(EncodeDump(std::string(kLargest, 'x'))).size(), kLargest);
  EXPECT_EQ(Decoded(EncodeDump(std::string(kLargest + 1, 'x'))), "(too long)");
  EXPECT_EQ(Decoded(Payload("00c30281ffffffffffffffff0061")), "(too long)");
}

void MutateObject(Random& random, std::string* object) {
  const size_t at = random.Below(object->size());
  const auto byte = static_cast<char>(random.Chance(0.5) ? random.Below(4) : random.Below(256));
  if (random.Chance(0.7)) {
    (*object)[at] = byte;
  } else if (random.Chance(0.5)) {
    object->insert(at, 1, byte);
  } else {
    object->erase(at, 1);
  }
}

TEST_F(PayloadTest, AMutatedObjectIsRefusedOrMakesAValueThatCanBeDumpedAgain) {
  std::vector<std::string> objects = {HexDecode("0d" + std::string(kZiplist)).value()};
  for (const std::string_view hex :
       {kListpackHash, kCompressedQuicklist, kIntset, kListpackSet, kListpackSortedSet,
        kListpackHashWithExpiry, kHashWithExpiry, kStreamOfRedis70, kStreamOfRedis72,
        kStreamOfRedis88, kZipmap}) {
    objects.push_back(HexDecode(hex).value());
    Restore(hex);
    objects.push_back(Dump("k"));
    objects.back().resize(objects.back().size() - 10);
  }
  pages.bytes_of_page = 64;
  Random random(1);
  int restored = 0, refused = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string object = objects[random.Below(objects.size())];
    for (int64_t left = random.Between(1, 3); left > 0; --left) MutateObject(random, &object);
    SCOPED_TRACE(HexEncode(object));
    keys.clear();
    pages.stored.clear();
    const std::string reply = RestoreBytes(WithFooter(object, 11));
    if (reply != "+OK") {
      ASSERT_TRUE(reply == kBadFormat || reply.starts_with("-ERR string exceeds")) << reply;
      ASSERT_TRUE(keys.empty());
      ++refused;
    } else if (!keys.empty()) {
      const std::string dumped = Dump("k");
      ASSERT_EQ(RestoreBytes(dumped), "+OK");
      ASSERT_EQ(Dump("k"), dumped);
      ++restored;
    }
  }
  EXPECT_GT(restored, 1000);
  EXPECT_GT(refused, 1000);
}

}  // namespace
}  // namespace kindred
