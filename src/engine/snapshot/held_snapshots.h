// The participant's side of cluster snapshots (cluster_snapshot.h). If the coordinator falls
// silent, the store thaws after half a request timeout, and its snapshot is released after a
// minute.
//
// Any thread; one lock.
#ifndef KINDRED_SNAPSHOT_HELD_SNAPSHOTS_H_
#define KINDRED_SNAPSHOT_HELD_SNAPSHOTS_H_

#include <cstddef>
#include <cstdint>
#include <map>

#include "base/mutex.h"
#include "message/snapshot_messages.h"
#include "request/settings.h"
#include "store/store.h"

namespace kindred {

class HeldSnapshots {
 public:
  static constexpr size_t kHeldMax = 16;  // more are refused
  static constexpr uint64_t kKeptMs = 60'000;

  // Both outlive it.
  HeldSnapshots(const Settings& settings, Store& store);

  uint64_t frozen_ms_max() const { return settings_.request_timeout_ms / 2; }

  bool Freeze(uint64_t snapshot, uint64_t now_ms);
  // True: the store has been frozen all along.
  bool Thaw(uint64_t snapshot);
  void OnKeep(const SnapshotKeep& keep, uint64_t now_ms);
  void OnTick(uint64_t now_ms);

  // Blocks on the disk.
  SnapshotTell Read(const SnapshotRead& read) const;

 private:
  struct Held {
    bool is_frozen = true;
    uint64_t until_ms = 0;
  };

  const Settings& settings_;
  Store& store_;
  mutable Mutex mutex_;
  std::map<uint64_t, Held> held_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_SNAPSHOT_HELD_SNAPSHOTS_H_
