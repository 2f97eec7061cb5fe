#include "rdb/module_values.h"

#include <string>

#include "base/hex.h"
#include "fmt/format.h"
#include "rdb/cbor_text.h"
#include "rdb/payload.h"
#include "tests/fixtures/fake_keyspace.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

std::string Unhexed(std::string_view digits) { return HexDecode(digits).value(); }

std::string TextOfCbor(std::string_view digits) {
  try {
    return JsonTextOfCbor(Unhexed(digits));
  } catch (const CommandError& error) {
    return error.text;
  }
}

TEST(CborText, ScalarsContainersAndTypedArrays) {
  EXPECT_EQ(TextOfCbor("a26161830120f6616283f5f93e00623c22"),
            R"({"a":[1,-1,null],"b":[true,1.5,"<\""]})");
  EXPECT_EQ(TextOfCbor("821bffffffffffffffff3b7fffffffffffffff"),
            "[18446744073709551615,-9223372036854775808]");
  EXPECT_EQ(TextOfCbor("82fa47c35000fb3ff199999999999a"), "[100000.0,1.1]");
  EXPECT_EQ(TextOfCbor("83d8404201ffd8484201ffd84d44feff0001"), "[[1,255],[1,-1],[-2,256]]");
  EXPECT_EQ(TextOfCbor("83d85442cd34d855449a99993eda00010000429a3e"), "[[0.3],[0.3],[0.3]]");
}

TEST(CborText, NarrowFloatsHaveTheDigitsThatRedisPrints) {
  EXPECT_EQ(TextOfCbor("d8544a006c00700074fffb0080"), "[4096.0,8192.0,16384.0,-65504.0,-0.0]");
  EXPECT_EQ(TextOfCbor("da00010000440048804f"), "[131072.0,4294967296.0]");
  EXPECT_EQ(TextOfCbor("d85444b15c0100"), "[300.3,6e-8]");
  EXPECT_EQ(TextOfCbor("d85548ffff7f4bffff7f7f"), "[16777215.0,3.4028235e38]");
  EXPECT_EQ(TextOfCbor("d856489a9999999999f13f"), "[1.1]");
}

TEST(CborText, WideIntegersKeepTheirSign) {
  EXPECT_EQ(TextOfCbor("83d84542ffffd84644ffffffffd84e4400000080"),
            "[[65535],[4294967295],[-2147483648]]");
  EXPECT_EQ(TextOfCbor("82d84748ffffffffffffffffd84f480000000000000080"),
            "[[18446744073709551615],[-9223372036854775808]]");
}

TEST(CborText, RefusesWhatRedisDoesNotWrite) {
  std::string deep;
  for (int i = 0; i < 128; ++i) deep += "81";
  for (const std::string& digits :
       {deep + "01", std::string(), std::string("0101"), std::string("9bffffffffffffffff"),
        std::string("9f01ff"), std::string("a10101"), std::string("4101"), std::string("f97c00"),
        std::string("6261"), std::string("d84d4101"), std::string("d841420001"),
        std::string("c001")})
    EXPECT_EQ(TextOfCbor(digits), "ERR Bad data format") << digits;
}

using ModuleValues = KeyspaceTest;

TEST_F(ModuleValues, EachVersionOfJsonIsRestoredAndTextIsDumped) {
  const std::string id = "078145e25238df912c";
  const std::string as_text = WithPayloadFooter(Unhexed(id + "030509") + R"({"a":[2]})" + '\0');
  for (const std::string& payload :
       {WithPayloadFooter(Unhexed(id + "040507a16161d848410200"), 14), as_text,
        WithPayloadFooter(Unhexed(id + "020509") + R"({"a":[2]})" + Unhexed("020000")),
        WithPayloadFooter(Unhexed(id + "000220020102408005016102404002010208020200"))}) {
    ASSERT_EQ(Run({"restore", "d", "0", payload, "replace"}), "+OK") << HexEncode(payload);
    EXPECT_EQ(Run({"json.get", "d"}), R"($9 {"a":[2]})");
    Run({"dump", "d"});
    EXPECT_EQ(last_reply, "$" + std::to_string(as_text.size()) + "\r\n" + as_text + "\r\n");
  }
  EXPECT_EQ(Run({"restore", "e", "0", WithPayloadFooter(Unhexed(id + "0505013100"))}),
            "-ERR Bad data format");
}

