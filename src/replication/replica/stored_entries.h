// The keys and records of the store, read from their bytes. Pure functions, any thread.
#ifndef KINDRED_REPLICA_STORED_ENTRIES_H_
#define KINDRED_REPLICA_STORED_ENTRIES_H_

#include <optional>
#include <string_view>

#include "causal/record.h"
#include "replica/record_header.h"
#include "store/store.h"

namespace kindred {

// A database, or the pages of one.
bool IsFlaggedDb(uint8_t db);
// The client's key by which a record has its slot: a page's owner, else the key itself.
std::string_view OwnerOf(std::string_view key, uint8_t db);

// Whether it is long enough, and names a slot and a database that exist.
bool IsRecordKey(std::string_view key);

// Nothing unless `bytes` are exactly one record, alone or behind its own header. No bytes are an
// empty record: they are what is left of patches whose record a damaged log has lost.
std::optional<Record> DecodeStoredRecord(std::string_view bytes);

// Both REQUIRE IsValidEntry (replica/valid_entries.h), which holds for the entries of a page. The
// first also that the page was read with bodies. `flushed`: the watermark that is to be applied.
Record RecordOfEntry(const Entry& entry);
RecordHeader HeaderOfEntry(const Entry& entry, uint64_t flushed = 0);

}  // namespace kindred

#endif  // KINDRED_REPLICA_STORED_ENTRIES_H_
