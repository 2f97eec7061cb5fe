#include "mirror/change_queue.h"

namespace kindred {

void ChangeQueue::Add(int64_t db, std::string_view name, uint64_t now_ms) {
  if (waiting_.contains(std::pair(db, name))) return;
  if (bytes_ + name.size() + kBytesPerName > bytes_max_) return AddGap(now_ms);
  bytes_ += name.size() + kBytesPerName;
  waiting_.emplace(db, queue_.emplace_back(DatabaseKey(db, name), now_ms).first.second);
}

std::vector<DatabaseKey> ChangeQueue::Take(size_t keys_max) {
  std::vector<DatabaseKey> keys;
  for (; keys.size() < keys_max && !queue_.empty(); queue_.pop_front()) {
    DatabaseKey& key = queue_.front().first;
    bytes_ -= key.second.size() + kBytesPerName;
    waiting_.erase(std::pair(key.first, std::string_view(key.second)));
    keys.push_back(std::move(key));
  }
  return keys;
}

std::optional<uint64_t> ChangeQueue::OldestMs() const {
  return queue_.empty() ? std::nullopt : std::optional(queue_.front().second);
}

}  // namespace kindred
