#include "replica/stored_entries.h"

#include "base/bytes.h"
#include "base/check.h"
#include "store/keys.h"
#include "topology/slot.h"
#include "value/pages.h"
#include "value/value.h"

namespace kindred {

bool IsFlaggedDb(uint8_t db) { return db == kOwnDatabase || WithoutPageFlag(db) < kDatabases; }

std::string_view OwnerOf(std::string_view key, uint8_t db) {
  const std::optional<PageName> page = IsPageDb(db) ? PageName::Decode(key) : std::nullopt;
  return page.has_value() ? page->owner : key;
}

bool IsRecordKey(std::string_view key) {
  const auto fields = SplitRecordKey(key);
  return fields.has_value() && fields->slot < kSlots && IsFlaggedDb(fields->db);
}

std::optional<Record> DecodeStoredRecord(std::string_view bytes) {
  Record record;
  ByteReader in(bytes);
  if (!bytes.empty() && !(Record::Decode(in, &record) && in.AtEnd())) return {};
  return record;
}

Record RecordOfEntry(const Entry& entry) {
  std::optional<Record> record = DecodeStoredRecord(entry.value);
  CHECK(record.has_value());  // the store has decoded the same bytes
  return *std::move(record);
}

}  // namespace kindred
