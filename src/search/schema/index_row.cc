#include "schema/index_row.h"

#include <utility>

#include "schema/search_limits.h"

namespace kindred::search {

void IndexRow::Read(std::string_view bytes, uint64_t now_ms) {
  ByteReader in(bytes);
  lifetime_ = Lifetime::Read(in);
  error_ = in.Bytes();
  words_ = in.Varint();
  for (count_ = 0; in.remaining() > 0 && count_ < kFieldsMax; ++count_) {
    if (count_ == fields_.size()) fields_.emplace_back();
    StoredField& field = fields_[count_];
    field.state = static_cast<State>(in.U8());
    if (field.state != State::kPresent) continue;
    field.expires_ms = in.Varint();
    field.value = in.Bytes();
    field.unread_terms = in.Bytes();
    field.terms.clear();
    if (field.expires_ms != 0 && field.expires_ms <= now_ms) field.state = State::kMissing;
  }
  if (!in.AtEnd()) error_ = "the index entry is damaged";
}

void IndexRow::Clear(size_t fields, uint64_t words) {
  error_ = {};
  words_ = words;
  count_ = fields;
  fields_.resize(fields);
  for (StoredField& field : fields_) {
    field.state = State::kPresent;
    field.value = field.unread_terms = {};
    field.terms.clear();
  }
}

std::optional<std::string_view> IndexRow::ValueOf(size_t field) const {
  return Has(field) ? std::optional(fields_[field].value) : std::nullopt;
}

std::span<const IndexRow::Term> IndexRow::TermsOf(size_t field) {
  if (!Has(field)) return {};
  StoredField& stored = fields_[field];
  for (ByteReader in(std::exchange(stored.unread_terms, {})); in.remaining() > 0;)
    stored.terms.push_back({in.Bytes(), in.Bytes()});
  return stored.terms;
}

}  // namespace kindred::search
