#include "replica/stored_entries.h"

#include "base/bytes.h"
#include "base/check.h"
#include "store/header.h"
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
  ByteReader in(WithoutHeader(bytes));
  if (!bytes.empty() && !(Record::Decode(in, &record) && in.AtEnd())) return {};
  // After a lost patch, old bytes must not pass for the version that the header names.
  if (HasHeader(bytes) && !bytes.starts_with(RecordHeader::Encode(record))) return {};
  return record;
}

Record RecordOfEntry(const Entry& entry) {
  CHECK(!IsOnlyHeader(entry.value));
  std::optional<Record> record = DecodeStoredRecord(WithoutHeader(entry.value));
  CHECK(record.has_value());  // the store has decoded the same bytes
  return *std::move(record);
}

RecordHeader HeaderOfEntry(const Entry& entry, uint64_t flushed) {
  std::optional<RecordHeader> header = RecordHeader::Decode(entry.value);
  CHECK(header.has_value());
  header->DropUpTo(flushed);
  return *std::move(header);
}

}  // namespace kindred
