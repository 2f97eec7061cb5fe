// The verbs of the tests that write bodies to a real value log.
#ifndef KINDRED_TESTS_UNIT_DISK_LOGGED_BODIES_H_
#define KINDRED_TESTS_UNIT_DISK_LOGGED_BODIES_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>

#include "base/bytes.h"
#include "base/random.h"
#include "store/header.h"
#include "tests/fixtures/store_fixture.h"

namespace kindred {

// Segments have 256 KiB.
inline RocksSettings SmallSegmentSettings(AppendFsync fsync = AppendFsync::kNo) {
  RocksSettings settings = SmallSettings();
  settings.memtable_bytes = 1u << 20;
  settings.fsync = fsync;
  return settings;
}

// It does not compress.
inline std::string NoisyBody(uint64_t seed, size_t bytes = 10'000) {
  std::string body;
  for (Random random(seed); body.size() < bytes;) ByteWriter(&body).U64(random.Next());
  return body;
}

inline Batch BodyBatch(const std::string& key, const std::string& body) {
  Batch batch = PutBatch(key, MakeHeader("header"));
  batch.Put(Column::kBodies, key, body);
  return batch;
}

inline Batch DeleteBodyBatch(const std::string& key) {
  Batch batch = DeleteBatch(key);
  batch.Delete(Column::kBodies, key);
  return batch;
}

inline std::string BodyOf(Store& store, const std::string& key) {
  return std::string(WithoutHeader(ValueOf(store, key)));
}

// For what the store's own threads do.
inline bool SoonHolds(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return true;
}

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_DISK_LOGGED_BODIES_H_
