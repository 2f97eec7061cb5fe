// Counts the memory and the CPU use of one Lua state, and stops a call that passes its limits.
//
// CPU use is counted in *fuel*: one unit for each instruction of the VM, one for every 64 bytes
// allocated, and what library functions charge in their loops. Some instructions take time in
// proportion to the size of their operands, so the clock is read as well, more often when there are
// large strings.
//
// A stop is final: it is raised as a Lua error, and everything that catches errors raises it again
// (protected_calls.h). Owned by the thread that uses the state.
#ifndef KINDRED_LUA_METER_H_
#define KINDRED_LUA_METER_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

struct lua_State;
struct lua_Debug;

namespace kindred {

class LuaMeter {
 public:
  static constexpr uint64_t kNoLimit = UINT64_MAX;
  static constexpr size_t kBytesPerFuel = 64;

  struct Limits {
    size_t bytes_max = 0;  // in addition to what the state holds when the call starts
    uint64_t fuel_max = kNoLimit;
    uint64_t us_max = kNoLimit;               // ignored without a clock
    const std::atomic<bool>* kill = nullptr;  // the call stops when this becomes true
  };
  enum class Stop : uint8_t { kNone, kFuel, kClock, kKilled };

  // The clock of all meters. The simulator sets none, so that its runs depend on fuel alone.
  static void SetClock(uint64_t (*now_us)());
  // By the clock; without one, estimated from the fuel spent.
  uint64_t NowUs() const;

  // The meter outlives the state. Null: there is no memory.
  lua_State* NewState();
  // REQUIRES: `lua` came from NewState, or is a coroutine of such a state.
  static LuaMeter& Of(lua_State* lua);

  // Limits hold only between these two, so that the owner's own bookkeeping cannot fail.
  void Start(lua_State* lua, const Limits& limits);
  void Finish();
  void set_fuel_max(uint64_t fuel) { limits_.fuel_max = fuel; }

  // --- for library functions. Those that take `lua` may collect garbage and raise errors.

  void Charge(lua_State* lua, uint64_t fuel) {
    fuel_ += fuel;
    if (fuel_ >= check_at_fuel_) Check(lua);
  }
  void ChargeBytes(lua_State* lua, size_t bytes) { Charge(lua, 1 + bytes / kBytesPerFuel); }
  // Raises an error if the call has to stop.
  void Check(lua_State* lua);
  // The same, for code that must not raise: true if the call has to stop.
  bool Poll(uint64_t fuel);

  // The call has got hold of a string or a table of this size.
  void NoteBlock(size_t bytes) { largest_block_ = std::max(largest_block_, bytes); }
  // Raises "not enough memory" unless so many more bytes fit, after a collection if need be.
  void MakeRoom(lua_State* lua, size_t bytes);
  // Memory outside Lua that counts towards the limit, until it is released or the call finishes.
  void Hold(lua_State* lua, size_t bytes);
  void Release(size_t bytes) { held_bytes_ -= bytes; }

  // While it exists, `coroutine` is the thread that runs.
  class Resuming {
   public:
    Resuming(lua_State* lua, lua_State* coroutine);
    ~Resuming();
    Resuming(const Resuming&) = delete;

   private:
    LuaMeter& meter_;
    lua_State* const outer_resumer_;
  };

  size_t bytes() const { return bytes_; }  // of the Lua state
  // Of the current or the last call.
  uint64_t fuel() const { return fuel_; }
  size_t largest_block() const { return largest_block_; }
  Stop stop() const { return stop_; }
  // Lua was refused memory at the limit. It may have lost entries of a table that it was resizing.
  bool was_full() const { return was_full_; }

 private:
  static void* Allocate(void* self, void* block, size_t old_bytes, size_t bytes);
  static void OnInstructions(lua_State* lua, lua_Debug* debug);
  static int OnUnprotectedError(lua_State* lua);
  bool MayGrow(size_t growth, size_t block_bytes);
  bool Fits(size_t more) const { return bytes_ + held_bytes_ + more <= bytes_max_; }
  void Collect(lua_State* lua);
  void PlanCollection();
  void SetHook();

  Limits limits_;
  lua_State* running_ = nullptr;  // null outside a call
  lua_State* resumer_ = nullptr;  // the thread that has resumed running_, if it is a coroutine
  size_t bytes_ = 0;
  size_t held_bytes_ = 0;
  size_t bytes_max_ = SIZE_MAX;
  size_t collect_above_ = SIZE_MAX;
  size_t largest_block_ = 0;
  uint64_t fuel_ = 0;
  uint64_t check_at_fuel_ = kNoLimit;
  uint64_t began_us_ = 0;
  Stop stop_ = Stop::kNone;
  bool was_full_ = false;
};

}  // namespace kindred

#endif  // KINDRED_LUA_METER_H_
