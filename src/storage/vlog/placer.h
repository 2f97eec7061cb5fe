// The commit thread's part of the value log. It takes the bodies out of a commit, appends them, and
// writes their places behind their headers. Nobody else sets a place.
//
// A commit goes through LookUp, Place, Write and OnCommitted. The batch is written between the last
// two. LookUp and Write may fail, and are then called again.
//
// Threads: one, but SyncWritten is for any.
#ifndef KINDRED_VLOG_PLACER_H_
#define KINDRED_VLOG_PLACER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "store/batch.h"
#include "vlog/appender.h"
#include "vlog/log_disk.h"
#include "vlog/place.h"
#include "vlog/value_log.h"

namespace kindred {

// What the reclaimer hands to a commit. Commits take them in their order.
struct LogWork {
  struct Move {
    std::string key;
    BodyPlace from;
    BodyPlace to;  // which is synced
  };

  bool empty() const;

  std::vector<Move> moves;
  Appended appended;
  // These hold no live body once the moves are made, unless the log has been mended since.
  std::vector<uint64_t> emptied;
  uint64_t mendings = 0;
  bool seals = false;  // the commit thread's open segment
};

struct Placed {
  Batch entries;  // to be written after the commit's other changes
  std::vector<SegmentChange> changes;
  std::string note;  // for vlog/recovery.h; empty: no body is new
  bool needs_sync = false;
  size_t body_bytes = 0;  // of the new ones, before compression
  // How many bodies were replaced or deleted, and how many of them were in the column `bodies`.
  size_t replaced = 0;
  size_t replaced_old = 0;
};

class Placer {
 public:
  // So much may be written without a sync.
  Placer(ValueLog& log, size_t unsynced_bytes_max)
      : log_(log), appender_(log), unsynced_bytes_max_(unsynced_bytes_max) {}

  // `changes` has at most one put or deletion for a key of a column, and before its patches. Both
  // arguments last until Place has returned.
  absl::Status LookUp(BodyIndex& index, std::span<const Batch::Change> changes,
                      std::span<const LogWork> work);
  // Removes the changes that it has replaced.
  Placed Place(std::vector<Batch::Change>* changes, std::span<const LogWork> work);
  absl::Status Write(bool sync) { return appender_.Write(sync); }
  void OnCommitted(const Placed& placed, bool is_synced);

  // Whoever syncs RocksDB's log calls this first.
  absl::Status SyncWritten() { return appender_.SyncWritten(); }
  // Before and after the database is opened again.
  void OnMending();

 private:
  // A key whose header or body changes.
  struct Touched {
    std::string_view key;
    std::string header = {};  // empty: it has none
    std::optional<Locator> locator = {};
    bool has_old_body = false;
    bool is_changed = false;
  };

  Touched* Find(std::string_view key);
  void Take(const Appended& appended, Placed* placed);
  void MakeMove(const LogWork::Move& move, Placed* placed);
  bool ChangeHeader(const Batch::Change& change);
  bool ChangeBody(const Batch::Change& change, Placed* placed);
  BodyPlace Append(std::string_view key, std::string_view body);
  static void Release(Touched& touched, Placed* placed);
  void RemoveEmptied(Placed* placed);

  ValueLog& log_;
  Appender appender_;
  const size_t unsynced_bytes_max_;
  std::vector<Touched> touched_;
  absl::flat_hash_map<std::string_view, size_t> by_key_;
  std::vector<uint64_t> sealed_;   // by this commit
  std::vector<uint64_t> emptied_;  // they wait for a sync
  uint64_t uncompressed_ = 0;      // bodies in a row
  bool is_synced_ = true;          // the last commit
};

}  // namespace kindred

#endif  // KINDRED_VLOG_PLACER_H_
