#include "schema/index_definition.h"

#include <algorithm>

#include "text/words.h"

namespace kindred::search {

std::string_view NameOf(DocumentType type) { return type == DocumentType::kHash ? "HASH" : "JSON"; }

std::string_view NameOf(FieldType type) {
  constexpr std::string_view kNames[] = {"TAG", "NUMERIC", "TEXT", "GEO", "VECTOR"};
  return kNames[static_cast<size_t>(type)];
}

std::string_view NameOf(Metric metric) {
  constexpr std::string_view kNames[] = {"L2", "IP", "COSINE"};
  return kNames[static_cast<size_t>(metric)];
}

std::string_view NameOf(VectorType type) {
  constexpr std::string_view kNames[] = {"FLOAT32", "FLOAT64", "FLOAT16", "BFLOAT16"};
  return kNames[static_cast<size_t>(type)];
}

bool IndexDefinition::Covers(std::string_view key) const {
  return std::ranges::any_of(prefixes, [&](const auto& prefix) { return key.starts_with(prefix); });
}

std::optional<size_t> IndexDefinition::FindField(std::string_view field_name) const {
  for (size_t i = 0; i < fields.size(); ++i) {
    if (fields[i].name == field_name) return i;
  }
  return std::nullopt;
}

bool IndexDefinition::IsStopWord(std::string_view word) const {
  return stop_words ? std::ranges::binary_search(*stop_words, word) : IsDefaultStopWord(word);
}

}  // namespace kindred::search
