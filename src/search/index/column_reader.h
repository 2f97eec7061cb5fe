// Reads the cells of one column for a set of documents, a window of blocks at a time.
//
// A value of one thread, which the reader and the deadline outlive.
#ifndef KINDRED_INDEX_COLUMN_READER_H_
#define KINDRED_INDEX_COLUMN_READER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "index/number_set.h"

namespace kindred::search {

class ColumnReader {
 public:
  ColumnReader(IndexReader& reader, std::string_view prefix, const NumberSet& numbers,
               Deadline& deadline)
      : reader_(reader), deadline_(deadline), prefix_(prefix), ids_(numbers.ColumnBlocks()) {}

  // Empty: it has none. The view lasts until it is asked for another number.
  // REQUIRES: the number is in the set, and not below the last one
  std::string_view CellOf(uint64_t number) {
    if (number / kColumnBlockSize != open_id_) Open(number / kColumnBlockSize);
    return cells_[number % kColumnBlockSize];
  }

 private:
  struct Extent {
    uint32_t id = 0;
    size_t begin = 0, size = 0;  // in bytes_
  };

  void Open(uint32_t id);
  void ReadWindow(uint32_t first_id);

  IndexReader& reader_;
  Deadline& deadline_;
  const std::string prefix_;
  const std::vector<uint32_t> ids_;
  uint64_t window_end_ = 0, open_id_ = UINT64_MAX;
  std::string bytes_;
  std::vector<Extent> window_;
  std::array<std::string_view, kColumnBlockSize> cells_;
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_COLUMN_READER_H_
