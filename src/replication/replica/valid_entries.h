// What the entries of the store have to look like. RocksDB's checksums catch bytes that change on
// the disk; this catches bytes that have the right checksum and still do not decode. A node's store
// applies it to all that it reads with I/O, and treats a failure like a wrong checksum
// (RocksSettings::is_valid).
//
// Pure functions, any thread.
#ifndef KINDRED_REPLICA_VALID_ENTRIES_H_
#define KINDRED_REPLICA_VALID_ENTRIES_H_

#include <string_view>

#include "store/store.h"

namespace kindred {

// True for all of `meta`, which state/boot.h decodes.
bool IsValidEntry(Column column, std::string_view key, std::string_view value);

}  // namespace kindred

#endif  // KINDRED_REPLICA_VALID_ENTRIES_H_
