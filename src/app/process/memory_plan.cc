#include "process/memory_plan.h"

#include <algorithm>

namespace kindred {
namespace {

// Larger ones make no write cheaper, and a start reads what was in them from the log.
constexpr uint64_t kMemtableBytesMax = 64u << 20;
constexpr uint64_t kMemtables = 2;
// Of filters (rocks/table_filters.h) and indexes.
constexpr uint64_t kBytesOfEntry = 4;
constexpr uint64_t kCachedHeaderBytes = 128, kBodyBytesMin = 1000;
constexpr uint64_t kBlockBytes = 4096;
constexpr uint64_t kBlockCacheBytesMin = 8u << 20;  // if there is so much
// About 20,000 and 300,000 short keys. A replica that has missed 10,000 may have to stream them,
// which only the list shows (maintenance/catch_up.cc).
constexpr uint64_t kMissedKeysBytesMin = 2u << 20;
constexpr uint64_t kMissedKeysBytesMax = 32u << 20;

}  // namespace

MemoryPlan PlanMemory(uint64_t bytes, const MemoryNeed& need) {
  MemoryPlan plan{.all_bytes = bytes};
  plan.memtable_bytes = std::clamp(bytes / 6, kMemtableBytesMin, kMemtableBytesMax);
  uint64_t rest = std::max(bytes - std::min(bytes, kMemtables * plan.memtable_bytes), bytes / 2);
  plan.vector_bytes_max = rest / 4 * 3;
  rest -= std::min(need.vector_bytes, plan.vector_bytes_max);
  plan.key_uses_bytes_max = bytes / 3;
  rest -= std::min(need.key_uses_bytes, rest / 3 * 2);
  const uint64_t headers = std::min(need.stored_entries, need.body_bytes / kBodyBytesMin);
  const uint64_t for_headers = std::min(headers * kCachedHeaderBytes, rest / 2);
  const uint64_t for_blocks =
      std::min(need.stored_entries * kBytesOfEntry + for_headers + rest / 16, rest / 4 * 3);
  const uint64_t for_records = std::max(need.record_bytes + bytes / 8, rest / 2);
  plan.record_bytes = std::min(for_records, rest - for_blocks);
  const uint64_t in_use = need.stored_entries * kBytesOfEntry + need.read_records * kBlockBytes;
  plan.block_bytes = std::min(rest - plan.record_bytes, in_use + for_headers + kBlockCacheBytesMin);
  plan.missed_keys_bytes_max = std::clamp(bytes / 8, kMissedKeysBytesMin, kMissedKeysBytesMax);
  return plan;
}

}  // namespace kindred
