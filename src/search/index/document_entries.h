// What an index has, or is to have, for one key. A view of a row, which can be used for one after
// another. Of one thread.
#ifndef KINDRED_INDEX_DOCUMENT_ENTRIES_H_
#define KINDRED_INDEX_DOCUMENT_ENTRIES_H_

#include <compare>
#include <cstdint>
#include <string_view>
#include <vector>

#include "index/numbered_format.h"

namespace kindred::search {

struct Posting {
  auto operator<=>(const Posting&) const = default;

  uint16_t list = 0;
  std::string_view term = {};
  std::string_view positions = {};
};

struct DocumentEntries {
  void Read(const IndexDefinition& index, const StoredRow& from);

  bool exists = false;
  StoredRow stored;
  IndexRow row;
  Lifetime lifetime;              // for postings, cells and vectors
  std::vector<Posting> postings;  // sorted
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_DOCUMENT_ENTRIES_H_
