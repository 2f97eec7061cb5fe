// The formulas that SCORER names, as Redis has them. query/matcher.h applies them to a row.
//
// A plain value.
#ifndef KINDRED_QUERY_SCORING_H_
#define KINDRED_QUERY_SCORING_H_

#include <cstdint>
#include <string_view>

namespace kindred::search {

enum class Scorer : uint8_t {
  kBm25Std,
  kBm25StdNorm,  // the coordinator divides these scores by the best one
  kBm25StdTanh,
  kBm25,
  kTfIdf,
  kTfIdfDocNorm,
  kDisMax,
  kDocScore,
};

// It fails the query if there is none.
Scorer ScorerNamed(std::string_view name);

struct Scoring {
  // Whether it takes more than the frequencies of the query's words: their positions.
  bool needs_row() const {
    return scorer == Scorer::kBm25 || scorer == Scorer::kTfIdf || scorer == Scorer::kTfIdfDocNorm;
  }
  // Of a word that `count` of the documents have.
  double InverseFrequency(double documents, double count) const;
  // What a word adds to the score of a document of so many `words`.
  double OfWord(double idf, double frequency, double words, double average_words) const;

  Scorer scorer = Scorer::kBm25Std;
  double tanh_factor = 4;
};

}  // namespace kindred::search

#endif  // KINDRED_QUERY_SCORING_H_
