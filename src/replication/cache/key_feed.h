// A numbered log of the keys whose records have changed at this node, for whoever keeps a copy of
// the data (node/feed_reading.h). It begins with the first read, and costs nothing before that. It
// forgets its oldest entries beyond kBytesMax, which a reader that still needed them is told.
//
// Any thread; one lock, which is taken under those of the stripes.
#ifndef KINDRED_CACHE_KEY_FEED_H_
#define KINDRED_CACHE_KEY_FEED_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "causal/record.h"

namespace kindred {

class KeyFeed {
 public:
  static constexpr size_t kBytesMax = size_t{32} << 20;
  static constexpr size_t kPageEntriesMax = 5000;
  static constexpr uint64_t kUnreadMsMax = 60'000;  // after which it ends

  struct Position {
    uint64_t feed = 0;  // 0: none
    uint64_t number = 0;
  };
  struct Page {
    std::vector<std::string> record_keys;
    Position next;
    bool has_gap = false;  // it does not continue at the position that was asked for
    bool has_more = false;
  };
  // Whether a quorum read is sure to find the write, or will never have to.
  using IsSettled = absl::FunctionRef<bool(const Dot&)>;

  void OnRecord(std::string_view record_key, const Record& before, const Record& after) {
    if (is_on_.load(std::memory_order_relaxed)) Add(record_key, before, after);
  }

  // A key whose write is not settled is told again when it is, and to each read that `tells_all`.
  // `new_feed` names the feed if this read begins one, and has never named another.
  Page Read(Position from, bool tells_all, IsSettled is_settled, uint64_t new_feed,
            uint64_t now_ms);
  void EndIfUnread(uint64_t now_ms);

 private:
  struct Entry {
    std::string record_key;
    Dot dot;  // of a guarded write; else its time is 0
    bool is_repeat = false;
    bool has_repeat = false;  // further on
  };

  void Add(std::string_view record_key, const Record& before, const Record& after);
  void Append(Entry entry) REQUIRES(mutex_);

  std::atomic<bool> is_on_{false};  // Written under the lock.
  Mutex mutex_;
  Position first_ GUARDED_BY(mutex_);
  std::deque<Entry> entries_ GUARDED_BY(mutex_);
  size_t bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t read_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_CACHE_KEY_FEED_H_
