// FT.HYBRID's arguments up to its steps:
//
//   index [2] SEARCH query [SCORER name] [YIELD_SCORE_AS name]
//   VSIM @field vector [KNN|RANGE count ...] [FILTER [count] query ...] [YIELD_SCORE_AS name]
//   [COMBINE RRF|LINEAR count ...] [YIELD_SCORE_AS name]
//
// Views of the arguments. What is malformed fails the command.
#ifndef KINDRED_RESULTS_HYBRID_ARGUMENTS_H_
#define KINDRED_RESULTS_HYBRID_ARGUMENTS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "results/query_arguments.h"
#include "results/ranking.h"

namespace kindred::search {

// How the two lists become one.
struct Fusion {
  // What a list adds to the score of its document of this rank, counted from 1.
  double Share(size_t list, size_t rank, double score) const {
    return is_linear ? weights[list] * score : 1 / (constant + rank);
  }

  bool is_linear = false;  // or else reciprocal rank fusion
  std::array<double, 2> weights = {0.3, 0.7};
  double constant = 60;
};

class HybridArguments {
 public:
  enum Score : uint8_t { kText, kVector, kCombined };

  // `in` is at the command's name.
  explicit HybridArguments(ArgumentReader& in);

  const Fusion& fusion() const { return fusion_; }
  const std::array<std::string_view, 3>& score_names() const { return names_; }
  // Column 1 has the score, or the distance.
  Selection TextList(const IndexDefinition& index, const QueryOptions& options) const;
  Selection VectorList(const IndexDefinition& index, const QueryOptions& options) const;

 private:
  bool ParseName(ArgumentReader& in, Score score);
  void ParseNearness(ArgumentReader in);
  void ParseFilter(ArgumentReader& in);
  void ParseFusion(ArgumentReader& in);
  Query VectorQuery(const IndexDefinition& index, const QueryOptions& options) const;

  std::string_view text_, field_, vector_, filter_ = "*";
  std::string_view extent_ = "10";  // K or RADIUS
  std::string_view effort_;         // EF_RUNTIME or EPSILON
  bool is_range_ = false, is_exact_ = false;
  Scorer scorer_ = Scorer::kBm25Std;
  size_t window_ = 20;
  Fusion fusion_;
  std::array<std::string_view, 3> names_;
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_HYBRID_ARGUMENTS_H_
