// Entries of a stripe that stay in its cache, and where they are, as long as this lives.
//
// Lives within one hold of the stripe's lock.
#ifndef KINDRED_LOOP_HELD_RECORDS_H_
#define KINDRED_LOOP_HELD_RECORDS_H_

#include <utility>

#include "cache/record_cache.h"

namespace kindred {

class HeldRecords {
 public:
  HeldRecords() = default;
  HeldRecords(HeldRecords&& other) noexcept : entries_(std::exchange(other.entries_, {})) {}
  HeldRecords& operator=(HeldRecords&&) = delete;
  ~HeldRecords() {
    for (CachedRecord* entry : entries_) --entry->pins;
  }

  void Add(CachedRecord* entry) {
    ++entry->pins;
    entries_.push_back(entry);
  }
  const CachedRecords& entries() const { return entries_; }

 private:
  CachedRecords entries_;
};

}  // namespace kindred

#endif  // KINDRED_LOOP_HELD_RECORDS_H_
