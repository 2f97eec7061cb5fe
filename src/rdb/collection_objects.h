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
//   the others               := listpack | ziplist | intset          field, value; member, score
//
// The first four are written; all are read. A collection without elements, a name that is there
// twice and a score that is NaN fail the command (tree/tree_stop.h). Pure functions.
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

// Each reads the object into a new collection. REQUIRES: `type` is one of that kind
// Expired fields are left out. False: no field is left.
bool ReadHashObject(RdbType type, RdbReader& in, const Call& call, Hash hash);
void ReadListObject(RdbType type, RdbReader& in, List list);
void ReadSetObject(RdbType type, RdbReader& in, Set set);
void ReadSortedSetObject(RdbType type, RdbReader& in, SortedSet set);

}  // namespace kindred

#endif  // KINDRED_RDB_COLLECTION_OBJECTS_H_
