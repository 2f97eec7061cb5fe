#include "rdb/collection_objects.h"

#include <bit>

namespace kindred {

void WriteHashObject(Hash hash, const Call& call, RdbWriter& out) {
  uint64_t first_ms = kNever;
  hash.ForEach([&](const Hash::Field& field) {
    if (field.expires_ms != kNever && (first_ms == kNever || field.expires_ms < first_ms))
      first_ms = field.expires_ms;
  });
  const bool has_expiry = first_ms != kNever;
  out.Type(has_expiry ? RdbType::kHashWithExpiry : RdbType::kHash);
  if (has_expiry) out.Fixed64(first_ms - call.epoch_ms);
  out.Length(hash.size());
  hash.ForEach([&](const Hash::Field& field) {
    if (has_expiry) out.Length(field.expires_ms == kNever ? 0 : field.expires_ms - first_ms + 1);
    out.String(field.name);
    out.String(field.value);
  });
}

void WriteListObject(List list, RdbWriter& out) {
  out.Type(RdbType::kList);
  out.Length(list.size());
  list.Scan(0, list.size(), Tree::Order::kAscending,
            [&](std::string_view element) { out.String(element); });
}

void WriteSetObject(Set set, RdbWriter& out) {
  out.Type(RdbType::kSet);
  out.Length(set.size());
  set.ForEach([&](std::string_view member) { out.String(member); });
}

// Redis builds its skiplist quickest from the greatest member down.
void WriteSortedSetObject(SortedSet set, RdbWriter& out) {
  out.Type(RdbType::kSortedSet);
  out.Length(set.size());
  set.Scan(0, set.size(), Tree::Order::kDescending, [&](std::string_view member, double score) {
    out.String(member);
    out.Fixed64(std::bit_cast<uint64_t>(score));
  });
}

}  // namespace kindred
