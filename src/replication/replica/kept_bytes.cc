#include "replica/kept_bytes.h"

#include <algorithm>
#include <utility>

namespace kindred {

void KeptBytes::Begin() {
  Stop();
  follows_ = true;
}

void KeptBytes::Stop() {
  follows_ = is_counted_ = false;
  next_key_.clear();
  changed_.clear();
  by_db_ = {};
  total_.store(0, std::memory_order_relaxed);
}

void KeptBytes::OnChange(std::string_view record_key, uint8_t db, size_t before, size_t after,
                         Batch* batch) {
  if (before == after) return;
  if (!is_counted_ && record_key >= next_key_) {
    changed_.insert_or_assign(std::string(record_key), Size{db, after});
    return;
  }
  const int64_t bytes = static_cast<int64_t>(after) - static_cast<int64_t>(before);
  Add(db, bytes);
  if (!is_counted_) return;
  if (batch->kept.empty() || batch->kept.back().db != db) batch->kept.push_back({0, db});
  batch->kept.back().bytes += bytes;
}

void KeptBytes::Flush(uint8_t db) {
  Add(db, -by_db_[db]);
  std::erase_if(changed_, [db](const auto& each) { return each.second.db == db; });
}

void KeptBytes::Pass(std::string_view next_key) {
  for (const auto& [record_key, size] : std::exchange(changed_, {})) {
    if (next_key.empty() || record_key < next_key) Count(size.db, size.bytes);
  }
  next_key_ = next_key;
  is_counted_ = next_key.empty();
}

void KeptBytes::Add(uint8_t db, int64_t bytes) {
  by_db_[db] += bytes;
  // Only the lock's holder writes it.
  total_.store(total_.load(std::memory_order_relaxed) + bytes, std::memory_order_relaxed);
}

void KeptBytes::AddTotalsTo(Batch* batch) const {
  for (uint8_t db = 0; db < kDatabases; ++db) {
    if (by_db_[db] != 0) batch->kept.push_back({by_db_[db], db});
  }
}

}  // namespace kindred
