#include "lua/meter.h"

#include <cstdlib>
#include <lua5.1/lua.hpp>
#include <utility>

#include "base/check.h"

namespace kindred {
namespace {

constexpr size_t kFuelPerCheck = 1000;
constexpr uint64_t kFuelPerUs = 300;
// Between two checks, instructions may pass over about so many bytes of their operands.
constexpr size_t kBytesPerTimedCheck = size_t{4} << 20;
constexpr size_t kBytesPerCheck = size_t{64} << 20;
// Allocating a block of this size brings the next check forward.
constexpr size_t kLargeBlockBytes = size_t{64} << 10;
constexpr size_t kCollectionGapBytesMin = size_t{4} << 20;

std::atomic<uint64_t (*)()> clock_of_meters = nullptr;

}  // namespace

void LuaMeter::SetClock(uint64_t (*now_us)()) { clock_of_meters.store(now_us); }

uint64_t LuaMeter::NowUs() const {
  const auto now_us = clock_of_meters.load(std::memory_order_relaxed);
  return now_us != nullptr ? now_us() : fuel_ / kFuelPerUs;
}

lua_State* LuaMeter::NewState() {
  lua_State* lua = lua_newstate(Allocate, this);
  if (lua != nullptr) lua_atpanic(lua, OnUnprotectedError);
  return lua;
}

LuaMeter& LuaMeter::Of(lua_State* lua) {
  void* self = nullptr;
  lua_getallocf(lua, &self);
  return *static_cast<LuaMeter*>(self);
}

void LuaMeter::Start(lua_State* lua, const Limits& limits) {
  limits_ = limits;
  if (clock_of_meters.load(std::memory_order_relaxed) == nullptr) limits_.us_max = kNoLimit;
  running_ = lua;
  bytes_max_ = bytes_ + limits.bytes_max;
  largest_block_ = 0;
  fuel_ = 0;
  check_at_fuel_ = kFuelPerCheck;
  began_us_ = limits_.us_max == kNoLimit ? 0 : NowUs();
  stop_ = Stop::kNone;
  was_full_ = false;
  PlanCollection();
  SetHook();
}

void LuaMeter::Finish() {
  if (running_ != nullptr) lua_sethook(running_, nullptr, 0, 0);
  running_ = nullptr;
  held_bytes_ = 0;
  bytes_max_ = SIZE_MAX;
  check_at_fuel_ = kNoLimit;
}

bool LuaMeter::Poll(uint64_t fuel) {
  fuel_ += fuel;
  if (stop_ != Stop::kNone) return true;
  if (limits_.kill != nullptr && limits_.kill->load(std::memory_order_relaxed)) {
    stop_ = Stop::kKilled;
  } else if (fuel_ > limits_.fuel_max) {
    stop_ = Stop::kFuel;
  } else if (limits_.us_max != kNoLimit && NowUs() - began_us_ > limits_.us_max) {
    stop_ = Stop::kClock;
  }
  return stop_ != Stop::kNone;
}

void LuaMeter::Check(lua_State* lua) {
  if (running_ == nullptr) return;
  if (Poll(0)) {
    lua_pushliteral(lua, "the script was stopped");
    lua_error(lua);
  }
  check_at_fuel_ = fuel_ + kFuelPerCheck;
  if (bytes_ > collect_above_) Collect(lua);
  SetHook();
}

void LuaMeter::SetHook() {
  const size_t bytes = limits_.us_max == kNoLimit ? kBytesPerCheck : kBytesPerTimedCheck;
  const auto count =
      static_cast<int>(std::clamp<size_t>(bytes / (largest_block_ + 1), 1, kFuelPerCheck));
  // Setting a hook restarts its count, so an unchanged one is left alone.
  if (lua_gethookcount(running_) != count) {
    lua_sethook(running_, OnInstructions, LUA_MASKCOUNT, count);
  }
}

void LuaMeter::OnInstructions(lua_State* lua, lua_Debug*) {
  LuaMeter& meter = Of(lua);
  meter.fuel_ += static_cast<uint64_t>(lua_gethookcount(lua));
  meter.Check(lua);
}

// Lua 5.1 does not collect when an allocation fails, and lets garbage grow as large as the live
// data. So a collection is forced whenever half of the remaining room is used up.
void LuaMeter::PlanCollection() {
  const size_t room = bytes_max_ - std::min(bytes_, bytes_max_);
  collect_above_ = bytes_ + std::max(room / 2, kCollectionGapBytesMin);
}

void LuaMeter::Collect(lua_State* lua) {
  lua_gc(lua, LUA_GCCOLLECT, 0);
  PlanCollection();
}

void LuaMeter::MakeRoom(lua_State* lua, size_t bytes) {
  if (Fits(bytes)) return;
  if (bytes <= limits_.bytes_max) Collect(lua);
  if (!Fits(bytes)) luaL_error(lua, "not enough memory");
}

void LuaMeter::Hold(lua_State* lua, size_t bytes) {
  MakeRoom(lua, bytes);
  held_bytes_ += bytes;
}

void* LuaMeter::Allocate(void* self, void* block, size_t old_bytes, size_t bytes) {
  LuaMeter& meter = *static_cast<LuaMeter*>(self);
  if (bytes == 0) {
    std::free(block);
    meter.bytes_ -= old_bytes;
    return nullptr;
  }
  if (bytes > old_bytes && !meter.MayGrow(bytes - old_bytes, bytes)) return nullptr;
  void* moved = std::realloc(block, bytes);
  if (moved != nullptr) meter.bytes_ += bytes - old_bytes;
  return moved;
}

// Refusing a large block also interrupts Lua's own code, such as `..` and string.format.
bool LuaMeter::MayGrow(size_t growth, size_t block_bytes) {
  if (running_ == nullptr) return true;
  if (!Fits(growth)) {
    was_full_ = true;
    return false;
  }
  fuel_ += growth / kBytesPerFuel;
  NoteBlock(block_bytes);
  if (block_bytes < kLargeBlockBytes) return true;
  lua_sethook(running_, OnInstructions, LUA_MASKCOUNT, 1);
  return !Poll(0);
}

// Lua grows the stack of a coroutine before it resumes it, outside any protected call of that
// coroutine, and would end the process if that fails. The error goes to the resumer instead.
int LuaMeter::OnUnprotectedError(lua_State* lua) {
  lua_State* resumer = Of(lua).resumer_;
  CHECK(resumer != nullptr);
  return luaL_error(resumer, "not enough memory");
}

LuaMeter::Resuming::Resuming(lua_State* lua, lua_State* coroutine)
    : meter_(Of(lua)), outer_resumer_(std::exchange(meter_.resumer_, lua)) {
  meter_.running_ = coroutine;
  meter_.SetHook();
}

LuaMeter::Resuming::~Resuming() {
  meter_.running_ = std::exchange(meter_.resumer_, outer_resumer_);
}

}  // namespace kindred
