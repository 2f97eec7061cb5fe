#include "rocks/write_throttle.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string>

#include "rocks/properties.h"

namespace kindred {

namespace {

constexpr uint64_t kEasyLevel0Files = 12;
constexpr uint64_t kCommitRateFactor = 4;
// Unused time is saved up to this, since a waiting client is only looked at with each tick.
constexpr WriteThrottle::Duration kBurst = std::chrono::milliseconds(20);

}  // namespace

double Ramp(uint64_t value, uint64_t from, uint64_t to) {
  if (value <= from) return 0;
  return value >= to ? 1 : static_cast<double>(value - from) / static_cast<double>(to - from);
}

double CompactionPressure(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column,
                          uint64_t memtable_bytes) {
  using Properties = rocksdb::DB::Properties;
  std::string files;
  db.GetProperty(column, Properties::kNumFilesAtLevelPrefix + "0", &files);
  const uint64_t waiting = IntProperty(db, column, Properties::kNumImmutableMemTable);
  const uint64_t active = IntProperty(db, column, Properties::kCurSizeActiveMemTable);
  const uint64_t pending = IntProperty(db, column, Properties::kEstimatePendingCompactionBytes);
  const uint64_t stalling = kStallingMemtables * memtable_bytes;
  return std::max(
      {Ramp(std::strtoull(files.c_str(), nullptr, 10), kEasyLevel0Files, kStallingLevel0Files - 1),
       Ramp(waiting * memtable_bytes + std::min(active, memtable_bytes), stalling - memtable_bytes,
            stalling - memtable_bytes / 8),
       Ramp(pending, kStallingPendingBytes / 4, kStallingPendingBytes)});
}

void WriteThrottle::SetPressure(double pressure) {
  bytes_per_s_.store(pressure > 0 ? static_cast<uint64_t>(std::exp2(30 - 10 * pressure)) : 0,
                     std::memory_order_relaxed);
}

WriteThrottle::Duration WriteThrottle::ChargeClient(uint64_t bytes, TimePoint now) {
  return Charge(bytes, kClientWaitMax, now, &clients_paid_at_);
}

WriteThrottle::Duration WriteThrottle::ChargeCommit(uint64_t bytes, TimePoint now) {
  return Charge(bytes / kCommitRateFactor, kCommitWaitMax, now, &commits_paid_at_);
}

WriteThrottle::Duration WriteThrottle::Charge(uint64_t bytes, Duration wait_max, TimePoint now,
                                              TimePoint* paid_at) {
  const uint64_t rate = bytes_per_s();
  if (rate == 0) return {};
  const auto cost = std::chrono::duration_cast<Duration>(
      std::chrono::duration<double>(static_cast<double>(bytes) / static_cast<double>(rate)));
  std::lock_guard lock(mutex_);
  *paid_at = std::min(std::max(*paid_at, now - kBurst) + cost, now + wait_max);
  if (const TimePoint counted = std::max(now, throttled_until_); *paid_at > counted) {
    throttled_ += *paid_at - counted;
    throttled_until_ = *paid_at;
  }
  return std::max(*paid_at, now) - now;
}

WriteThrottle::Duration WriteThrottle::throttled() const {
  std::lock_guard lock(mutex_);
  return throttled_;
}

}  // namespace kindred
