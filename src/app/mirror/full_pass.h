// Lists all keys that a full copy has to visit, a page at a time. In each database, those that only
// the target has come first, since deleting them makes room.
//
// Where keys are few, one page of the source takes a round trip for each of hundreds of vnodes, and
// changed keys must not wait for that. So the source is read one page ahead, on a thread and a
// connection of its own. One thread calls it.
#ifndef KINDRED_MIRROR_FULL_PASS_H_
#define KINDRED_MIRROR_FULL_PASS_H_

#include <atomic>
#include <cstdint>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "import/key_scan.h"
#include "mirror/redis_target.h"
#include "mirror/source_cluster.h"

namespace kindred {

class FullPass {
 public:
  struct Page {
    int64_t db = 0;
    std::vector<std::string> names;
  };

  // All of them outlive it. `source` is the caller's client of `cluster`.
  FullPass(SourceCluster& cluster, RetryingClient& source, RedisTarget& target)
      : cluster_(cluster), source_(source), target_(target) {}
  FullPass(const FullPass&) = delete;
  FullPass& operator=(const FullPass&) = delete;
  ~FullPass() { Abandon(); }

  // It abandons the pass that is under way.
  absl::Status Begin();
  // The page is empty if the source is not ready with it within a few milliseconds.
  // REQUIRES: !has_ended(), and no call of this pass has failed
  absl::StatusOr<Page> Next();

  bool has_ended() const { return db_ == kTargetDatabases; }
  int64_t source_keys() const { return source_keys_; }  // so far
  int64_t total_keys() const { return total_keys_; }    // at its beginning

 private:
  void Abandon();
  void EnterDatabase(int64_t db);
  void ReadAhead();
  absl::StatusOr<Page> NextOfTarget();
  RetryingClient NewScanClient();

  SourceCluster& cluster_;
  RetryingClient& source_;
  RedisTarget& target_;
  std::atomic<bool> is_abandoned_{false};
  int64_t db_ = kTargetDatabases;
  std::vector<KeyScan> of_masters_;  // that have not ended
  std::optional<RetryingClient> scan_client_;
  std::optional<KeyScan> of_source_;  // Until `page_` is ready, its thread owns these two.
  std::future<absl::StatusOr<std::vector<std::string>>> page_;
  int64_t source_keys_ = 0;
  int64_t total_keys_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_FULL_PASS_H_
