// The keys and records of the store, read from their bytes. Pure functions, any thread.
#ifndef KINDRED_REPLICA_STORED_ENTRIES_H_
#define KINDRED_REPLICA_STORED_ENTRIES_H_

#include <optional>
#include <string_view>

#include "causal/record.h"
#include "store/store.h"

namespace kindred {

// A database, or the pages of one.
bool IsFlaggedDb(uint8_t db);
// The client's key by which a record has its slot: a page's owner, else the key itself.
std::string_view OwnerOf(std::string_view key, uint8_t db);

// Whether it is long enough, and names a slot and a database that exist.
bool IsRecordKey(std::string_view key);

// Nothing unless `bytes` are exactly one record. No bytes are an empty record: they are what is
// left of patches whose record a damaged log has lost.
std::optional<Record> DecodeStoredRecord(std::string_view bytes);

// REQUIRES: IsValidEntry (replica/valid_entries.h), which holds for the entries of a page
Record RecordOfEntry(const Entry& entry);

}  // namespace kindred

#endif  // KINDRED_REPLICA_STORED_ENTRIES_H_
