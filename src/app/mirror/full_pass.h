// Lists all keys that a full copy has to visit, a page at a time. In each database, those that only
// the target has come first, since deleting them makes room. One thread.
#ifndef KINDRED_MIRROR_FULL_PASS_H_
#define KINDRED_MIRROR_FULL_PASS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "mirror/redis_target.h"
#include "mirror/source_scan.h"

namespace kindred {

class FullPass {
 public:
  struct Page {
    int64_t db = 0;
    std::vector<std::string> names;
  };

  FullPass() = default;  // of nothing
  FullPass(SourceCluster& cluster, DatabaseSet databases);

  // The page is empty if the source is not ready with it.
  // REQUIRES: !has_ended()
  absl::StatusOr<Page> Next(RetryingClient& source, RedisTarget& target);

  bool has_ended() const { return scans_.empty(); }
  int64_t source_keys() const { return source_keys_; }

 private:
  std::map<int64_t, SourceScan> scans_;  // of the databases that are left
  bool has_scanned_target_ = false;      // in the first of them
  std::string target_cursor_ = "0";
  int64_t source_keys_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_FULL_PASS_H_
