// The forms in which Redis keeps many small elements in one string of RDB (rdb/encoding.h). Numbers
// are little-endian unless they begin in the bits of a first byte.
//
//   listpack := bytes:u32 count:u16 (element back_length)* 0xff      count 65535: it is not told
//   element  := 0xxxxxxx | 110xxxxx u8 | 0xf1 i16 | 0xf2 i24 | 0xf3 i32 | 0xf4 i64
//             | (10xxxxxx | 1110xxxx u8 | 0xf0 u32) octets
//   back_length := the size of the element, 7 bits to a byte, the highest first; the high bit is
//                  set in all bytes but the first
//
//   ziplist  := bytes:u32 last_at:u32 count:u16 (size_of_previous entry)* 0xff     before Redis 7
//   size_of_previous := u8 | 0xfe u32
//   entry    := 0xf1..0xfd | 0xfe i8 | 0xc0 i16 | 0xf0 i24 | 0xd0 i32 | 0xe0 i64   first: 0 to 12
//             | (00xxxxxx | 01xxxxxx u8 | 0x80 big-endian u32) octets
//
//   intset   := width:u32 count:u32 number*                          ascending, 2, 4 or 8 bytes
//
//   zipmap   := count:u8 (size field size unused:u8 value unused*octet)* 0xff      before Redis 2.6
//   size     := u8 | 0xfe u32                                        count 254, 255: it is not told
//
// Malformed input fails the command (tree/tree_stop.h). Pure functions and plain values.
#ifndef KINDRED_RDB_PACKED_H_
#define KINDRED_RDB_PACKED_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "rdb/encoding.h"

namespace kindred {

// Each reads one string, and returns its elements. Numbers become decimal text.
std::vector<std::string> ReadListpack(RdbReader& in);
std::vector<std::string> ReadZiplist(RdbReader& in);
std::vector<std::string> ReadIntset(RdbReader& in);
std::vector<std::string> ReadZipmap(RdbReader& in);

// An element that has to be a number.
int64_t PackedInteger(std::string_view element);

class ListpackWriter {
 public:
  void Integer(int64_t number);
  void String(std::string_view text);
  void Append(const ListpackWriter& other);

  size_t element_bytes() const { return elements_.size(); }
  std::string Finish() const;

 private:
  void EndElement(size_t begin);

  std::string elements_;
  size_t count_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_RDB_PACKED_H_
