#include "schema/analyzer.h"

#include <algorithm>
#include <span>

#include "base/bytes.h"
#include "base/hash.h"
#include "schema/argument_reader.h"
#include "schema/document_filter.h"
#include "schema/index_row.h"
#include "schema/search_limits.h"
#include "schema/terms.h"
#include "schema/vector_components.h"
#include "text/stemmer.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

constexpr size_t kStemmedBytesMin = 4;      // Redis's MINSTEMLEN
constexpr uint64_t kElementDistance = 100;  // Redis's MULTI_TEXT_SLOP
constexpr const char* kNotAVector = "a vector must be an array of numbers";

Lifetime LifetimeOf(const Document& document) {
  const auto end = [](uint64_t ms) { return ms == 0 ? Lifetime::kForever : ms; };
  // A hash ends with its last field.
  uint64_t last_ms = document.fields.empty() || document.has_other_fields ? Lifetime::kForever : 0;
  for (const auto& field : document.fields) last_ms = std::max(last_ms, end(field.expires_ms));
  return {document.time, std::min(last_ms, end(document.expires_ms))};
}

std::string_view Trimmed(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\n\v\f\r";
  text = text.substr(0, text.find_last_not_of(kSpaces) + 1);
  return text.empty() ? text : text.substr(text.find_first_not_of(kSpaces));
}

std::vector<JsonValue> ElementsOf(const JsonValue& array) {
  CheckLimit(array.size(), kDocumentTermsMax, "terms in a field");
  std::vector<JsonValue> values;
  for (JsonChildren elements(array); elements.Next();) values.push_back(elements->value);
  return values;
}

std::string PackComponents(VectorType type, std::span<const JsonValue> components) {
  std::string bytes;
  WithComponent(type, [&]<typename Float>(Float) {
    for (const JsonValue& component : components) {
      if (!component.is_number()) Fail(kNotAVector);
      const auto number = static_cast<Float>(component.number());
      bytes.append(reinterpret_cast<const char*>(&number), sizeof(number));
    }
  });
  return bytes;
}

}  // namespace

std::optional<Analysis> Analyzer::Analyze(std::string_view key,
                                          const std::optional<Document>& document) {
  if (!document || document->type != index_.type || !index_.Covers(key)) return std::nullopt;
  reader_.ResetWork();
  Lifetime lifetime = LifetimeOf(*document);
  if (index_.filter != nullptr) {
    const uint64_t until_ms = index_.filter->PassesUntil(key, *document, reader_);
    if (until_ms == 0) return std::nullopt;
    lifetime.expires_ms = std::min(lifetime.expires_ms, until_ms);
  }
  fields_.clear();
  terms_.clear();
  vector_.clear();
  key_bytes_ = key.size();
  bytes_ = words_ = position_ = 0;

  Analysis analysis;
  std::string error;
  for (size_t i = 0; i < index_.fields.size() && error.empty(); ++i) {
    try {
      if (!wanted_.empty() && !wanted_[i]) {
        fields_ += static_cast<char>(IndexRow::State::kNull);
      } else if (index_.type == DocumentType::kHash) {
        AddHashField(index_.fields[i], *document);
      } else {
        AddJsonField(index_.fields[i], *document);
      }
      if (!vector_.empty()) analysis.vectors[i] = std::exchange(vector_, {});
    } catch (const CommandError& failure) {
      error = index_.fields[i].name + ": " +
              failure.text.substr(failure.text.starts_with("ERR ") ? 4 : 0);
      analysis.vectors.clear();
      fields_.clear();
      words_ = 0;
    }
  }
  constexpr size_t kHeadBytes = 24;
  analysis.row.reserve(kHeadBytes + fields_.size());
  ByteWriter out(&analysis.row);
  lifetime.Write(out);
  out.Bytes(error);
  out.Varint(words_);
  out.Raw(fields_);
  return analysis;
}

void Analyzer::AddHashField(const Field& field, const Document& document) {
  const Document::HashField* const found = FieldReader::FindInHash(document, field.identifier);
  if (found == nullptr) {
    fields_ += static_cast<char>(IndexRow::State::kMissing);
  } else if (field.type == FieldType::kVector) {
    AddVector(field, found->value);
    FinishVectors(field, found->expires_ms);
  } else {
    AddText(field, found->value);
    FinishField(field, found->value, found->expires_ms);
  }
}

void Analyzer::AddJsonField(const Field& field, const Document& document) {
  std::vector<JsonValue> values = reader_.Select(document, field.identifier);
  if (values.empty()) {
    fields_ += static_cast<char>(IndexRow::State::kMissing);
    return;
  }
  const JsonValue first = values[0];
  if (values.size() == 1 && first.is_array()) values = ElementsOf(first);
  const size_t nulls =
      std::erase_if(values, [](const JsonValue& value) { return value.type() == JsonType::kNull; });

  if (values.empty()) {
    fields_ += static_cast<char>(IndexRow::State::kNull);
  } else if (field.type == FieldType::kVector) {
    if (nulls > 0 && !values[0].is_array()) Fail(kNotAVector);
    AddJsonVectors(field, values);
    FinishVectors(field, 0);
  } else {
    for (const JsonValue& value : values) AddJsonScalar(field, value);
    const bool keeps_array = first.is_array() && field.type != FieldType::kNumeric;
    FinishField(field, FieldReader::TextOf(keeps_array ? first : values[0]), 0);
  }
}

