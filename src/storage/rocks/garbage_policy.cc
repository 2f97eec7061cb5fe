#include "rocks/garbage_policy.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "rocks/write_throttle.h"

namespace kindred {

namespace {

double GarbageShare(const rocksdb::BlobMetaData& file) {
  return Ramp(file.garbage_blob_bytes, 0, file.total_blob_bytes);
}

uint64_t DebtBytesMax(const GarbagePolicy& policy) {
  return policy.live_bytes / 12 + 8 * policy.memtable_bytes;
}

}  // namespace

// While data keeps dying, waiting pays: the files of hot keys die whole.
uint64_t GarbagePolicy::AllowedBytes() const {
  const uint64_t usual = live_bytes / 4 + (is_idle ? memtable_bytes / 2 : 4 * memtable_bytes);
  const uint64_t on_full_disk = (live_bytes + memtable_bytes) / 64;
  return std::clamp(room_bytes / 2, on_full_disk, usual);
}

uint64_t GarbagePolicy::TrashBytesMax() const {
  const uint64_t bytes = live_bytes / 5 + 12 * memtable_bytes;
  return room_bytes > 2 * bytes ? bytes : 0;
}

std::vector<rocksdb::BlobMetaData> GarbagePolicy::Choose(std::vector<rocksdb::BlobMetaData> files,
                                                         uint64_t scratch_bytes,
                                                         bool migrates) const {
  uint64_t bytes = 0, garbage = 0;
  for (const rocksdb::BlobMetaData& file : files) {
    bytes += file.total_blob_bytes;
    garbage += file.garbage_blob_bytes;
  }
  const double share_min = 0.75 * Ramp(garbage, 0, bytes);
  // Each pass rewrites the tables, so after a large deletion there are few large ones.
  const uint64_t wanted = std::max(live_bytes / 10 + 4 * memtable_bytes, OverdueBytes() / 2);
  const uint64_t copied_max = std::min(wanted, scratch_bytes / 2);
  std::ranges::stable_sort(files, std::greater(), GarbageShare);
  std::vector<rocksdb::BlobMetaData> chosen;
  uint64_t copied = 0;
  for (rocksdb::BlobMetaData& file : files) {
    if (!migrates && GarbageShare(file) <= share_min) break;
    const uint64_t live = file.total_blob_bytes - file.garbage_blob_bytes;
    if (copied + live > (chosen.empty() ? scratch_bytes : copied_max)) continue;
    copied += live;
    chosen.push_back(std::move(file));
  }
  return chosen;
}

double GarbagePolicy::Urgency(uint64_t debt_bytes) const {
  if (room_bytes == 0) return 1;
  return std::max(Ramp(debt_bytes, 0, DebtBytesMax(*this) / 2),
                  0.75 * Ramp(OverdueBytes(), 0, AllowedBytes() / 2));
}

double GarbagePolicy::Pressure(uint64_t debt_bytes) const {
  return Ramp(debt_bytes, DebtBytesMax(*this) / 2, DebtBytesMax(*this));
}

uint64_t ScratchBytesKept(uint64_t table_bytes, uint64_t blob_bytes, uint64_t memtable_bytes) {
  const uint64_t step = memtable_bytes + std::min(table_bytes, 15 * memtable_bytes);
  return std::min(step, (table_bytes + blob_bytes) / 8);
}

}  // namespace kindred
