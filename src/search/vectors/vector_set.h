// The vectors of one field in memory, with a graph if the field is HNSW. A set that has outgrown
// the budget, or is mostly erased, is not emptied but replaced by its Successor, so that a running
// search keeps what it has.
//
// One thread at a time changes it. Any number search it meanwhile.
#ifndef KINDRED_VECTORS_VECTOR_SET_H_
#define KINDRED_VECTORS_VECTOR_SET_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "schema/index_row.h"
#include "vectors/hnsw_graph.h"
#include "vectors/vector_budget.h"

namespace kindred::search {

struct Neighbor {
  double distance = 0;
  std::string key;
  Lifetime lifetime;  // as in a posting
};

class VectorSet {
 public:
  // `budget` outlives it.
  VectorSet(const VectorOptions& options, VectorBudget& budget)
      : options_(options), budget_(budget) {}
  ~VectorSet() { budget_.used -= bytes_; }

  // These do not wait.
  size_t bytes() const { return bytes_; }
  size_t size() const { return size_; }
  // It has all vectors of the field. Otherwise it must not be searched.
  bool is_complete() const { return state_ == State::kComplete; }
  bool NeedsLoading() const;

  // For the thread that changes it.
  void Put(std::string_view key, std::string_view vector, const Lifetime& lifetime);
  void Erase(std::string_view key);
  // Returns the key from which to load.
  const std::string& ResumeLoading();
  // Nothing: all is loaded.
  void PauseLoading(std::optional<std::string> next_key);
  // Null: it needs none.
  std::shared_ptr<VectorSet> Successor() const;

  std::optional<double> DistanceOf(std::string_view key, std::string_view vector) const;
  // Approximate, the nearest first. REQUIRES: the field is HNSW
  std::vector<Neighbor> Nearest(std::string_view vector, size_t count) const;
  // Appends those within `radius` among `count` slots from `first`. False: there are no more.
  bool Scan(std::string_view vector, double radius, size_t first, size_t count,
            std::vector<Neighbor>* found) const;

 private:
  enum class State : uint8_t { kLoading, kComplete, kTooLarge };
  struct Slot {
    std::string key;
    std::vector<char> vector;
    Lifetime lifetime;
    bool is_used = false;
  };

  // Nothing: the budget has no room.
  std::optional<size_t> Allocate(std::string_view key);
  std::shared_lock<std::shared_mutex> LockToRead() const;
  std::unique_lock<std::shared_mutex> LockToWrite();

  const VectorOptions options_;
  VectorBudget& budget_;

  std::atomic<State> state_ = State::kLoading;
  std::atomic<size_t> bytes_ = 0, size_ = 0;
  // While it is too large: it is tried again with so much room, or after so many erasures.
  std::atomic<size_t> retry_bytes_ = 0, retry_erasures_ = 0;
  std::string next_key_;

  // Held while waiting for mutex_, which alone would let searches starve the writer.
  mutable std::mutex turnstile_;
  mutable std::shared_mutex mutex_;
  // Guarded by mutex_.
  std::deque<Slot> slots_;
  std::vector<size_t> free_slots_;
  absl::flat_hash_map<std::string_view, size_t> slot_of_;  // views of Slot::key
  std::optional<HnswGraph> graph_;
};

}  // namespace kindred::search

#endif  // KINDRED_VECTORS_VECTOR_SET_H_
