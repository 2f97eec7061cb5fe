// The vectors of one field in memory, with a graph if the field is HNSW. A set that has outgrown
// the budget, or is mostly erased, is not emptied but replaced by its Successor, so that a running
// search keeps what it has.
//
// A key may have several vectors, of which the nearest counts. Each has a slot.
//
// A new set first restores its stored graph (index/stored_graph.h), and then loads all vectors,
// which inserts those that the graph lacks. A graph is saved in parts, while it goes on changing:
//
//   part := slot*
//   slot := 0 links                      erased, or changed since the first part was saved
//         | 1 key:bytes hash:u64 links   vectors/hnsw_graph.h
//
// One thread at a time changes it, and reads it without the lock. Any number search it meanwhile.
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
#include "absl/functional/function_ref.h"
#include "base/mutex.h"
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
  // The stored vectors of a key. Empty: it has none.
  using ReadVectors = absl::FunctionRef<std::string(std::string_view key)>;

  // `budget` outlives it.
  VectorSet(const VectorOptions& options, VectorBudget& budget)
      : options_(options), budget_(budget) {}
  ~VectorSet() { budget_.used -= bytes_; }

  // These do not wait.
  size_t bytes() const { return bytes_; }
  size_t size() const { return size_; }  // in vectors
  // It has all vectors of the field. Otherwise it must not be searched.
  bool is_complete() const { return state_ == State::kComplete; }
  bool NeedsLoading() const;
  bool NeedsSaving() const;

  // For the thread that changes it. Put returns how many of the vectors are new.
  size_t Put(std::string_view key, std::string_view vectors, const Lifetime& lifetime);
  void Erase(std::string_view key);
  // Returns the key from which to load.
  const std::string& ResumeLoading();
  // Nothing: all is loaded.
  void PauseLoading(std::optional<std::string> next_key);
  // Null: it needs none.
  std::shared_ptr<VectorSet> Successor() const ABSL_NO_THREAD_SAFETY_ANALYSIS;

  // Also for that thread (vector_set_parts.cc).
  bool is_restoring() const { return is_restoring_; }
  // The number of the next part to restore or to save. It is 0 again after the last.
  uint32_t next_part() const { return next_part_; }
  // False: the part is malformed, or does not fit.
  bool RestorePart(std::string_view part, ReadVectors read);
  // Unless the graph is whole and sound, the set then has a successor, which builds its own.
  void FinishRestoring(bool is_whole);
  // REQUIRES: NeedsSaving()
  std::string SavePart() ABSL_NO_THREAD_SAFETY_ANALYSIS;

  // Nothing: the key has no vectors, or not those with the Hash64 `version`.
  std::optional<double> DistanceOf(std::string_view key, std::string_view vector,
                                   std::optional<uint64_t> version) const;
  // The keys of about the `count` nearest vectors, the nearest first.
  // REQUIRES: the field is HNSW
  std::vector<Neighbor> Nearest(std::string_view vector, size_t count) const;
  // Appends those within `radius` among `count` slots from `first`. False: there are no more.
  bool Scan(std::string_view vector, double radius, size_t first, size_t count,
            std::vector<Neighbor>* found) const;

 private:
  enum class State : uint8_t { kLoading, kComplete, kTooLarge, kDamaged };
  static constexpr uint32_t kNoSlot = UINT32_MAX;
  // Fewer changes are not worth saving the graph.
  static constexpr size_t kUnsavedMin = 1024;

  // A shared mutex alone would let searches starve the writer.
  class FairMutex : public std::shared_mutex {
   public:
    void lock();
    void lock_shared();

   private:
    std::mutex turnstile_;  // held while waiting
  };

  struct Slot {
    std::string_view view() const { return {vector.data(), vector.size()}; }

    std::vector<char> vector;
    // Among the slots of its key. The first stays the same, so that a scan cannot miss the key.
    uint32_t first = kNoSlot, next = kNoSlot;
    uint32_t savings = 0;  // savings_ when it changed
    // Only in the first.
    std::string key;
    Lifetime lifetime;
    uint64_t version = 0;  // 0 while its vectors change
  };

  // False: the budget has no room.
  bool Charge(size_t bytes) REQUIRES(mutex_);
  bool AddFreeSlot() REQUIRES(mutex_);
  // Gives the last free slot to the key. kNoSlot: the budget has no room.
  uint32_t Allocate(std::string_view key) REQUIRES(mutex_);
  void Assign(uint32_t number, std::string_view vector) REQUIRES(mutex_);
  void Release(uint32_t number) REQUIRES(mutex_);
  size_t PutOthers(uint32_t first, std::string_view vectors) ABSL_NO_THREAD_SAFETY_ANALYSIS;
  double DistanceOfKey(uint32_t first, std::string_view vector) const REQUIRES_SHARED(mutex_);

  const VectorOptions options_;
  VectorBudget& budget_;

  std::atomic<State> state_ = State::kLoading;
  std::atomic<size_t> bytes_ = 0, size_ = 0;
  // While it is too large: it is tried again with so much room, or after so many erasures.
  std::atomic<size_t> retry_bytes_ = 0, retry_erasures_ = 0;
  std::atomic<size_t> unsaved_ = 0;  // changes since the last saving began
  std::atomic<uint32_t> next_part_ = 0;

  // Of the thread that changes it.
  std::string next_key_;
  bool is_restoring_ = true;
  uint32_t savings_ = 0;  // that have begun
  size_t next_saved_slot_ = 0;

  mutable Annotated<FairMutex> mutex_;
  std::deque<Slot> slots_ GUARDED_BY(mutex_);
  std::vector<size_t> free_slots_ GUARDED_BY(mutex_);
  absl::flat_hash_map<std::string_view, size_t> slot_of_ GUARDED_BY(mutex_);  // views of Slot::key
  std::optional<HnswGraph> graph_ GUARDED_BY(mutex_);
};

}  // namespace kindred::search

#endif  // KINDRED_VECTORS_VECTOR_SET_H_
