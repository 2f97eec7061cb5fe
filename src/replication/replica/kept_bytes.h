// The size of a stripe's data, as a running total. A scan initializes it
// (maintenance/kept_counter.h), and until that ends it covers only the keys scanned.
//
// Guarded by the stripe's lock, but for total().
#ifndef KINDRED_REPLICA_KEPT_BYTES_H_
#define KINDRED_REPLICA_KEPT_BYTES_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "store/batch.h"
#include "value/value.h"

namespace kindred {

class KeptBytes {
 public:
  void Begin();  // restarts from zero
  void Stop();
  // Whether OnChange has to be called.
  bool follows() const { return follows_; }

  // A record becomes larger or smaller with `batch`.
  void OnChange(std::string_view record_key, uint8_t db, size_t before, size_t after, Batch* batch);
  void Flush(uint8_t db);

  // For the scan: Count adds a record. Pass says that all keys below `next_key` are counted; empty:
  // the scan has ended. It adds the records that have changed since the last Pass, as the page may
  // show them as they were.
  bool HasChanged(std::string_view record_key) const { return changed_.contains(record_key); }
  void Count(uint8_t db, size_t bytes) { Add(db, static_cast<int64_t>(bytes)); }
  void Pass(std::string_view next_key);

  bool is_counted() const { return is_counted_; }
  // Adds what it has counted to the stored totals (store/kept_totals.h).
  void AddTotalsTo(Batch* batch) const;

  // Any thread. After a start one stripe has the stored totals of all, so it may be negative.
  int64_t total() const { return total_.load(std::memory_order_relaxed); }

 private:
  struct Size {
    uint8_t db;
    size_t bytes;
  };

  void Add(uint8_t db, int64_t bytes);

  bool follows_ = false;
  bool is_counted_ = false;
  std::string next_key_;
  std::map<std::string, Size, std::less<>> changed_;  // from `next_key_` on
  std::array<int64_t, kDatabases> by_db_{};
  std::atomic<int64_t> total_{0};
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_KEPT_BYTES_H_
