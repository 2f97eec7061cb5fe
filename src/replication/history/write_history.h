// The recent guarded writes that this node has made or been sent, with their completion records
// (Lee et al., "Implementing Linearizability at Large Scale and Low Latency", SOSP 2015). A request
// has taken effect on a key if one of the ancestors of the key's version completes it. See
// docs/internals/retries.md.
//
// An entry is true whether or not its write was committed, so it may be copied anywhere. Entries
// are only in memory, and the oldest go first. A search that meets a gap says so.
//
// Threads: any; it has its own lock.
#ifndef KINDRED_HISTORY_WRITE_HISTORY_H_
#define KINDRED_HISTORY_WRITE_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "history/history_entry.h"
#include "message/retry_messages.h"

namespace kindred {

class WriteHistory {
 public:
  static constexpr uint64_t kKeptMs = 60'000;

  explicit WriteHistory(size_t bytes_max);

  // Ignores what is no HistoryEntry.
  void Add(std::string_view entry, uint64_t now_ms);
  // Those of a frame, whose versions have times in [first, last]. They are not decoded until a
  // retry looks for one. REQUIRES: `entries` are whole, each with its length (base/bytes.h)
  void AddAll(std::string_view entries, uint64_t first, uint64_t last, uint64_t now_ms);
  void ForgetOld(uint64_t now_ms);

  // Visits the entries of `head` and of its ancestors that are later than `since`. Returns where
  // that has stopped: a dot later than `since` is a gap.
  using Visit = absl::FunctionRef<void(const HistoryEntry& entry, std::string_view bytes)>;
  Dot Walk(Dot head, uint64_t since, Visit visit) const;

  HistoryTell OnAsk(const HistoryAsk& ask) const;
  void OnTell(const HistoryTell& tell, uint64_t now_ms);

 private:
  // Nearly all entries are never looked at, so there is no index but the times of these chunks.
  struct Chunk {
    std::string bytes;  // as AddAll takes them
    uint64_t first_time = UINT64_MAX, last_time = 0;
    uint64_t added_ms = 0;  // the last entry
  };

  // Returns the bytes of `*entry`; none if it is not there.
  std::string_view FindLocked(const Dot& version, HistoryEntry* entry) const REQUIRES(mutex_);
  void DropOldestLocked() REQUIRES(mutex_);

  const size_t bytes_max_;
  mutable Mutex mutex_;
  std::deque<Chunk> chunks_ GUARDED_BY(mutex_);  // oldest first
  size_t bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_HISTORY_WRITE_HISTORY_H_
