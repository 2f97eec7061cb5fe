// Decides SLOP and INORDER for one document: whether each operand has an occurrence such that at
// most `slop` other words lie between the first and the last. As in Redis, the text fields count as
// one text, in the order of the schema.
//
// A value on the stack of one thread, which its arguments outlive.
#ifndef KINDRED_QUERY_PROXIMITY_H_
#define KINDRED_QUERY_PROXIMITY_H_

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "schema/deadline.h"
#include "schema/index_row.h"

namespace kindred::search {

class Proximity {
 public:
  Proximity(IndexRow& row, Deadline& deadline) : row_(row), deadline_(deadline) {}

  // Occurrences of the current operand, as in IndexRow::Term.
  void Add(size_t field, std::string_view positions);
  // One without occurrences, such as an absent optional word, does not count.
  void FinishOperand();
  bool Holds(int64_t slop, bool is_ordered) const;

 private:
  using Positions = std::vector<int64_t>;

  int64_t StartOf(size_t field);
  // Where the shortest match ends that begins with operand `first` at `start`. -1: there is none.
  int64_t EndOfMatch(size_t first, int64_t start, bool is_ordered) const;

  IndexRow& row_;
  Deadline& deadline_;
  Positions field_starts_ = {0};
  Positions current_;
  std::vector<Positions> operands_;  // each sorted
  size_t occurrences_ = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_QUERY_PROXIMITY_H_
