// The records of one stripe that are at hand, by record key, within a budget of bytes that all
// stripes share: one whose keys are in demand has what the others do not use. The cache is where a
// stripe's records live: every read and write goes through an entry, and an entry whose latest
// change is not durable yet, or that somebody holds on to, stays. An entry for a key that does not
// exist is an empty record. If a write has emptied it, it is dropped instead of being packed, and
// so is an outline.
//
// Entries are *open*, as those want them who work on them, or *packed* (cache/packed_record.h),
// which takes less than half of the memory. Who finds an entry has it opened. So that most are
// packed there is a bound for open ones: beyond it those are packed again that nobody has used for
// longest, roughly ("second chance"): a use only leaves a mark, and who has one is passed over,
// once. A list in the order of use would touch two other entries with each, which are rarely in the
// processor's cache. Who only reads borrows an entry, which opens nothing.
//
// Beyond the budget entries go altogether, by the same rule: a hand goes round through the table,
// in the order of hashes, which is as good as any and takes no memory.
//
// Part of a stripe; guarded by its lock.
#ifndef KINDRED_CACHE_RECORD_CACHE_H_
#define KINDRED_CACHE_RECORD_CACHE_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/frequency_sketch.h"
#include "cache/awaited_keys.h"
#include "cache/cached_record.h"
#include "cache/entry_table.h"
#include "cache/packed_record.h"
#include "causal/record.h"

namespace kindred {

// What the caches of a node may take together. Where that is exceeded, those that take more than an
// equal share give way.
//
// Threads: any.
class CacheBudget {
 public:
  // Open records of all caches, unless that is more than a quarter: more than 100,000 with values
  // of 100 bytes.
  static constexpr size_t kOpenBytesMax = 40u << 20;

  CacheBudget(size_t bytes_max, size_t caches, size_t open_bytes_max = kOpenBytesMax)
      : bytes_max_(bytes_max),
        caches_(caches),
        open_share_(std::min(open_bytes_max, bytes_max / 4) / caches) {}

  void Charge(size_t before, size_t now) {
    used_.fetch_add(now - before, std::memory_order_relaxed);
  }
  bool IsExceededBy(size_t cache_bytes) const {
    const size_t bytes_max = bytes_max_.load(std::memory_order_relaxed);
    return cache_bytes * caches_ > bytes_max && used() > bytes_max;
  }
  bool IsNearlyFull() const {
    return used() >= bytes_max_.load(std::memory_order_relaxed) / 64 * 63;
  }
  void set_bytes_max(size_t bytes) { bytes_max_.store(bytes, std::memory_order_relaxed); }
  size_t used() const { return used_.load(std::memory_order_relaxed); }
  // For the open records of one cache.
  size_t open_share() const { return open_share_; }

 private:
  std::atomic<size_t> bytes_max_;
  const size_t caches_;
  const size_t open_share_;
  std::atomic<size_t> used_{0};
};

class RecordCache {
 public:
  // `budget` outlives it.
  explicit RecordCache(CacheBudget& budget);
  ~RecordCache();
  RecordCache(const RecordCache&) = delete;
  RecordCache& operator=(const RecordCache&) = delete;

  // Null if it is not here. Counts as a use. Another one may be packed for it, so unpinned pointers
  // are good until the next call.
  CachedRecord* Find(std::string_view key);
  // The same for who reads it at once, and changes no record: the pointer is good until the next
  // call of any method that is not const, and must not be pinned.
  CachedRecord* Borrow(std::string_view key);

  // Does not count as a use.
  bool Has(std::string_view key) const { return PlaceOf(key) != EntryTable::kNone; }
  AwaitedKeys& awaited() { return awaited_; }

  // For who looks keys up soon, and wants to wait for their memory together. Neither is a use, and
  // neither waits: a look-up reads the table first, and then the entry.
  struct Glance {
    uint32_t hash = 0;
  };
  static Glance GlanceOf(std::string_view key);
  void FetchTable(Glance key) const { table_.Fetch(key.hash); }
  // Returns the key's entry if it is open, as its payload lies elsewhere; very rarely another's, as
  // only the hash is looked at.
  const CachedRecord* FetchEntry(Glance key) const;

  // Counts a read that has missed the key, and says whether its record is worth a place. In a full
  // cache it is only if the key was missed lately, too: most keys that are read once are not read
  // again.
  bool Admits(std::string_view key);

  // REQUIRES: Find(key) is null.
  CachedRecord* Insert(std::string_view key, Record record);

  // The entry's record has changed its size.
  void Resized(CachedRecord& entry);

  // Packs open entries, and drops entries, until the budget is kept, looking at a bounded number of
  // them; never `keep`, which the caller is working with.
  void Trim(uint64_t durable, const CachedRecord* keep);

  // Drops one, if it could be dropped when only `sequence` was durable.
  void Drop(std::string_view key, uint64_t sequence);

  // Calls `act` with every entry, in the order of hashes. It may change the record and tell
  // Resized; it calls no other method.
  template <typename Act>
  void ForEach(const Act& act) {
    PutBack();
    for (size_t place = 0; place < table_.places(); ++place) {
      if (table_.At(place) == 0) continue;
      act(*OpenToChange(place));
      EndChange(place);
    }
  }
  // The same for who only reads, one by one: the entry at a place below places(), as long as
  // nothing changes. `opened` is what it may be opened into; null: there is none.
  size_t places() const { return table_.places(); }
  const CachedRecord* At(size_t place, CachedRecord* opened) const;

  // No entry that has gone had a later sequence.
  uint64_t evicted() const { return evicted_; }

  size_t bytes() const { return bytes_; }  // all that it takes of the heap
  size_t size() const { return table_.size(); }
  size_t open() const { return open_.size(); }  // entries

 private:
  size_t PlaceOf(std::string_view key) const;
  CachedRecord* Open(size_t place);
  void Pack(size_t place);
  void PackSome(const CachedRecord* keep);
  void FetchToPack() const;
  bool MayGo(size_t place, bool is_last, const CachedRecord* keep);
  void Evict(size_t place);
  void PutBack();
  CachedRecord* OpenToChange(size_t place);
  void EndChange(size_t place);

  void List(CachedRecord& entry);
  void Unlist(CachedRecord& entry);
  void ChargeTable();
  void Charge(size_t before, size_t now) {
    bytes_ += now - before;
    if (now != before) budget_.Charge(before, now);
  }

  CacheBudget& budget_;
  AwaitedKeys awaited_;
  size_t bytes_ = 0;
  uint64_t evicted_ = 0;
  uint64_t durable_ = 0;  // as it was told last
  // Pointers to CachedRecord, and to PackedRecord with the lowest bit set. It owns them.
  EntryTable table_;
  size_t table_bytes_ = 0;
  uint32_t hand_ = 0;  // the hash from which on entries are looked at next

  // The open ones, but for those that are too large to be packed.
  std::vector<CachedRecord*> open_;
  size_t open_hand_ = 0;  // the next of them to be looked at
  size_t open_bytes_ = 0;

  SharedNumbers grants_;
  PackedRecord* lent_ = nullptr;  // what opened_ was made of, for who reads it
  CachedRecord opened_{std::string_view()};
  bool is_changed_ = false;  // while ForEach has opened_

  FrequencySketch misses_;  // empty until the cache has been full
};

}  // namespace kindred

#endif  // KINDRED_CACHE_RECORD_CACHE_H_
