#include "replica/kept_bytes.h"

#include <algorithm>

namespace kindred {

void KeptBytes::Begin() {
  Stop();
  follows_ = true;
}

void KeptBytes::Stop() {
  follows_ = is_counted_ = false;
  next_key_.clear();
  by_db_ = {};
  total_.store(0, std::memory_order_relaxed);
}

void KeptBytes::OnChange(std::string_view record_key, uint8_t db, size_t before, size_t after) {
  if (before == after || (!is_counted_ && record_key >= next_key_)) return;
  Add(db, static_cast<int64_t>(after) - static_cast<int64_t>(before));
}

void KeptBytes::Flush(uint8_t db) { Add(db, -by_db_[db]); }

void KeptBytes::Pass(std::string_view next_key) {
  next_key_ = next_key;
  is_counted_ = next_key.empty();
}

void KeptBytes::Add(uint8_t db, int64_t bytes) {
  by_db_[db] += bytes;
  // Only the lock's holder writes it.
  total_.store(total_.load(std::memory_order_relaxed) + bytes, std::memory_order_relaxed);
}

uint64_t KeptBytes::total() const {
  return static_cast<uint64_t>(std::max<int64_t>(total_.load(std::memory_order_relaxed), 0));
}

}  // namespace kindred
