// What the entries of the store have to look like. RocksDB's checksums catch bytes that change on
// the disk; this catches bytes that have the right checksum and still do not decode. A node's store
// applies it to all that it reads with I/O, and treats a failure like a wrong checksum
// (RocksSettings::is_valid).
//
// Pure functions, any thread.
#ifndef KINDRED_REPLICA_STORED_ENTRIES_H_
#define KINDRED_REPLICA_STORED_ENTRIES_H_

#include <optional>
#include <string_view>

#include "causal/record.h"
#include "store/store.h"

namespace kindred {

// Whether it is long enough, and names a slot and a database that exist.
bool IsRecordKey(std::string_view key);

// Nothing unless `bytes` are exactly one record. No bytes are an empty record: they are what is
// left of patches whose record a damaged log has lost.
std::optional<Record> DecodeStoredRecord(std::string_view bytes);

// True for all of `meta`, which node/boot.h decodes.
bool IsValidEntry(Column column, std::string_view key, std::string_view value);

// REQUIRES: IsValidEntry, which holds for the entries of a page
Record RecordOfEntry(const Entry& entry);

}  // namespace kindred

#endif  // KINDRED_REPLICA_STORED_ENTRIES_H_
