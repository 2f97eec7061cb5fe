// Reads a value of any type and encoding from RDB, for RESTORE and for files.
//
// Malformed input fails the command (tree/tree_stop.h). Pure functions.
//
// Hashes, lists, sets and sorted sets in RDB. rdb/encoding.h has `length`, `string` and `time`, and
// rdb/packed.h has `listpack`, `ziplist` and `intset`. By their RdbType:
//
//   kList, kSet              := count:length string*
//   kHash                    := count:length (field:string value:string)*
//   kHashWithExpiry          := first:time count:length (expiry:length field:string value:string)*
//                                             expiry 0: never; else `first` plus expiry minus 1
//   kSortedSet               := count:length (member:string score:f64)*            little-endian
//   kSortedSetOfText         := count:length (member:string score)*
//   score                    := size:u8 octets | 0xfd | 0xfe | 0xff                NaN, inf, -inf
//   kListQuicklist           := count:length ziplist*
//   kListQuicklist2          := count:length (0x01 string | 0x02 listpack)*
//   kHashListpackWithExpiry  := first:time listpack                  field, value, Unix time or 0
//   the two with "Rc"        := the same without `first`, and with Unix times
//   kValkeyHash              := count:length (field:string value:string time)*     -1: never
//   the others               := listpack | ziplist | intset | zipmap field, value; member, score
#ifndef KINDRED_RDB_OBJECT_PARSER_H_
#define KINDRED_RDB_OBJECT_PARSER_H_

#include <cstdint>
#include <optional>

#include "rdb/encoding.h"
#include "rdb/object.h"

namespace kindred {

// Nothing: Kindred has no such type, or it is a module's (rdb/module_values.h). `version` is that
// of the payload or the file.
std::optional<Kind> KindOfRdbType(RdbType type, uint64_t version);

// Returns the last part (ObjectBuilder). A collection may be empty, or have a name twice.
RdbObject ParseObject(RdbType type, uint64_t version, RdbReader& in,
                      const ObjectBuilder::OnPart& on_part = nullptr);

}  // namespace kindred

#endif  // KINDRED_RDB_OBJECT_PARSER_H_
