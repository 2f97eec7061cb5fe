#include "replica/stale_keys.h"

#include <algorithm>

#include "base/bytes.h"
#include "store/keys.h"

namespace kindred {

namespace {

// Rising numbers make cheaper inserts into a memtable than the keys themselves would.
std::string StoredKeyOfMark(uint64_t number) {
  std::string key = kStaleMarkPrefix;
  ByteWriter(&key).U64(number);
  return key;
}

}  // namespace

void IndexedPrefixes::Add(uint8_t db, std::string_view prefix) {
  const std::string added = static_cast<char>(db) + std::string(prefix);
  if (CoverName(added)) return;
  std::erase_if(sorted_, [&](const std::string& each) { return each.starts_with(added); });
  sorted_.insert(std::ranges::upper_bound(sorted_, added), added);
}

bool IndexedPrefixes::Cover(std::string_view record_key) const {
  return CoverName(record_key.substr(kRecordKeyPrefixBytes - 1));
}

bool IndexedPrefixes::CoverName(std::string_view db_and_key) const {
  const auto above = std::upper_bound(sorted_.begin(), sorted_.end(), db_and_key);
  return above != sorted_.begin() && db_and_key.starts_with(*std::prev(above));
}

void StaleKeys::Add(std::string_view key, Batch* batch) {
  const auto [mark, is_new] = marks_.try_emplace(std::string(key));
  if (is_new) {
    mark->second = {++backlog_->last_mark, backlog_->step};
    ++backlog_->marked;
    batch->PutEncoded(Column::kSearch, StoredKeyOfMark(mark->second.number), key.size(),
                      [key](std::string* value) { value->append(key); });
  }
  Enqueue(*mark);
}

// A second mark of a key stays in the store until the next start.
void StaleKeys::Restore(std::string_view stored_key, std::string_view key) {
  const uint64_t number = ByteReader(stored_key.substr(1)).U64();
  backlog_->last_mark = std::max(backlog_->last_mark.load(), number);
  const auto [mark, is_new] = marks_.try_emplace(std::string(key), Mark{number});
  if (is_new) ++backlog_->marked;
  Enqueue(*mark);
}

bool StaleKeys::Enqueue(Marks::value_type& mark) {
  if (std::exchange(mark.second.is_queued, true)) return false;
  queue_.push_back(&mark);
  ++backlog_->queued;
  return true;
}

void StaleKeys::ForEachUpTo(uint64_t step,
                            absl::FunctionRef<void(const std::string&)> visit) const {
  if (marks_.empty()) return;  // its table may still be large
  for (const auto& [key, mark] : marks_) {
    if (mark.since <= step) visit(key);
  }
}

void StaleKeys::Take(size_t count_max, std::vector<std::string>* keys) {
  const size_t count = std::min(count_max, queue_.size());
  for (size_t i = 0; i < count; ++i) {
    queue_.front()->second.is_queued = false;
    keys->push_back(queue_.front()->first);
    queue_.pop_front();
  }
  backlog_->queued -= count;
}

bool StaleKeys::Requeue(const std::string& key) {
  const auto mark = marks_.find(key);
  return mark != marks_.end() && Enqueue(*mark);
}

void StaleKeys::OnIndexed(const std::string& key, uint64_t step, Batch* batch) {
  const auto mark = marks_.find(key);
  if (mark == marks_.end()) return;
  mark->second.since = step;
  if (mark->second.is_queued) return;
  batch->Delete(Column::kSearch, StoredKeyOfMark(mark->second.number));
  marks_.erase(mark);
  --backlog_->marked;
}

}  // namespace kindred
