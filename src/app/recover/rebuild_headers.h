// After a gap in the log, or damage to the value log, a header may name another version than its
// body has, and either may be missing (store/header.h). This derives each header from its body
// again, and deletes halves.
//
// Reads all large values. One thread, while nobody else writes.
#ifndef KINDRED_RECOVER_REBUILD_HEADERS_H_
#define KINDRED_RECOVER_REBUILD_HEADERS_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/store.h"

namespace kindred {

// As RocksStore::SalvageBody.
using LoadLoggedBody = std::function<std::optional<std::string>(std::string_view key)>;

struct Rebuilt {
  Batch batch;                       // the changes that do so
  std::vector<std::string> dropped;  // the record keys that had no body
};

Rebuilt RebuildHeaders(Store& store, const LoadLoggedBody& load_logged);

}  // namespace kindred

#endif  // KINDRED_RECOVER_REBUILD_HEADERS_H_
