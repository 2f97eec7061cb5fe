// CLIENT PAUSE: until when which commands of this node's clients wait. What other nodes pass on to
// this one is not held up: a pause of the whole cluster is one of each of its nodes.
//
// Any thread reads it without a lock: one number holds both. Holds changes it under its own.
#ifndef KINDRED_REQUEST_PAUSE_H_
#define KINDRED_REQUEST_PAUSE_H_

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "command/row.h"
#include "script/eval_commands.h"
#include "script/scripts.h"

namespace kindred {

// Whether CLIENT PAUSE WRITE stops it. In Redis PFCOUNT may write its cached count.
inline bool IsPausedAsWrite(const CommandRow& row, Args args, Scripts& scripts) {
  if ((row.flags & (kFlagWrite | kFlagMayReplicate)) == 0) return row.name == "pfcount";
  if (!IsClientScript(row)) return true;
  const auto script = row.name.starts_with("fcall") ? scripts.libraries()->Find(args[1])
                      : row.name.starts_with("evalsha")
                          ? scripts.Find(args[1])
                          : scripts.Add(args[1], /*stays=*/false).value_or(nullptr);
  return script == nullptr || !script->no_writes;
}

class Pause {
 public:
  enum class What : uint8_t { kNothing = 0, kWrites = 1, kAll = 2 };

  // One that is still on is only made longer and stricter.
  void Begin(What what, uint64_t until_ms, uint64_t now_ms) {
    const uint64_t begun = (until_ms << 2) | static_cast<uint64_t>(what);
    state_ = IsOn(now_ms) ? Both(state_, begun) : begun;
  }
  void End() { state_ = 0; }

  What At(uint64_t now_ms) const {
    const uint64_t state = state_.load(std::memory_order_relaxed);
    return state >> 2 > now_ms ? static_cast<What>(state & 3) : What::kNothing;
  }
  bool IsOn(uint64_t now_ms) const { return At(now_ms) != What::kNothing; }

 private:
  static uint64_t Both(uint64_t a, uint64_t b) {
    return (std::max(a >> 2, b >> 2) << 2) | std::max(a & 3, b & 3);
  }

  std::atomic<uint64_t> state_{0};  // Milliseconds, and in the last two bits what.
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_PAUSE_H_
