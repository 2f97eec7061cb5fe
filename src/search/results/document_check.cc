#include "results/document_check.h"

#include <cstddef>
#include <vector>

#include "vectors/distance.h"

namespace kindred::search {

namespace {

std::vector<bool> FieldsOfFilter(const IndexDefinition& index, const Query& query) {
  std::vector<bool> is_used(index.fields.size());
  ForEachCondition(query.filter, [&](const Condition& condition) {
    for (const size_t field : condition.fields) is_used[field] = true;
  });
  return is_used;
}

}  // namespace

DocumentCheck::DocumentCheck(const IndexDefinition& index, const Query& query, Deadline& deadline)
    : index_(index),
      query_(query),
      deadline_(deadline),
      analyzer_(index, FieldsOfFilter(index, query)) {}

bool DocumentCheck::StillMatches(std::string_view key, const std::optional<Document>& document) {
  const std::optional<Analysis> analysis = analyzer_.Analyze(key, document);
  if (!analysis) return false;
  row_.Read(analysis->row);
  const auto distance_to = [&,
                            &vectors = analysis->vectors](size_t number) -> std::optional<double> {
    const VectorClause& clause = query_.vectors[number];
    const auto vector = vectors.find(clause.field);
    if (vector == vectors.end()) return std::nullopt;
    return NearestDistance(index_.fields[clause.field].vector, clause.vector, vector->second);
  };
  return row_.error().empty() &&
         Matcher(index_, query_, row_, distance_to, deadline_).Score(query_.filter).has_value();
}

}  // namespace kindred::search
