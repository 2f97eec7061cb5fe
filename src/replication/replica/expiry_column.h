// Writes the `expiry` column (store/keys.h), which lists the records by when they expire.
//
// A sweep reads the entries up to some time, and deletes them by ranges. An entry that is added
// for such a time is *late*, as when a repair brings an expired key. The sweep may not have read
// it, so no range may cover it, and the next sweep has to go back for it.
//
// Any thread; all stripes share one. Its lock may be taken under a stripe's.
#ifndef KINDRED_REPLICA_EXPIRY_COLUMN_H_
#define KINDRED_REPLICA_EXPIRY_COLUMN_H_

#include <atomic>
#include <cstdint>
#include <mutex>
#include <span>
#include <string_view>

#include "causal/record.h"
#include "store/keys.h"
#include "store/store.h"

namespace kindred {

class ExpiryColumn {
 public:
  // Adds entries for what `after` brings, and deletes those that only `before` had. The one of
  // `swept_ms` is left to DeleteSwept.
  // REQUIRES: the batch is committed before the lock of the key's stripe is released.
  void OnChange(std::string_view key, const Record& before, const Record& after, Batch* batch,
                uint64_t swept_ms = kNever);

  // Returns the time of the earliest late entry of the previous sweep, or UINT64_MAX.
  // REQUIRES: the sweep then takes each stripe's lock once, and reads only when all batches up to
  // that moment are durable.
  uint64_t BeginSweep(uint64_t until_ms);
  // Whether no late entry is at or before this time, so far.
  bool MayDeleteUpTo(uint64_t ms) const { return ms > kMergeDueMs && ms < late_ms_; }
  // Deletes adjacent entries that the sweep has read; as one range if there are `range_min`.
  // False: they stay, because a late entry may be among them.
  bool DeleteSwept(std::span<const Entry> entries, size_t range_min, Store& store);

 private:
  void NoteAdded(uint64_t ms);

  // Guards the writes of both, and orders a late entry behind a range that has not seen it.
  std::mutex mutex_;
  std::atomic<uint64_t> until_ms_{0};
  std::atomic<uint64_t> late_ms_{UINT64_MAX};
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_EXPIRY_COLUMN_H_
