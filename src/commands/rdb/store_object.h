// Gives a key the value that was read from RDB. A collection without elements, and a name that is
// there twice, fail the command (tree/tree_stop.h). A pure function.
#ifndef KINDRED_RDB_STORE_OBJECT_H_
#define KINDRED_RDB_STORE_OBJECT_H_

#include <cstdint>

#include "collection/command_keys.h"
#include "rdb/object.h"

namespace kindred {

// Expired fields are left out. False: no field is left.
bool StoreObject(RdbObject object, uint64_t expires_ms, CommandKey& key, const Call& call);

}  // namespace kindred

#endif  // KINDRED_RDB_STORE_OBJECT_H_
