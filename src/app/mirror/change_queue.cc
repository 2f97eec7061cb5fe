#include "mirror/change_queue.h"

namespace kindred {

void ChangeQueue::Add(std::string_view name, uint64_t now_ms) {
  if (waiting_.contains(name)) return;
  if (bytes_ + name.size() + kBytesPerName > bytes_max_) return AddGap(now_ms);
  bytes_ += name.size() + kBytesPerName;
  waiting_.insert(queue_.emplace_back(name, now_ms).first);
}

std::vector<std::string> ChangeQueue::Take(size_t names_max) {
  std::vector<std::string> names;
  for (; names.size() < names_max && !queue_.empty(); queue_.pop_front()) {
    std::string& name = queue_.front().first;
    bytes_ -= name.size() + kBytesPerName;
    waiting_.erase(name);
    names.push_back(std::move(name));
  }
  return names;
}

std::optional<uint64_t> ChangeQueue::OldestMs() const {
  return queue_.empty() ? std::nullopt : std::optional(queue_.front().second);
}

}  // namespace kindred
