// Decides which postings to read for a filter. An intersection is driven by its smallest operand,
// which is found by counting all of them up to a growing bound. So the cost follows the most
// selective condition, and not the size of the index.
//
// A value on the stack of one thread.
#ifndef KINDRED_INDEX_PLANNER_H_
#define KINDRED_INDEX_PLANNER_H_

#include <cstddef>
#include <optional>

#include "index/posting_reader.h"

namespace kindred::search {

// So few documents are compared with a vector one by one, which is exact.
inline constexpr size_t kSelectiveMax = 2000;
// Reading a row costs about as much as putting so many entries of a posting list into a set.
inline constexpr size_t kEntriesPerRow = 8;

class Planner {
 public:
  struct Choice {
    const Condition* operand = nullptr;
    size_t cost = 0;
  };

  // `postings` outlives it.
  explicit Planner(PostingReader& postings) : postings_(postings) {}

  // Whether postings narrow it to at most kSelectiveMax documents.
  bool IsSelective(const Condition& filter) {
    return Cost(filter, kSelectiveMax, Unit::kPostings).has_value();
  }
  // Whether postings narrow it at all.
  static bool HasSource(const Condition& condition);
  // REQUIRES: HasSource
  Choice Cheapest(const Condition& all);

 private:
  enum class Unit { kEntries, kPostings };

  // What there is to read. Nothing: more than `bound`.
  std::optional<size_t> Cost(const Condition& condition, size_t bound, Unit unit = Unit::kEntries);

  PostingReader& postings_;
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_PLANNER_H_