void Analyzer::AddJsonScalar(const Field& field, const JsonValue& value) {
  if (value.is_number() && field.type == FieldType::kNumeric) {
    AddTerm(NumberTerm(value.number()));
  } else if (value.is_string() && field.type != FieldType::kNumeric) {
    AddText(field, value.string());
  } else if (value.is_bool() && field.type == FieldType::kTag) {
    AddTerm(value.type() == JsonType::kTrue ? "true" : "false");
  } else {
    FailAbout("Invalid JSON type: {}", value.type_name());
  }
}

// `values` are the components of one vector, or vectors.
void Analyzer::AddJsonVectors(const Field& field, std::span<const JsonValue> values) {
  if (!values[0].is_array()) return AddVector(field, PackComponents(field.vector.type, values));
  CheckLimit(values.size(), kFieldVectorsMax, "vectors in a field");
  for (const JsonValue& vector : values) {
    if (!vector.is_array()) Fail(kNotAVector);
    AddVector(field, PackComponents(field.vector.type, ElementsOf(vector)));
  }
}

void Analyzer::AddVector(const Field& field, std::string_view bytes) {
  vector_ += PrepareVector(field.vector, bytes);
  Charge(key_bytes_ + bytes.size());
}

void Analyzer::FinishVectors(const Field& field, uint64_t expires_ms) {
  std::string hash;
  ByteWriter(&hash).U64(Hash64(vector_));
  FinishField(field, hash, expires_ms);
}

void Analyzer::AddText(const Field& field, std::string_view text) {
  Charge(text.size());
  if (field.type == FieldType::kNumeric) {
    const std::optional<double> number = ParseNumber(text);
    if (!number) FailAbout("Invalid numeric value: '{}'", text);
    AddTerm(NumberTerm(*number));
  } else if (field.type == FieldType::kGeo) {
    const std::optional<GeoPoint> place = ParsePlace(Trimmed(text));
    if (!place) FailAbout("Invalid geo string: '{}'", text);
    AddTerm(PlaceTerm(*place));
  } else if (field.type == FieldType::kTag) {
    AddTags(field, text);
  } else if (!field.no_index) {
    AddWords(field, text);
  }
}

void Analyzer::AddTags(const Field& field, std::string_view text) {
  const auto add = [&](std::string_view tag) {
    if (!tag.empty() || field.indexes_empty) AddTerm(TagTerm(field, tag));
  };
  if (field.separator == 0) return add(text);
  for (size_t begin = 0; begin <= text.size();) {
    const size_t end = std::min(text.find(field.separator, begin), text.size());
    add(Trimmed(text.substr(begin, end - begin)));
    begin = end + 1;
  }
}

void Analyzer::AddWords(const Field& field, std::string_view text) {
  if (text.empty() && field.indexes_empty) AddTerm(WordTerm(""));
  ForEachWord(text, [&](const std::string& word) {
    if (index_.IsStopWord(word)) return;
    AddTerm(WordTerm(word));
    if (!field.no_stem && word.size() >= kStemmedBytesMin) {
      const std::string stem = Stem(index_.language, word);
      if (stem != word) AddTerm(StemTerm(stem));
    }
    ++words_;
    ++position_;
  });
  // No phrase reaches into the next element of an array.
  position_ += kElementDistance - 1;
}

void Analyzer::AddTerm(std::string term) {
  terms_.emplace_back(std::move(term), position_);
  CheckLimit(terms_.size(), kDocumentTermsMax, "terms in a field");
}

void Analyzer::FinishField(const Field& field, std::string_view value, uint64_t expires_ms) {
  if (field.no_index) terms_.clear();
  std::ranges::sort(terms_);
  encoded_terms_.clear();
  ByteWriter terms(&encoded_terms_);
  for (size_t i = 0; i < terms_.size();) {
    const std::string& term = terms_[i].first;
    std::string positions;
    for (; i < terms_.size() && terms_[i].first == term; ++i) {
      if (field.type == FieldType::kText) ByteWriter(&positions).Varint(terms_[i].second);
    }
    Charge(key_bytes_ + term.size());
    terms.Bytes(term);
    terms.Bytes(positions);
  }
  terms_.clear();
  position_ = 0;

  ByteWriter out(&fields_);
  out.U8(static_cast<uint8_t>(IndexRow::State::kPresent));
  out.Varint(expires_ms);
  out.Bytes(value);
  out.Bytes(encoded_terms_);
}

void Analyzer::Charge(size_t bytes) {
  bytes_ += bytes;
  CheckLimit(bytes_, kDocumentIndexBytesMax, "bytes of index data for a document");
}

}  // namespace kindred::search
