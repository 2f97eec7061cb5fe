#include "lua/sandbox.h"

#include <bit>
#include <cmath>
#include <utility>

#include "base/check.h"
#include "lua/msgpack_library.h"
#include "lua/protected_calls.h"
#include "lua/read_only.h"
#include "lua/string_library.h"
#include "lua/struct_library.h"
#include "lua/table_library.h"

extern "C" {
#include <lua5.1/lua-bitop.h>
}

namespace kindred {
namespace {

// Lua BitOp overflows when it negates a width of -2^31 (CVE-2024-31449). Like any width beyond
// eight digits, that one means eight.
int BitToHex(lua_State* lua) {
  constexpr double kShiftsToLowBits = 0x1.8p52;  // how the library converts its arguments
  const auto width =
      static_cast<int32_t>(std::bit_cast<uint64_t>(lua_tonumber(lua, 2) + kShiftsToLowBits));
  if (width == INT32_MIN) {
    lua_pushinteger(lua, -8);
    lua_replace(lua, 2);
  }
  return CallOriginal(lua);
}

int OsClock(lua_State* lua) {
  lua_pushnumber(lua, static_cast<double>(LuaMeter::Of(lua).NowUs()) / 1e6);
  return 1;
}

// Leaves the library on the stack.
void OpenStandardLibrary(lua_State* lua, lua_CFunction open) {
  lua_pushcfunction(lua, open);
  lua_call(lua, 0, 1);
}

}  // namespace

LuaSandbox::LuaSandbox() : lua_(meter_.NewState()) {
  CHECK(lua_ != nullptr);
  const auto error = Protected([&] {
    OpenLibraries();
    ProtectGlobals();
  });
  CHECK(!error.has_value());
}

std::optional<std::string> LuaSandbox::CallProtected(lua_CFunction call, void* body) {
  const bool has_failed = lua_cpcall(lua_, call, body) != 0;
  meter_.Finish();
  std::optional<std::string> error;
  if (has_failed) error = lua_type(lua_, -1) == LUA_TSTRING ? TextAt(lua_, -1) : "unknown error";
  lua_settop(lua_, 0);
  PushGlobals();
  lua_replace(lua_, LUA_GLOBALSINDEX);
  if (call_.stopped_collector) lua_gc(lua_, LUA_GCRESTART, 0);
  call_ = {};
  return error;
}

void LuaSandbox::OpenLibraries() {
  OpenStandardLibrary(lua_, luaopen_base);
  for (const char* name : {"dofile", "loadfile", "print", "newproxy"}) {
    lua_pushnil(lua_);
    lua_setglobal(lua_, name);
  }
  ReplaceRawFunctions(lua_);
  ReplaceProtectedCalls(lua_);
  SetFunctions(lua_, {{"unpack", UnpackTable}});
  SetOwnFunction("collectgarbage", CollectGarbage);
  OpenStandardLibrary(lua_, luaopen_table);
  ReplaceTableFunctions(lua_);
  OpenStandardLibrary(lua_, luaopen_string);
  ReplaceStringFunctions(lua_);
  OpenStandardLibrary(lua_, luaopen_math);
  SetOwnFunction("random", MathRandom);
  SetOwnFunction("randomseed", MathRandomSeed);
  OpenStandardLibrary(lua_, luaopen_bit);
  WrapFunctions(lua_, {{"tohex", BitToHex}});
  lua_newtable(lua_);
  SetFunctions(lua_, {{"clock", OsClock}});
  lua_setglobal(lua_, LUA_OSLIBNAME);
  PushJsonLibrary(lua_, &call_.json);
  lua_setglobal(lua_, "cjson");
  PushStructLibrary(lua_);
  lua_setglobal(lua_, "struct");
  PushMsgpackLibrary(lua_);
  lua_setglobal(lua_, "cmsgpack");
}

void LuaSandbox::ProtectGlobals() {
  for (const char* library : {LUA_TABLIBNAME, LUA_STRLIBNAME, LUA_MATHLIBNAME, LUA_COLIBNAME,
                              LUA_OSLIBNAME, "bit", "cjson", "struct", "cmsgpack"}) {
    lua_getglobal(lua_, library);
    MakeReadOnly(lua_);
    lua_setglobal(lua_, library);
  }
  // All strings share a metatable, of which scripts see a read-only copy (CVE-2025-46818).
  lua_pushliteral(lua_, "");
  lua_getmetatable(lua_, -1);
  lua_newtable(lua_);
  lua_getglobal(lua_, LUA_STRLIBNAME);
  lua_setfield(lua_, -2, "__index");
  MakeReadOnly(lua_);
  lua_setfield(lua_, -2, "__metatable");

  lua_pushvalue(lua_, LUA_GLOBALSINDEX);
  RefuseUnknownFields(lua_);
  lua_pushvalue(lua_, -1);
  writable_globals_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
  MakeReadOnly(lua_);
  lua_pushvalue(lua_, -1);
  lua_setglobal(lua_, "_G");
  globals_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
}

void LuaSandbox::SetOwnFunction(const char* name, lua_CFunction function) {
  lua_pushlightuserdata(lua_, this);
  lua_pushcclosure(lua_, function, 1);
  lua_setfield(lua_, -2, name);
}

LuaSandbox& LuaSandbox::Of(lua_State* lua) {
  return *static_cast<LuaSandbox*>(lua_touserdata(lua, lua_upvalueindex(1)));
}

// The generator is POSIX lrand48, so a seed gives the same numbers as on Redis.
int LuaSandbox::MathRandom(lua_State* lua) {
  uint64_t& state = Of(lua).call_.random;
  state = (state * 0x5deece66d + 0xb) & ((uint64_t{1} << 48) - 1);
  const double drawn = static_cast<double>((state >> 17) % INT32_MAX) / INT32_MAX;
  const int arguments = lua_gettop(lua);
  if (arguments > 2) return luaL_error(lua, "wrong number of arguments");
  if (arguments == 0) {
    lua_pushnumber(lua, drawn);
    return 1;
  }
  const auto low = static_cast<double>(arguments == 1 ? 1 : luaL_checkinteger(lua, 1));
  const auto high = static_cast<double>(luaL_checkinteger(lua, arguments));
  luaL_argcheck(lua, low <= high, arguments, "interval is empty");
  lua_pushnumber(lua, std::floor(drawn * (high - low + 1)) + low);
  return 1;
}

int LuaSandbox::MathRandomSeed(lua_State* lua) {
  const auto seed = static_cast<uint32_t>(luaL_checkinteger(lua, 1));
  Of(lua).call_.random = (uint64_t{seed} << 16) | 0x330e;
  return 0;
}

// The collector's pace is remembered but not applied: at its extremes every allocation would run a
// whole collection.
int LuaSandbox::CollectGarbage(lua_State* lua) {
  enum Option { kStop, kRestart, kCollect, kCount, kStep, kSetPause, kSetStepMultiplier };
  constexpr const char* kOptions[] = {"stop", "restart",  "collect",    "count",
                                      "step", "setpause", "setstepmul", nullptr};
  const int option = luaL_checkoption(lua, 1, "collect", kOptions);
  const int argument = luaL_optint(lua, 2, 0);
  LuaSandbox& self = Of(lua);
  double result = 0;
  if (option == kStop || option == kRestart) {
    self.call_.stopped_collector = option == kStop;
    lua_gc(lua, option == kStop ? LUA_GCSTOP : LUA_GCRESTART, 0);
  } else if (option == kCollect) {
    self.meter_.ChargeBytes(lua, self.meter_.bytes());
    lua_gc(lua, LUA_GCCOLLECT, 0);
  } else if (option == kCount) {
    result = static_cast<double>(self.meter_.bytes()) / 1024;
  } else if (option == kStep) {
    self.meter_.Check(lua);
    lua_pushboolean(lua, lua_gc(lua, LUA_GCSTEP, argument));
    return 1;
  } else if (option == kSetPause) {
    result = std::exchange(self.call_.collector_pause, argument);
  } else {
    result = std::exchange(self.call_.collector_step_multiplier, argument);
  }
  lua_pushnumber(lua, result);
  return 1;
}

}  // namespace kindred
