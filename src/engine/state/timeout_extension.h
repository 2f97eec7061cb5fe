// Extends timeouts while values of many megabytes are in transit. Such a value delays everything
// behind it on links, in memory and on disks. During the transfer and for a while after it,
// deadlines and failure detection are postponed by the time that its bytes may take. A broken link
// still counts at once.
//
// Timeouts are also extended for a moment after this process was paused, by the length of the
// pause, as in Cassandra's pause detection. Leases and grants are never extended.
//
// The network layer reports the transfers. Threads: any.
#ifndef KINDRED_STATE_TIMEOUT_EXTENSION_H_
#define KINDRED_STATE_TIMEOUT_EXTENSION_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace kindred {

class TimeoutExtension {
 public:
  // What is smaller makes no difference.
  static constexpr size_t kLargeBytes = size_t{4} << 20;

  // Some of so many bytes, which are one message, or wait for one link, have just moved.
  void OnLargeMoved(size_t bytes, uint64_t now_ms);

  // A thread looks at what is due, as it does all the time, and did the last time at `before_ms`.
  // Where it has stood still, busy with what is large, it has not yet seen what others have said
  // meanwhile.
  void OnLook(uint64_t before_ms, uint64_t now_ms);

  // A loop begins a turn, and began its last one at `before_ms`.
  void OnTurn(uint64_t before_ms, uint64_t now_ms);

  // What is due by now may wait for so much longer.
  uint64_t MoreMs(uint64_t now_ms) const;

 private:
  std::atomic<uint64_t> more_ms_{0};
  std::atomic<uint64_t> until_ms_{0};  // that holds
  std::atomic<uint64_t> paused_ms_{0};
  std::atomic<uint64_t> resumed_ms_{0};
  std::atomic<uint64_t> paused_until_ms_{0};  // that holds
};

}  // namespace kindred

#endif  // KINDRED_STATE_TIMEOUT_EXTENSION_H_
