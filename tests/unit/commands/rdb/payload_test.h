// The fixture of the tests of rdb/: DUMP and RESTORE on a keyspace, and objects that Redis dumped.
#ifndef KINDRED_TESTS_UNIT_RDB_PAYLOAD_TEST_H_
#define KINDRED_TESTS_UNIT_RDB_PAYLOAD_TEST_H_

#include <string>
#include <string_view>

#include "base/crc64.h"
#include "base/hex.h"
#include "rdb/encoding.h"
#include "tests/fixtures/fake_keyspace.h"

namespace kindred {

inline constexpr std::string_view kBadFormat = "-ERR Bad data format";
inline constexpr std::string_view kBadChecksum = "-ERR DUMP payload version or checksum are wrong";

// In hexadecimal digits, with the type but without the footer.
inline constexpr std::string_view kListpackHash =  // name Ann age 30
    "1019190000000400846e616d650583416e6e0483616765041e01ff";
inline constexpr std::string_view kCompressedQuicklist =
    "120102c33440731f7300000008008161020701ded402f270110104f34054890005f30094357705f40400f2052a0120"
    "230309e04678e03c000148ff";
inline constexpr std::string_view kIntset = "0b140400000003000000feffffff0300000070110100";
inline constexpr std::string_view kListpackSet = "140d0d0000000200816202816102ff";  // b a
inline constexpr std::string_view kListpackSortedSet =
    "111d1d0000000600816302842d696e660581610283312e35048162020201ff";
// a 1 b 2, and `a` expires at 4000000000000.
inline constexpr std::string_view kListpackHashWithExpiry =
    "1900409452a30300001d1d00000006008161020101f400409452a30300000981620202010001ff";
inline constexpr std::string_view kHashWithExpiry = "1800409452a303000002000162c002010161c001";
// Without a type, and made by hand: ab 5 -100 1000
inline constexpr std::string_view kZiplist = "18180000001300000004000002616204f602fe9c03c0e803ff";

// 1-5 f a, 2-0 (deleted), 3-0 g c h d. The group `grp` has delivered 1-5 to `ann`, none to `bob`.
inline constexpr std::string_view kStreamOfRedis70 =
    "1301100000000000000001000000000000000540404000000018000201010101018166020001020100010001816102"
    "040103010101dffb02816202040100010201dffb0202018167028163028168028164020801ff020300010502000301"
    "03677270010581ffffffffffffffff0100000000000000010000000000000005019adcb5a2010000010203616e6e01"
    "9adcb5a2010000010000000000000001000000000000000503626f62019adcb5a201000000";
inline constexpr std::string_view kStreamOfRedis72 =
    "1501100000000000000001000000000000000540404000000018000201010101018166020001020100010001816102"
    "040103010101dffb02816202040100010201dffb0202018167028163028168028164020801ff020300010502000301"
    "03677270010581ffffffffffffffff01000000000000000100000000000000050a9adcb5a2010000010203616e6e0a"
    "9adcb5a20100000a9adcb5a2010000010000000000000001000000000000000503626f620a9adcb5a2010000ffffff"
    "ffffffffff00";
inline constexpr uint64_t kWhenRedis72Delivered = 0x1a2b5dc9a0a;
// 1-1, which XNACK has released in the group `g`, and 2-2, which `c` has. It has one producer.
inline constexpr std::string_view kStreamOfRedis88 =
    "1b01100000000000000001000000000000000128280000000f00020100010101816602000102010001000181760204"
    "010201010101018176020401ff02020201010000020101670202020200000000000000010000000000000001000000"
    "0000000000010000000000000002000000000000000282a73cb9a20100000101016382a73cb9a201000082a73cb9a2"
    "0100000100000000000000020000000000000002010000000000000001000000000000000140644064010270700102"
    "696901010100";
// Made by hand: a 1, with two unused bytes
inline constexpr std::string_view kZipmap = "09090101610102310000ff";

class PayloadTest : public KeyspaceTest {
 protected:
  PayloadTest() { value_bytes_max = 100'000; }

  static std::string WithFooter(std::string object, uint64_t version) {
    AppendLittleEndian(version, 2, &object);
    AppendLittleEndian(Crc64(object), 8, &object);
    return object;
  }
  // Into the key `k`.
  std::string RestoreBytes(std::string_view payload) {
    return Run({"restore", "k", "0", payload, "replace"});
  }
  std::string Restore(std::string_view hex, uint64_t version = 10) {
    return RestoreBytes(WithFooter(HexDecode(hex).value(), version));
  }
  std::string Dump(std::string_view key) {
    Run({"dump", key});
    return last_reply.substr(last_reply.find('\n') + 1, std::stoul(last_reply.substr(1)));
  }
};

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_RDB_PAYLOAD_TEST_H_
