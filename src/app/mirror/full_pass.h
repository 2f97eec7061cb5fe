// Lists all keys that a full copy has to visit, a page at a time. In each database, those that only
// the target has come first, since deleting them makes room. One thread.
#ifndef KINDRED_MIRROR_FULL_PASS_H_
#define KINDRED_MIRROR_FULL_PASS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "mirror/redis_target.h"
#include "mirror/source_cluster.h"

namespace kindred {

class FullPass {
 public:
  struct Page {
    int64_t db = 0;
    std::vector<std::string> names;
  };

  explicit FullPass(DatabaseSet databases = {}) : left_(databases) {}

  // REQUIRES: !has_ended()
  absl::StatusOr<Page> Next(RetryingClient& source, RedisTarget& target);

  bool has_ended() const { return left_.none(); }
  int64_t source_keys() const { return source_keys_; }

 private:
  DatabaseSet left_;
  int64_t db_ = 0;
  bool scans_source_ = false;
  std::string cursor_ = "0";
  int64_t source_keys_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_FULL_PASS_H_
