// Sorts the elements of a collection of any size in bounded memory. Sorted runs go to temporary
// files and are merged, in several passes if there are many.
//
//   run := (order:length name:string value:string)*       as in rdb/encoding.h, behind a zero byte
//
// One thread.
#ifndef KINDRED_IMPORT_EXTERNAL_SORT_H_
#define KINDRED_IMPORT_EXTERNAL_SORT_H_

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "import/input_file.h"

namespace kindred {

class ExternalSort {
 public:
  // They ascend by `order`, and then by `name`.
  struct Item {
    uint64_t order = 0;
    std::string_view name;
    std::string_view value;
  };
  using OnItem = absl::FunctionRef<absl::Status(const Item& item)>;

  explicit ExternalSort(size_t run_bytes = size_t{8} << 20) : run_bytes_(run_bytes) {}

  absl::Status Add(const Item& item);
  // Visits all of them, until there is an error. It is empty afterwards.
  absl::Status Drain(OnItem on_item);

 private:
  struct Buffered {
    uint64_t order;
    size_t begin;  // in bytes_
    uint32_t name_bytes, value_bytes;
  };

  absl::Status DrainBuffer(OnItem on_item);
  absl::Status Spill();

  const size_t run_bytes_;
  std::string bytes_;
  std::vector<Buffered> buffered_;
  std::vector<std::vector<InputFile>> runs_;  // by how often they have been merged
};

}  // namespace kindred

#endif  // KINDRED_IMPORT_EXTERNAL_SORT_H_