// Redis 8.8 has dumped these.
constexpr std::string_view kBloomOfRedis =
    "07813016e5a289bef80402030202020502020202047b14ae47e17a743f020804e9862fb2350e2640024040020005"
    "0802c420880210056102020204047b14ae47e17a643f0209044af7d49edef028400240400200050800000e008003"
    "0070020100";
constexpr std::string_view kStreamOfRedis =
    "1b0110000003a352944000000000000000000128280000000f000201000101018166020001020100010001817602"
    "04010201000101018177020401ff0281000003a3529440000281000003a35294400001000002010167000081ffff"
    "ffffffffffff02000003a3529440000000000000000001000000000000000000000003a352944000000000000000"
    "00020000000000000000000002000003a3529440000000000000000002000003a352944000000000000000000140"
    "64406401017001109ff979421369c95c29d233cd34464be881000003a352944000020100";

TEST_F(ModuleValues, ABloomFilterOfRedisIsDumpedAsItCame) {
  const std::string payload = WithPayloadFooter(Unhexed(kBloomOfRedis));
  ASSERT_EQ(Run({"restore", "f", "0", payload}), "+OK");
  EXPECT_EQ(Run({"bf.mexists", "f", "a", "a longer item", "other"}), "*3 :1 :1 :0");
  Run({"dump", "f"});
  EXPECT_EQ(last_reply, "$" + std::to_string(payload.size()) + "\r\n" + payload + "\r\n");
}

// The first link of kBloomOfRedis, whose 64 bits are told by `log2_bits` alone.
TEST_F(ModuleValues, AFilterOfRedisBloom20StatesNoBits) {
  for (const std::string head : {"03020202010204", "040202020102040202"}) {
    const auto restore = [&](const std::string& log2_bits) {
      const std::string object = fmt::format(
          "07813016e5a289bef8{}0202047b14ae47e17a743f020804e9862fb2350e2640020002{}"
          "050802c4208802100561020200",
          head, log2_bits);
      return Run({"restore", "f", "0", WithPayloadFooter(Unhexed(object)), "replace"});
    };
    EXPECT_EQ(restore("00"), "-ERR Bad data format");
    EXPECT_EQ(restore("07"), "-ERR Bad data format");
    ASSERT_EQ(restore("06"), "+OK");
    EXPECT_EQ(Run({"bf.madd", "f", "a", "bb", "other", "other"}), "*4 :0 :0 :1 :0");
  }
}

TEST_F(ModuleValues, AChangedByteOfABloomFilterDoesNoHarm) {
  const std::string whole = Unhexed(kBloomOfRedis);
  size_t refused = 0;
  for (size_t i = 0; i < whole.size() * 8; ++i) {
    std::string object = whole;
    object[i / 8] = static_cast<char>(object[i / 8] ^ 1 << i % 8);
    refused += Run({"restore", "f", "0", WithPayloadFooter(object), "replace"}) != "+OK" ? 1 : 0;
    Run({"bf.madd", "f", "1", "2", "3", "4", "5", "6"});
  }
  EXPECT_GT(refused, whole.size() * 3);
}

// Its entries 4000000000000-1 and -2 are released, the second first. That came by IDMPAUTO p.
TEST_F(ModuleValues, AStreamOfRedisKeepsItsProducersAndReleases) {
  const std::string payload = WithPayloadFooter(Unhexed(kStreamOfRedis));
  ASSERT_EQ(Run({"restore", "s", "0", payload}), "+OK");
  Run({"dump", "s"});
  EXPECT_EQ(HexEncode(last_reply),
            HexEncode("$" + std::to_string(payload.size()) + "\r\n" + payload + "\r\n"));
  EXPECT_EQ(Run({"xadd", "s", "idmpauto", "p", "*", "f", "w"}), "$15 4000000000000-2");
  Run({"xnack", "s", "g", "fail", "ids", "1", "4000000000000-2"});
  EXPECT_TRUE(
      Run({"xreadgroup", "group", "g", "c", "count", "1", "claim", "9", "streams", "s", ">"})
          .starts_with("*1 *2 $1 s *1 *4 $15 4000000000000-1"));
}

}  // namespace

}  // namespace kindred
