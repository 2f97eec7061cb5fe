// The keys that have changed and are not copied yet, oldest first. A key waits only
// once, so a busy key takes no more turns than any other. A gap means that unknown keys may have
// changed. A plain value.
#ifndef KINDRED_MIRROR_CHANGE_QUEUE_H_
#define KINDRED_MIRROR_CHANGE_QUEUE_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"

namespace kindred {

using DatabaseKey = std::pair<int64_t, std::string>;  // its database and name

class ChangeQueue {
 public:
  static constexpr size_t kBytesPerName = 100;  // beside the name itself

  // A name beyond `bytes_max` is dropped, and counts as a gap.
  explicit ChangeQueue(size_t bytes_max) : bytes_max_(bytes_max) {}

  void Add(int64_t db, std::string_view name, uint64_t now_ms);
  void AddGap(uint64_t now_ms) { gap_ms_ = gap_ms_.value_or(now_ms); }

  std::vector<DatabaseKey> Take(size_t keys_max);
  // The time of the first gap since the last call.
  std::optional<uint64_t> TakeGap() { return std::exchange(gap_ms_, std::nullopt); }
  std::optional<uint64_t> OldestMs() const;

 private:
  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::deque<std::pair<DatabaseKey, uint64_t>> queue_;
  absl::flat_hash_set<std::pair<int64_t, std::string_view>> waiting_;  // views of queue_
  std::optional<uint64_t> gap_ms_;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_CHANGE_QUEUE_H_
