// Turns documents into rows (schema/index_row.h). As in Redis, one value that does not fit its
// field keeps the whole document out of the index.
//
// A value of one thread.
#ifndef KINDRED_SCHEMA_ANALYZER_H_
#define KINDRED_SCHEMA_ANALYZER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/field_reader.h"

namespace kindred::search {

struct Analysis {
  std::string row;
  std::map<size_t, std::string> vectors;  // by field; several follow each other
};

class Analyzer {
 public:
  // `index` outlives it. If `wanted` is not empty, it skips the fields for which that is false.
  explicit Analyzer(const IndexDefinition& index, std::vector<bool> wanted = {})
      : index_(index), wanted_(std::move(wanted)) {}

  // Nothing: it is no document of this index.
  std::optional<Analysis> Analyze(std::string_view key, const std::optional<Document>& document);

 private:
  void AddHashField(const Field& field, const Document& document);
  void AddJsonField(const Field& field, const Document& document);
  void AddJsonScalar(const Field& field, const JsonValue& value);
  void AddJsonVectors(const Field& field, std::span<const JsonValue> values);
  void AddVector(const Field& field, std::string_view bytes);
  void FinishVectors(const Field& field, uint64_t expires_ms);
  void AddText(const Field& field, std::string_view text);
  void AddTags(const Field& field, std::string_view text);
  void AddWords(const Field& field, std::string_view text);
  void AddTerm(std::string term);
  void FinishField(const Field& field, std::string_view value, uint64_t expires_ms);
  void Charge(size_t bytes);

  const IndexDefinition& index_;
  const std::vector<bool> wanted_;
  FieldReader reader_;

  // Of the current document.
  std::string fields_;
  std::string vector_;
  size_t key_bytes_ = 0, bytes_ = 0, words_ = 0;
  // Of its current field.
  std::vector<std::pair<std::string, uint64_t>> terms_;  // with their positions
  std::string encoded_terms_;
  uint64_t position_ = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_ANALYZER_H_
