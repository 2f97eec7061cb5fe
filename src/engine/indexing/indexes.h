// What all loops and workers of a node share of its search indexes: the definitions that are in
// force, how far each is built, and the vectors in memory (docs/internals/search.md).
//
// Any thread; one lock, under which the roster's may be taken.
#ifndef KINDRED_INDEXING_INDEXES_H_
#define KINDRED_INDEXING_INDEXES_H_

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "command/row.h"
#include "indexing/catalogs.h"
#include "indexing/index_builds.h"
#include "request/settings.h"
#include "results/cursors.h"
#include "roster/current_roster.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"
#include "vectors/vector_cache.h"

namespace kindred {

class Indexes {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    const FlushWatermarks& flushes;
    const CurrentRoster& roster;
  };
  struct Snapshot {
    Catalogs catalogs;
    IndexedPrefixes prefixes;
    uint64_t version = 0;  // grows with each change
  };
  struct Status {
    DbIndex index;
    double fraction_built = 0;
    size_t vector_bytes = 0;
  };
  struct Counters {
    std::atomic<uint64_t> indexed_keys = 0;
    std::atomic<uint64_t> direct_keys = 0;  // that queries have tested without an index
    std::atomic<uint64_t> compared_vnodes = 0;
    std::atomic<uint64_t> throttled_ms = 0;
    // On workers now (scatter/search_workers.h).
    std::atomic<size_t> medium_queries = 0;
    std::atomic<size_t> long_queries = 0;
  };

  // Restores the marks, and has the stripes mark keys from now on. Blocks on the disk.
  Indexes(const Deps& deps, const Topology& topology);

  std::shared_ptr<const Snapshot> Current();
  // Of a roster's section, without what is flushed.
  Catalogs Decode(std::string_view section) const;
  // From now on the stripes mark its keys. REQUIRES: no stripe's lock is held
  void MarkKeysOf(const std::shared_ptr<const Snapshot>& snapshot);

  // As far as that is durable.
  IndexBuild BuildOf(uint64_t data_id) const;
  IndexBuilds builds() const;
  void set_builds(IndexBuilds builds);

  // Of each index at this node.
  std::vector<Status> Statuses();

  // Whether a client's command has to wait while IndexBacklog::holds_writers. `db` is stored.
  bool MayMarkKeys(const CommandRow& row, Args args, uint8_t db);

  search::VectorCache& vectors() { return vectors_; }
  search::Cursors& cursors() { return cursors_; }
  Counters& counters() { return counters_; }

  // Queries on workers end soon, as the process does.
  void Stop() { is_stopped_ = true; }
  bool is_stopped() const { return is_stopped_; }

  // Whether a client's user may run the command on all keys with this prefix. Set before the loops
  // run.
  struct Access {
    std::string_view user;
    uint64_t connection = 0;
    const CommandRow& row;
    Args args;
    uint8_t db = 0;  // its stored number
    std::string_view prefix;
    bool writes = false;
  };
  std::function<bool(const Access&)> permits = [](const Access&) { return true; };

 private:
  void RestoreMarks(const Topology& topology);
  void RestoreBuilds();

  const Deps deps_;
  search::VectorCache vectors_;
  search::Cursors cursors_;
  Counters counters_;
  std::atomic<bool> is_stopped_ = false;

  mutable Mutex mutex_;
  std::shared_ptr<const Snapshot> snapshot_ GUARDED_BY(mutex_);
  // Of snapshot_. It changes with the roster and with each flush.
  std::optional<uint64_t> inputs_ GUARDED_BY(mutex_);
  IndexBuilds builds_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_INDEXING_INDEXES_H_
