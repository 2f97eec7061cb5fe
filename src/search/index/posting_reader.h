// Reads the postings that satisfy a condition without children, other than kNear.
//
// A value on the stack of one thread, which its arguments outlive.
#ifndef KINDRED_INDEX_POSTING_READER_H_
#define KINDRED_INDEX_POSTING_READER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/bytes.h"
#include "index/index_keys.h"
#include "query/query.h"
#include "schema/deadline.h"
#include "schema/index_definition.h"
#include "schema/index_row.h"

namespace kindred::search {

// A block of postings.
struct PostingEntry {
  uint32_t block_id() const { return ByteReader(suffix).U32(); }

  uint16_t field = 0;
  std::string_view term;
  std::string_view suffix;  // of its key, behind the term
  std::string_view value;
};

// False ends the reading, which then returns false.
using VisitEntry = absl::FunctionRef<bool(const PostingEntry&)>;

class PostingReader {
 public:
  PostingReader(const IndexDefinition& index, IndexReader& reader, Deadline& deadline)
      : reader_(reader), deadline_(deadline), keys_(index.data_id()) {}

  // It takes a step for each entry that it looks at, and ends when `steps_left` is 0.
  bool ReadEntries(const Condition& leaf, VisitEntry visit, size_t& steps_left);

 private:
  struct Range {
    std::string from, until;
  };

  std::vector<Range> RangesOf(const Condition& leaf, uint16_t field);
  bool ReadRange(const Condition& leaf, uint16_t field, Range range, VisitEntry visit,
                 size_t& steps_left);

  IndexReader& reader_;
  Deadline& deadline_;
  IndexKeys keys_;
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_POSTING_READER_H_
