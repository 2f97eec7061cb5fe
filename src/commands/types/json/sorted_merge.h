// Reads several sorted sequences as one. Of equal items, that of the earlier sequence comes first.
// A `Cursor` has done(), * and ++, and its items have Precedes.
//
// A value on the stack of one thread.
#ifndef KINDRED_JSON_SORTED_MERGE_H_
#define KINDRED_JSON_SORTED_MERGE_H_

#include <cstddef>
#include <utility>

#include "absl/container/inlined_vector.h"

namespace kindred {

// So many matches or edits are unpacked at a time, to be sorted.
inline constexpr size_t kSortedRunItemsMax = 4096;

template <typename Cursor>
class SortedMerge {
 public:
  void Add(const Cursor& cursor) {
    const size_t sequence = sequences_++;
    if (cursor.done()) return;
    heap_.push_back({cursor, sequence});
    for (size_t i = heap_.size() - 1; i > 0 && Precedes(i, (i - 1) / 2); i = (i - 1) / 2)
      std::swap(heap_[i], heap_[(i - 1) / 2]);
  }

  bool done() const { return heap_.empty(); }
  const auto& item() const { return *heap_[0].cursor; }
  // That of item(), counted from 0.
  size_t sequence() const { return heap_[0].sequence; }

  // Unlike std::pop_heap, it takes constant time while one sequence stays ahead.
  void Advance() {
    if ((++heap_[0].cursor).done()) {
      heap_[0] = heap_.back();
      heap_.pop_back();
    }
    for (size_t i = 0, child = 1; child < heap_.size(); i = child, child = 2 * i + 1) {
      if (child + 1 < heap_.size() && Precedes(child + 1, child)) ++child;
      if (Precedes(i, child)) return;
      std::swap(heap_[i], heap_[child]);
    }
  }

 private:
  struct Entry {
    Cursor cursor;
    size_t sequence = 0;
  };

  bool Precedes(size_t i, size_t j) const {
    const auto &a = *heap_[i].cursor, &b = *heap_[j].cursor;
    return heap_[i].sequence < heap_[j].sequence ? !b.Precedes(a) : a.Precedes(b);
  }

  absl::InlinedVector<Entry, 1> heap_;
  size_t sequences_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_JSON_SORTED_MERGE_H_
