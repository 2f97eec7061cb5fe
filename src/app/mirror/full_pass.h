// Lists all keys that a full copy has to visit, a page at a time. In each database, those that only
// the target has come first, since deleting them makes room.
//
// Where keys are few, one page of the source takes a round trip for each of hundreds of vnodes, and
// changed keys must not wait for that. So each database is read one page ahead, on a thread and a
// connection of its own. One thread calls it.
#ifndef KINDRED_MIRROR_FULL_PASS_H_
#define KINDRED_MIRROR_FULL_PASS_H_

#include <atomic>
#include <cstdint>
#include <future>
#include <map>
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
  ~FullPass() { Abandon(); }

  // It abandons the pass that is under way.
  void Begin(DatabaseSet databases);
  void Abandon();
  // The page is empty if the source is not ready with it within a few milliseconds.
  // REQUIRES: !has_ended(), and no call of this pass has failed
  absl::StatusOr<Page> Next();

  bool has_ended() const { return databases_.empty(); }
  int64_t source_keys() const { return source_keys_; }

 private:
  struct Database {
    Database(RetryingClient own_client, RetryingClient& target, int64_t db);
    void ReadAhead();

    RetryingClient client;
    KeyScan of_source;  // Until `page` is ready, its thread owns these two.
    KeyScan of_target;
    std::future<absl::StatusOr<std::vector<std::string>>> page;
  };

  RetryingClient NewScanClient();

  SourceCluster& cluster_;
  RetryingClient& source_;
  RedisTarget& target_;
  std::atomic<bool> is_abandoned_{false};
  std::map<int64_t, Database> databases_;  // that are left
  int64_t source_keys_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_FULL_PASS_H_
