// The entries of a stream in RDB. They lie in nodes, each a listpack (rdb/packed.h) of about 100.
//
//   nodes  := count:length (base:string listpack)*        base: a raw id
//   raw id := ms:u64 sequence:u64                         big-endian
//
// The elements of such a listpack are:
//
//   node   := live deleted field_count field* 0 entry*
//   entry  := flags ms sequence (value* | field_count (field value)*) element_count
//
// `ms` and `sequence` are added to those of the base. Flag 1: the entry is deleted. Flag 2: it has
// the node's fields, so only values follow. `element_count` counts the entry's elements before it.
//
// rdb/stream_parser.h reads them, and rdb/object_writer.h writes them. Pure functions.
#ifndef KINDRED_RDB_STREAM_NODES_H_
#define KINDRED_RDB_STREAM_NODES_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "rdb/encoding.h"
#include "streams/stream.h"

namespace kindred {

inline constexpr size_t kRawStreamIdBytes = 16;
inline constexpr int64_t kEntryIsDeleted = 1;
inline constexpr int64_t kEntryHasNodeFields = 2;

inline std::string EncodeRawStreamId(StreamId id) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(id.ms);
  out.U64(id.sequence);
  return bytes;
}

}  // namespace kindred

#endif  // KINDRED_RDB_STREAM_NODES_H_
