// The values that a module of Redis writes into RDB. rdb/encoding.h has `length` and `string`.
//
//   object := id:length values               the id is nine letters of six bits, and a version of
//   ten values := ((1 | 2) length | 3 f32 | 4 f64 | 5 string)* 0 little-endian
//
// The JSON type:
//
//   version 4 := string                      CBOR (rdb/cbor_text.h); since Redis 8.8
//   version 3 := string                      JSON text; this one is written
//   version 2 := string count [string string]
//   version 0 := node
//   node      := 1 | 2 string | 4 f64 | 8 integer | 16 string | 32 count (128 string node)*
//              | 64 count node*
//
// The Bloom filter (bloom/bloom_layout.h), in version 4, which is written, and from version 1 on:
//
//   filter := items count [2: options] [4: expansion] link*
//   link   := capacity error:f64 hashes bits_per_item:f64 bits log2_bits bytes:string items
//
// Malformed input fails the command (tree/tree_stop.h). Pure functions.
#ifndef KINDRED_RDB_MODULE_VALUES_H_
#define KINDRED_RDB_MODULE_VALUES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "rdb/encoding.h"
#include "rdb/object.h"

namespace kindred {

enum class ModuleTag : uint8_t { kEnd, kSigned, kUnsigned, kFloat, kDouble, kString };

std::string ModuleTypeName(uint64_t id);
uint64_t VersionOfModule(uint64_t id);
// Nothing: Kindred has no such type, or not in that version.
std::optional<Kind> KindOfModule(uint64_t id);

// These two read the values behind the id. The first is as ParseObject.
RdbObject ParseModuleObject(uint64_t id, RdbReader& in, const ObjectBuilder::OnPart& on_part);
void SkipModuleValues(RdbReader& in);
// The one behind the tag with this number. False: that was the end.
bool SkipModuleValue(uint64_t number, RdbReader& in);

void WriteJsonObject(std::string_view text, RdbWriter& out);
// `write_bytes` is to write that part of the filter's bits, as they are.
using WriteBloomBytes = absl::FunctionRef<void(uint64_t offset, uint64_t size)>;
void WriteBloomObject(const BloomLayout& layout, WriteBloomBytes write_bytes, RdbWriter& out);

}  // namespace kindred

#endif  // KINDRED_RDB_MODULE_VALUES_H_
