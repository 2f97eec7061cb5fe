// A SCAN of one database of the source, on a connection of its own, and one page ahead of its
// reader. Where keys are few, a single page takes a round trip for each of hundreds of vnodes, and
// changed keys must not wait for that. Errors that may pass are retried for a minute. One thread.
#ifndef KINDRED_MIRROR_SOURCE_SCAN_H_
#define KINDRED_MIRROR_SOURCE_SCAN_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "mirror/source_cluster.h"

namespace kindred {

class SourceScan {
 public:
  SourceScan(SourceCluster& cluster, int64_t db) : cluster_(cluster), db_(db) {}

  // Asks for the next page, unless that has been done.
  absl::Status Prefetch();
  // The next page, or no keys if it does not arrive within a few milliseconds.
  absl::StatusOr<std::vector<std::string>> Poll();
  bool has_ended() const { return has_ended_; }

 private:
  absl::Status Send();
  absl::Status Receive(std::vector<std::string>* keys);
  absl::Status RetryLater(const absl::Status& status);

  SourceCluster& cluster_;
  const int64_t db_;
  std::optional<RedisClient> client_;
  std::string cursor_ = "0";
  uint64_t asked_ms_ = 0;  // 0: no page is on its way
  uint64_t retry_at_ms_ = 0;
  uint64_t give_up_at_ms_ = UINT64_MAX;
  bool has_ended_ = false;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_SOURCE_SCAN_H_
