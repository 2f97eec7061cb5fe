// Keeps the postings of some conditions of a query, and makes from them a row with just their
// terms. The matcher can score that, or find a phrase in it, without a look-up of the stored row.
//
// A value of one thread, which the reader and the conditions outlive.
#ifndef KINDRED_INDEX_PARTIAL_ROWS_H_
#define KINDRED_INDEX_PARTIAL_ROWS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory_resource>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "index/number_set.h"
#include "index/posting_reader.h"

namespace kindred::search {

class PartialRows {
 public:
  PartialRows(size_t fields, PostingReader& postings) : fields_(fields), postings_(postings) {}

  // False: it needs more than words and tags, or more than `steps` for one of them, or too much
  // memory. REQUIRES: RowOf has not been called
  bool Load(const Condition& condition, size_t steps = SIZE_MAX);
  bool IsLoaded(const Condition& condition) const;
  // With retired ones. Null: it is not loaded.
  const NumberSet* NumbersOf(const Condition& leaf) const;

  // Null: it `needs_positions`, and some are only counted. The row lasts until the next call.
  IndexRow* RowOf(uint64_t number, uint64_t words, bool needs_positions);

 private:
  struct TermBlock {
    uint16_t field = 0;
    std::string_view term, postings;  // in arena_
  };
  struct Occurrence {
    const TermBlock* block = nullptr;
    std::string_view positions;
    size_t next = 0;  // of the same document; 0: none
  };

  bool LoadLeaf(const Condition& leaf, size_t steps);
  std::string_view Copy(std::string_view bytes);
  void Open(uint32_t id);

  const size_t fields_;
  PostingReader& postings_;
  std::pmr::monotonic_buffer_resource arena_;
  std::map<const Condition*, NumberSet> numbers_;
  absl::flat_hash_map<uint32_t, std::vector<TermBlock>> blocks_;  // by id
  size_t bytes_ = 0;

  uint64_t open_id_ = UINT64_MAX;
  std::vector<Occurrence> occurrences_;               // in that block, from 1 on
  std::array<size_t, kPostingBlockSize> first_ = {};  // of those, by offset
  IndexRow row_;
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_PARTIAL_ROWS_H_
