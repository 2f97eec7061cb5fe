#include "replica/valid_entries.h"

#include "replica/hints.h"
#include "replica/stored_entries.h"
#include "store/header.h"
#include "store/keys.h"

namespace kindred {

bool IsValidEntry(Column column, std::string_view key, std::string_view value) {
  switch (column) {
    case Column::kRecords:
      if (IsOnlyHeader(value)) return IsRecordKey(key) && RecordHeader::Decode(value).has_value();
      [[fallthrough]];
    case Column::kBodies:
      return IsRecordKey(key) && DecodeStoredRecord(value).has_value();
    case Column::kExpiry: {
      const auto fields = SplitExpiryKey(key);
      return fields.has_value() && IsRecordKey(fields->record_key);
    }
    case Column::kHints:
      return Hints::IsValidEntry(key, value);
    case Column::kSearch:
      return !key.starts_with(kStaleMarkPrefix) || IsRecordKey(value);
    case Column::kMeta:
      break;
  }
  return true;
}

}  // namespace kindred
