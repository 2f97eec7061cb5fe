#include "hashes/hash.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "hashes/expiry_index.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr uint64_t kNoSequence = 0;

struct StoredField {
  uint64_t sequence = kNoSequence;
  Hash::Field field;
};

void AppendField(const Stamp& stamp, uint64_t sequence, const Hash::Field& field,
                 std::string* bytes) {
  ByteWriter out(bytes);
  EncodeStamp(stamp, out);
  out.Varint(sequence);
  out.Varint(field.expires_ms);
  out.Raw(field.value);
}

StoredField DecodeField(const Dictionary::Item& item) {
  ByteReader in(item.value);
  DecodeStamp(in);
  const uint64_t sequence = in.Varint();
  const uint64_t expires_ms = in.Varint();
  if (!in.ok()) FailAsDamaged();
  return {sequence, {item.name, in.Raw(in.remaining()), expires_ms}};
}

bool FitsListpack(const Hash::Field& field) {
  return std::max(field.name.size(), field.value.size()) <= Hash::kListpackBytesMax;
}

}  // namespace

Hash::Hash(Collection& collection, uint64_t now_ms)
    : collection_(collection), now_ms_(now_ms), fields_(collection.tree()) {}

std::optional<Hash::Field> Hash::Find(std::string_view name) {
  const Dictionary::Place place = fields_.Find(name);
  if (!place.value.has_value()) return std::nullopt;
  return UnlessExpired(DecodeField({name, *place.value}).field);
}

std::optional<std::string_view> Hash::Get(std::string_view name) {
  const std::optional<Field> field = Find(name);
  return field.has_value() ? std::optional(field->value) : std::nullopt;
}

std::optional<Hash::Field> Hash::At(uint64_t rank) {
  return UnlessExpired(DecodeField(fields_.At(rank)).field);
}

void Hash::ForEach(Visit visit) {
  if (!IsListpack()) {
    Scan(0, UINT64_MAX, visit);
    return;
  }
  std::vector<StoredField> ordered;
  fields_.ForEach([&](const Dictionary::Item& item) {
    const StoredField stored = DecodeField(item);
    if (!IsExpired(stored.field.expires_ms)) ordered.push_back(stored);
  });
  std::ranges::sort(ordered, {}, &StoredField::sequence);
  ForEachElement(ordered.size(), [&](size_t i) { visit(ordered[i].field); });
}

uint64_t Hash::Scan(uint64_t cursor, uint64_t count, Visit visit) {
  if (IsListpack()) {
    ForEach(visit);
    return 0;
  }
  return fields_.Scan(cursor, count, [&](const Dictionary::Item& item) {
    const Field field = DecodeField(item).field;
    if (!IsExpired(field.expires_ms)) visit(field);
  });
}

bool Hash::Put(const Field& field) {
  const Dictionary::Place place = fields_.Find(field.name);
  const bool is_stored = place.value.has_value();
  const StoredField old = is_stored ? DecodeField({field.name, *place.value}) : StoredField();
  const bool is_new = !is_stored || IsExpired(old.field.expires_ms);
  const bool is_full = !is_stored && fields_.size() >= kListpackFieldsMax;
  if (is_full || !FitsListpack(field)) SetNextSequence(kNoSequence);
  const uint64_t sequence = is_new ? TakeSequence() : old.sequence;
  std::string value;
  AppendField(collection_.stamp(), sequence, field, &value);
  fields_.Put(place, field.name, value);
  FieldExpiryIndex(collection_).Move(field.name, old.field.expires_ms, field.expires_ms);
  return is_new;
}

bool Hash::Remove(std::string_view name) {
  const Dictionary::Place place = fields_.Find(name);
  if (!place.value.has_value()) return false;
  const uint64_t expires_ms = DecodeField({name, *place.value}).field.expires_ms;
  if (IsExpired(expires_ms)) return false;
  fields_.Erase(place.rank);
  FieldExpiryIndex(collection_).Move(name, expires_ms, kNever);
  return true;
}

uint64_t Hash::RemoveExpired(uint64_t count_max) {
  const uint64_t count = std::min(CountExpired(), count_max);
  if (count == 0) return 0;
  FieldExpiryIndex index(collection_);
  const std::vector<std::string> names = index.EarliestNames(count);
  ForEachElement(names.size(), [&](size_t i) {
    const Dictionary::Place place = fields_.Find(names[i]);
    if (!place.value.has_value()) FailAsDamaged();
    fields_.Erase(place.rank);
  });
  index.EraseEarliest(count);
  return count;
}

void Hash::Fill(std::span<const Field> fields) {
  if (fields.size() > kListpackFieldsMax || !std::ranges::all_of(fields, FitsListpack))
    SetNextSequence(kNoSequence);
  std::string values;
  std::vector<size_t> ends = {0};
  std::vector<FieldExpiryIndex::Expiry> expiries;
  for (const Field& field : fields) {
    AppendField(collection_.stamp(), TakeSequence(), field, &values);
    ends.push_back(values.size());
    if (field.expires_ms != kNever) expiries.push_back({field.name, field.expires_ms});
  }
  FieldExpiryIndex(collection_).Fill(expiries);
  std::vector<Dictionary::Item> items(fields.size());
  for (size_t i = 0; i < fields.size(); ++i)
    items[i] = {fields[i].name, std::string_view(values).substr(ends[i], ends[i + 1] - ends[i])};
  fields_.Fill(items);
}

uint64_t Hash::CountExpired() {
  const uint64_t count = FieldExpiryIndex(collection_).CountExpired(now_ms_);
  if (count > fields_.size()) FailAsDamaged();
  return count;
}

uint64_t Hash::NextSequence() const {
  if (collection_.header().empty()) return 1;
  ByteReader in(collection_.header());
  const uint64_t sequence = in.Varint();
  if (!in.AtEnd()) FailAsDamaged();
  return sequence;
}

uint64_t Hash::TakeSequence() {
  const uint64_t sequence = NextSequence();
  if (sequence != kNoSequence) SetNextSequence(sequence + 1);
  return sequence;
}

void Hash::SetNextSequence(uint64_t sequence) {
  collection_.header().clear();
  ByteWriter(&collection_.header()).Varint(sequence);
}

}  // namespace kindred
