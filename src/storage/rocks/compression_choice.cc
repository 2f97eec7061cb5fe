#include "rocks/compression_choice.h"

namespace kindred {

void CompressionChoice::OnTableFileCreated(const rocksdb::TableFileCreationInfo& table) {
  constexpr uint64_t kRememberedBytes = 256u << 20;
  const rocksdb::TableProperties& sampled = table.table_properties;
  // Without a sample RocksDB reports the same size for both.
  if (sampled.fast_compression_estimated_data_size == sampled.slow_compression_estimated_data_size)
    return;
  std::lock_guard lock(mutex_);
  if (fast_bytes_ > kRememberedBytes) {
    fast_bytes_ /= 2;
    dense_bytes_ /= 2;
  }
  fast_bytes_ += sampled.fast_compression_estimated_data_size;
  dense_bytes_ += sampled.slow_compression_estimated_data_size;
  // The two thresholds keep the choice from changing with every table.
  const uint64_t percent_max = prefers_dense() ? 90 : 88;
  prefers_dense_.store(100 * dense_bytes_ < percent_max * fast_bytes_, std::memory_order_relaxed);
}

}  // namespace kindred
