#include "replica/stored_entries.h"

#include "base/bytes.h"
#include "base/check.h"
#include "store/keys.h"
#include "topology/slot.h"
#include "value/value.h"

namespace kindred {

bool IsRecordKey(std::string_view key) {
  const auto parts = SplitRecordKey(key);
  return parts.has_value() && parts->slot < kSlots && parts->db <= kOwnDatabase;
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
