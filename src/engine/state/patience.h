// How much longer than usual this node waits, because values of many megabytes are on their way.
// They take their time on links, in memory and on disks, and whatever comes behind them has to
// wait. So while such a message moves, and for a while after it, deadlines are put off, and who is
// silent is taken to be busy: for so long as its bytes may take. A link that breaks counts at once,
// as ever.
//
// Nor does time count in which this process has not run, as in Cassandra's pause detection: for a
// moment after it, all that is due is put off by as long. Leases and grants are not.
//
// The edge tells what moves. Threads: any.
#ifndef KINDRED_STATE_PATIENCE_H_
#define KINDRED_STATE_PATIENCE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace kindred {

class Patience {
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

#endif  // KINDRED_STATE_PATIENCE_H_
