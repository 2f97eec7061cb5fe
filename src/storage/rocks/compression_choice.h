// Chooses between zstd and LZ4 for the last level of the records. RocksDB compresses a sample of
// the blocks that it writes with both, and this compares the sizes.
//
// RocksDB's own rule, to store a block raw unless it shrinks by an eighth, is not enough. Keys and
// version names shrink a block of small random values by more, and each read then pays for zstd.
//
// Threads: any.
#ifndef KINDRED_ROCKS_COMPRESSION_CHOICE_H_
#define KINDRED_ROCKS_COMPRESSION_CHOICE_H_

#include <rocksdb/listener.h>

#include <atomic>
#include <cstdint>

#include "base/mutex.h"

namespace kindred {

class CompressionChoice : public rocksdb::EventListener {
 public:
  static constexpr uint64_t kBlocksPerSample = 64;

  // zstd has lately saved a tenth of what LZ4 leaves, or nothing is known.
  bool prefers_dense() const { return prefers_dense_.load(std::memory_order_relaxed); }

  void OnTableFileCreated(const rocksdb::TableFileCreationInfo& table) override;

 private:
  std::atomic<bool> prefers_dense_{true};
  Mutex mutex_;
  uint64_t fast_bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t dense_bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_COMPRESSION_CHOICE_H_
