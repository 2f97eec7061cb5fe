// What the background work of this node has done, for INFO and /metrics.
//
// Any thread.
#ifndef KINDRED_STATE_INFO_COUNTERS_H_
#define KINDRED_STATE_INFO_COUNTERS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

#include "base/mutex.h"
#include "replica/stripe.h"
#include "store/counts.h"

namespace kindred {

class InfoCounters {
 public:
  // Expired keys that were buried here (maintenance/sweeper.h).
  void NoteExpired() { expired_keys_.fetch_add(1, std::memory_order_relaxed); }
  uint64_t expired_keys() const { return expired_keys_.load(std::memory_order_relaxed); }
  // Expired fields of hashes that this node has had deleted, as their primary.
  void NoteExpiredFields(uint64_t n) { expired_fields_.fetch_add(n, std::memory_order_relaxed); }
  uint64_t expired_fields() const { return expired_fields_.load(std::memory_order_relaxed); }
  // Time in which writers had to wait for expiry or the reaper (maintenance/garbage_throttle.h).
  void NoteThrottled(uint64_t ms) { throttled_ms_.fetch_add(ms, std::memory_order_relaxed); }
  uint64_t throttled_ms() const { return throttled_ms_.load(std::memory_order_relaxed); }
  // Keys that this node has found to differ between replicas, and mended; and how many vnodes it
  // has still to compare (maintenance/healer.h).
  void NoteHealed(uint64_t keys = 1) { healed_keys_.fetch_add(keys, std::memory_order_relaxed); }
  // Records that were read to be counted or compared.
  void NoteCompared(uint64_t keys) { compared_keys_.fetch_add(keys, std::memory_order_relaxed); }
  uint64_t compared_keys() const { return compared_keys_.load(std::memory_order_relaxed); }
  uint64_t healed_keys() const { return healed_keys_.load(std::memory_order_relaxed); }
  void set_vnodes_to_compare(size_t n) { to_compare_.store(n, std::memory_order_relaxed); }
  size_t vnodes_to_compare() const { return to_compare_.load(std::memory_order_relaxed); }
  // Keys that a comparison has found to differ, but for those that this node is being filled with.
  void NoteDiffering(uint64_t keys = 1) {
    differing_keys_.fetch_add(keys, std::memory_order_relaxed);
  }
  uint64_t differing_keys() const { return differing_keys_.load(std::memory_order_relaxed); }
  // Members that were away, or that this node was away from, and that it has not compared with yet.
  void set_returned_peers(size_t n) { returned_peers_.store(n, std::memory_order_relaxed); }
  size_t returned_peers() const { return returned_peers_.load(std::memory_order_relaxed); }
  // Keys that were taken over from other nodes (maintenance/bootstrapper.h).
  void NoteFilled(uint64_t keys, uint64_t bytes) {
    filled_keys_.fetch_add(keys, std::memory_order_relaxed);
    filled_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  }
  uint64_t filled_bytes() const { return filled_bytes_.load(std::memory_order_relaxed); }
  uint64_t filled_keys() const { return filled_keys_.load(std::memory_order_relaxed); }
  // What a node that has missed many writes has streamed so far (maintenance/range_stream.h).
  struct CatchingUp {
    uint64_t since_ms = 0;  // 0: it is not
    uint64_t vnodes = 0;    // of which it has received something
    uint64_t bytes = 0;
  };
  void set_catching_up(const CatchingUp& progress) {
    std::lock_guard lock(mutex_);
    catching_up_ = progress;
  }
  CatchingUp catching_up() const {
    std::lock_guard lock(mutex_);
    return catching_up_;
  }
  // Files whose checksums were right (maintenance/scrubber.h), and slots whose digests were not.
  void NoteScrubbed(uint64_t bytes) { scrubbed_bytes_.fetch_add(bytes, std::memory_order_relaxed); }
  uint64_t scrubbed_bytes() const { return scrubbed_bytes_.load(std::memory_order_relaxed); }
  void NoteWrongDigest() { wrong_digests_.fetch_add(1, std::memory_order_relaxed); }
  uint64_t wrong_digests() const { return wrong_digests_.load(std::memory_order_relaxed); }
  // Keys whose tombstones were collected here (maintenance/settler.h).
  void NoteSettled(size_t n) { settled_keys_.fetch_add(n, std::memory_order_relaxed); }
  uint64_t settled_keys() const { return settled_keys_.load(std::memory_order_relaxed); }

  // Pages of collections that are gone, which this node has had deleted (maintenance/reaper.h).
  void NoteStaged(size_t n) { staged_pages_.fetch_add(n, std::memory_order_relaxed); }
  uint64_t staged_pages() const { return staged_pages_.load(std::memory_order_relaxed); }
  void NoteReaped(size_t n) { reaped_pages_.fetch_add(n, std::memory_order_relaxed); }
  uint64_t reaped_pages() const { return reaped_pages_.load(std::memory_order_relaxed); }

  // Writes that this node has sent again because their outcome was unknown (routing/router.h).
  void NoteRetried() { retried_writes_.fetch_add(1, std::memory_order_relaxed); }
  uint64_t retried_writes() const { return retried_writes_.load(std::memory_order_relaxed); }

  // Live keys of all vnodes that this node does not hold, by database (loop/far_counts.h).
  void set_far_keys(const std::vector<Counts::Number>& by_db) {
    std::lock_guard lock(mutex_);
    far_keys_ = by_db;
  }
  std::vector<Counts::Number> far_keys() const {
    std::lock_guard lock(mutex_);
    return far_keys_;
  }

 private:
  std::atomic<uint64_t> retried_writes_{0};
  std::atomic<uint64_t> expired_keys_{0};
  std::atomic<uint64_t> expired_fields_{0};
  std::atomic<uint64_t> throttled_ms_{0};
  std::atomic<uint64_t> healed_keys_{0};
  std::atomic<uint64_t> compared_keys_{0};
  std::atomic<uint64_t> filled_keys_{0};
  std::atomic<uint64_t> filled_bytes_{0};
  std::atomic<uint64_t> scrubbed_bytes_{0};
  std::atomic<uint64_t> wrong_digests_{0};
  std::atomic<uint64_t> settled_keys_{0};
  std::atomic<uint64_t> staged_pages_{0};
  std::atomic<uint64_t> reaped_pages_{0};
  std::atomic<uint64_t> differing_keys_{0};
  std::atomic<size_t> to_compare_{0};
  std::atomic<size_t> returned_peers_{0};
  mutable Mutex mutex_;
  CatchingUp catching_up_ GUARDED_BY(mutex_);
  std::vector<Counts::Number> far_keys_ GUARDED_BY(mutex_) =
      std::vector<Counts::Number>(Stripe::kDatabases);
};

}  // namespace kindred

#endif  // KINDRED_STATE_INFO_COUNTERS_H_
