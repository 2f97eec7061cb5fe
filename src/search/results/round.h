// A round of a search asks all nodes for their best rows, and fetches documents until the page
// stands (results/ranking.h). If so many have changed that the rows run out, the next round asks
// for more. All nodes parse a search with the same round.
//
// Plain values.
#ifndef KINDRED_RESULTS_ROUND_H_
#define KINDRED_RESULTS_ROUND_H_

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "schema/document.h"

namespace kindred::search {

struct Round {
  // Its rows reach the limit of results.
  static constexpr uint8_t kLast = 8;

  // Only a coordinator of 0.4.0 asks for this, while it assumes that version (message_version.h).
  // It expects an older plan of aggregates, and no word statistics.
  bool is_of_version_30() const { return number == 0; }

  uint8_t number = 1;
  // Only the simulator turns these off (request/rules.h).
  bool ranks_fetched = true, fills_pages = true;
};

// What the coordinator lacks for its reply.
struct Demand {
  bool empty() const { return keys.empty() && !needs_round; }

  std::vector<std::string> keys;  // of documents
  bool needs_round = false;
};

// Those that a round has fetched, by key. Nothing: it is gone.
using Documents = std::unordered_map<std::string, std::optional<Document>>;

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_ROUND_H_
