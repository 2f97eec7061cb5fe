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
//
// The first four are written here; rdb/object_parser.h reads all. Pure functions.
#ifndef KINDRED_RDB_COLLECTION_OBJECTS_H_
#define KINDRED_RDB_COLLECTION_OBJECTS_H_

#include "command/row.h"
#include "hashes/hash.h"
#include "lists/list.h"
#include "rdb/encoding.h"
#include "sets/set.h"
#include "sorted_sets/sorted_set.h"

namespace kindred {

// Each writes the type and the object.
void WriteHashObject(Hash hash, const Call& call, RdbWriter& out);
void WriteListObject(List list, RdbWriter& out);
void WriteSetObject(Set set, RdbWriter& out);
void WriteSortedSetObject(SortedSet set, RdbWriter& out);

}  // namespace kindred

#endif  // KINDRED_RDB_COLLECTION_OBJECTS_H_
