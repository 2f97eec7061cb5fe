// The arguments that FT.SEARCH and FT.AGGREGATE have in common. What is malformed fails the
// command. Views of the arguments.
#ifndef KINDRED_RESULTS_QUERY_ARGUMENTS_H_
#define KINDRED_RESULTS_QUERY_ARGUMENTS_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "aggregate/top_rows.h"
#include "query/query_scanner.h"
#include "query/scoring.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"

namespace kindred::search {

struct QueryArguments {
  QueryArguments() = default;
  // Takes the command's name, the index and the query.
  explicit QueryArguments(ArgumentReader& in);
  // Takes the next option. It fails if that is none of the common ones.
  void ParseOption(ArgumentReader& in);
  // For a query that computes scores. Others take any scorer.
  Scoring scoring() const { return {ScorerNamed(scorer), tanh_factor}; }

  std::string_view text;
  std::string_view scorer = "BM25STD";
  double tanh_factor = Scoring().tanh_factor;
  QueryOptions options;
  uint64_t timeout_ms = kDefaultTimeoutMs;
};

// What follows LIMIT.
void ParseLimit(ArgumentReader& in, Ordering& ordering);

// An item of RETURN or LOAD: identifier [AS name]
struct Projection {
  std::string identifier, name;
};
std::vector<Projection> ParseProjections(std::span<const std::string_view> list);

// Without its "@".
std::string PropertyName(std::string_view text);

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_QUERY_ARGUMENTS_H_
