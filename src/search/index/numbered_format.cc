#include "index/numbered_format.h"

#include <algorithm>
#include <span>

#include "base/bytes.h"
#include "schema/argument_reader.h"
#include "schema/terms.h"

namespace kindred::search {

namespace {

// These keep a block within a few kilobytes.
constexpr size_t kCellKeyBytesMax = 256;
constexpr size_t kCellValueBytesMax = 128;
constexpr size_t kPostedPositionBytesMax = 14;

bool IsOnlyTerm(std::string_view digits, std::span<const IndexRow::Term> terms) {
  const std::optional<double> number = ParseNumber(digits);
  return number && terms.size() == 1 && terms[0].text == NumberTerm(*number);
}

}  // namespace

NumberedState NumberedState::Load(IndexKeys& keys, IndexReader& reader) {
  std::string bytes;
  if (!reader.Get(keys.State(), &bytes)) return {};
  ByteReader in(bytes);
  return {in.Varint(), in.Varint(), in.Varint(), in.Varint(), in.Varint()};
}

void NumberedState::Store(IndexKeys& keys, IndexBatch& batch) const {
  if (*this == NumberedState()) return batch.Delete(keys.State());
  std::string bytes;
  for (const uint64_t each : {next_number, next_purged, retired_weight, time_min, expires_ms_min})
    ByteWriter(&bytes).Varint(each);
  batch.Put(keys.State(), bytes);
}

StoredRow StoredRow::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  return {in.Varint(), in.U16(), in.Raw(in.remaining())};
}

std::string StoredRow::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(number);
  out.U16(slot);
  out.Raw(row);
  return bytes;
}

bool DocumentCell::Fits(std::string_view key) { return key.size() <= kCellKeyBytesMax; }

DocumentCell DocumentCell::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  return {in.U16(), Lifetime::Read(in), in.Varint(), in.Raw(in.remaining())};
}

std::string DocumentCell::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U16(slot);
  lifetime.Write(out);
  out.Varint(words);
  if (Fits(key)) out.Raw(key);
  return bytes;
}

bool HasColumn(const IndexDefinition& index, size_t field) {
  return index.fields[field].is_sortable || index.fields[field].type == FieldType::kNumeric;
}

std::string FieldCell(const IndexDefinition& index, size_t field, IndexRow& row) {
  const std::optional<std::string_view> value = row.ValueOf(field);
  if (!value) return "";
  const bool has_numbers =
      index.fields[field].type == FieldType::kNumeric && !index.fields[field].no_index;
  const bool fits = value->size() <= kCellValueBytesMax &&
                    (!has_numbers || IsOnlyTerm(*value, row.TermsOf(field)));
  return fits ? std::string(1, '\1').append(*value) : std::string(1, '\0');
}

std::string PostedPositions(std::string_view positions) {
  if (positions.size() <= kPostedPositionBytesMax) return std::string(positions);
  std::string bytes(kOnlyCounted);
  ByteWriter(&bytes).Varint(
      std::ranges::count_if(positions, [](uint8_t byte) { return byte < 0x80; }));
  return bytes;
}

std::string NumberKey(std::string_view prefix, uint64_t number) {
  std::string key(prefix);
  ByteWriter(&key).U64(number);
  return key;
}

}  // namespace kindred::search
