#include "query/scoring.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "schema/argument_reader.h"

namespace kindred::search {

namespace {

// BM25's usual k1 and b.
constexpr double kSaturation = 1.2;
constexpr double kLengthInfluence = 0.75;

}  // namespace

Scorer ScorerNamed(std::string_view name) {
  using enum Scorer;
  constexpr std::pair<std::string_view, Scorer> kNames[] = {{"BM25STD", kBm25Std},
                                                            {"BM25STD.NORM", kBm25StdNorm},
                                                            {"BM25STD.TANH", kBm25StdTanh},
                                                            {"BM25", kBm25},
                                                            {"TFIDF", kTfIdf},
                                                            {"TFIDF.DOCNORM", kTfIdfDocNorm},
                                                            {"DISMAX", kDisMax},
                                                            {"DOCSCORE", kDocScore}};
  for (const auto& [known, scorer] : kNames) {
    if (IsKeyword(name, known)) return scorer;
  }
  FailUnsupported("SCORER " + std::string(name));
}

double Scoring::InverseFrequency(double documents, double count) const {
  if (needs_row()) return std::logb(1 + (documents + 1) / std::max(count, 1.0));
  return std::log(1 + (documents - count + 0.5) / (count + 0.5));
}

double Scoring::OfWord(double idf, double frequency, double words, double average_words) const {
  using enum Scorer;
  switch (scorer) {
    case kBm25:
      return idf * frequency / (frequency + kSaturation * (1 + average_words) / 2);
    case kTfIdf:
    case kTfIdfDocNorm:
      return idf * frequency;
    case kDisMax:
    case kDocScore:
      return frequency;
    case kBm25Std:
    case kBm25StdNorm:
    case kBm25StdTanh:
      break;
  }
  const double length = 1 - kLengthInfluence + kLengthInfluence * words / average_words;
  return idf * frequency * (kSaturation + 1) / (frequency + kSaturation * length);
}

}  // namespace kindred::search
