// A Lua 5.1 state with the libraries that Redis gives to scripts, and nothing that reaches outside:
// no files, modules, bytecode, debug library or finalizers. Globals and libraries are read-only,
// and what a call can still change (settings of cjson and of the collector, the random seed, the
// thread's environment) is reset for the next call.
//
// Debian's Lua lacks the fixes that Redis has made to its own copy. This folder replaces every
// library function that can overflow, recurse or loop without a bound, or allocate outside Lua.
//
// Used by one thread at a time.
#ifndef KINDRED_LUA_SANDBOX_H_
#define KINDRED_LUA_SANDBOX_H_

#include <cstdint>
#include <optional>
#include <string>

#include "lua/api.h"
#include "lua/json_library.h"
#include "lua/meter.h"

namespace kindred {

class LuaSandbox {
 public:
  LuaSandbox();
  ~LuaSandbox() { lua_close(lua_); }
  LuaSandbox(const LuaSandbox&) = delete;

  lua_State* lua() const { return lua_; }
  LuaMeter& meter() { return meter_; }

  // Runs `body` in a protected call, with the state as every call finds it. Returns the error that
  // it has raised, if any. `body` may start the meter, which is finished afterwards.
  template <typename Body>
  std::optional<std::string> Protected(Body body) {
    const auto call = [](lua_State* lua) {
      (*static_cast<Body*>(lua_touserdata(lua, 1)))();
      return 0;
    };
    return CallProtected(call, &body);
  }

  // Pushes the globals as scripts see them, or the writable table behind those.
  void PushGlobals() const { lua_rawgeti(lua_, LUA_REGISTRYINDEX, globals_); }
  void PushWritableGlobals() const { lua_rawgeti(lua_, LUA_REGISTRYINDEX, writable_globals_); }

  // Of math.random, until the script sets its own.
  void SeedRandom(uint64_t seed) { call_.random = seed; }

 private:
  // What a script can change.
  struct CallState {
    JsonSettings json;
    uint64_t random = 0;
    bool stopped_collector = false;
    int collector_pause = LUAI_GCPAUSE;
    int collector_step_multiplier = LUAI_GCMUL;
  };

  static LuaSandbox& Of(lua_State* lua);
  static int MathRandom(lua_State* lua);
  static int MathRandomSeed(lua_State* lua);
  static int CollectGarbage(lua_State* lua);
  void SetOwnFunction(const char* name, lua_CFunction function);
  void OpenLibraries();
  void ProtectGlobals();
  std::optional<std::string> CallProtected(lua_CFunction call, void* body);

  LuaMeter meter_;
  lua_State* const lua_;
  int globals_ = LUA_NOREF;
  int writable_globals_ = LUA_NOREF;
  CallState call_;
};

}  // namespace kindred

#endif  // KINDRED_LUA_SANDBOX_H_
