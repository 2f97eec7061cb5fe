// Finds the candidates for a filter in a numbered index, by combining sets of numbers. An
// intersection begins with its cheapest operand, and reads of the others only what can matter.
//
// A value on the stack of one thread, which its arguments outlive.
#ifndef KINDRED_INDEX_SELECTOR_H_
#define KINDRED_INDEX_SELECTOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "index/number_set.h"
#include "index/partial_rows.h"
#include "index/posting_reader.h"
#include "index/vector_search.h"

namespace kindred::search {

struct Shortlist {
  // All matches, and maybe retired numbers.
  NumberSet numbers;
  // A document among them matches if these hold. One with an expiring field needs the whole filter.
  std::vector<const Condition*> undecided = {};
};

class Selector {
 public:
  struct Deps {
    const IndexDefinition& index;
    IndexReader& reader;
    PostingReader& postings;
    std::vector<VectorSearch>& vectors;  // by clause
    Deadline& deadline;
  };

  Selector(const Deps& deps, const PartialRows& loaded)
      : deps_(deps), loaded_(loaded), keys_(deps.index.data_id()) {}

  // For both, a `within` that is not null limits the result.
  Shortlist Select(const Condition& condition, const NumberSet* within = nullptr);
  NumberSet List(uint16_t list, const NumberSet* within = nullptr);

 private:
  NumberSet All(const NumberSet* within) { return within == nullptr ? List(kKeyList) : *within; }
  const Condition* DriverOf(const Condition& all);
  Shortlist Intersect(const Condition& all, const NumberSet* within);
  Shortlist Unite(const Condition& any, const NumberSet* within);
  Shortlist Negate(const Condition& negation, const NumberSet* within);
  NumberSet Near(const Condition& near, const NumberSet* within);

  // Nothing: it is cheaper to test rows.
  std::optional<NumberSet> Leaf(const Condition& leaf, const NumberSet* within);
  // Nothing: that takes more than `steps`.
  std::optional<NumberSet> ByAllPostings(const Condition& leaf, const NumberSet* within,
                                         size_t steps);
  NumberSet BySkipping(const Condition& terms, const NumberSet& within);
  // Nothing: a cell does not tell.
  std::optional<NumberSet> ByColumn(const Condition& range, const NumberSet& within);

  const Deps deps_;
  const PartialRows& loaded_;
  IndexKeys keys_;
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_SELECTOR_H_
