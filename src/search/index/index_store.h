// The ordered store that holds index data, as the search code sees it. Its methods may block, and
// may throw.
#ifndef KINDRED_INDEX_INDEX_STORE_H_
#define KINDRED_INDEX_INDEX_STORE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"

namespace kindred::search {

class IndexReader {
 public:
  // False ends the scan. It may call Get, but not Scan.
  using Visit = absl::FunctionRef<bool(std::string_view key, std::string_view value)>;

  virtual ~IndexReader() = default;

  virtual bool Get(std::string_view key, std::string* value) = 0;
  // In ascending order, up to but without `until`.
  virtual void Scan(std::string_view from, std::string_view until, Visit visit) = 0;
};

// Takes changes that are to be stored in their order, and all or none. No value is empty.
class IndexBatch {
 public:
  virtual ~IndexBatch() = default;

  virtual void Put(std::string_view key, std::string_view value) = 0;
  virtual void Delete(std::string_view key) = 0;
};

// All keys of an index begin with this: "i", and the id as a u64.
std::string IndexPrefix(uint64_t index_id);

}  // namespace kindred::search

#endif  // KINDRED_INDEX_INDEX_STORE_H_
