#include "script/lua_functions.h"

#include <algorithm>
#include <string>

#include "fmt/format.h"
#include "lua/api.h"
#include "script/lua_redis.h"
#include "script/lua_values.h"
#include "script/script_host.h"

namespace kindred {
namespace {

int RaiseLibraryError(lua_State* lua, std::string_view error) {
  PushError(lua, "ERR " + std::string(error));
  return lua_error(lua);
}

// A copy of the string that outlives the call, and so counts towards its memory.
std::string KeptText(lua_State* lua, int index) {
  constexpr size_t kOverheadBytes = 256;
  const std::string_view text = TextAt(lua, index);
  LuaMeter::Of(lua).Hold(lua, text.size() + kOverheadBytes);
  LuaMeter::Of(lua).Charge(lua, text.size() + kOverheadBytes);
  return std::string(text);
}

constexpr std::string_view kFunctionFlags[] = {"no-writes", "allow-oom", "allow-stale",
                                               "no-cluster", "allow-cross-slot-keys"};

// Those of the table on the top, which it takes off.
void ReadFlags(lua_State* lua, LibraryFunction* function) {
  for (int i = 1;; ++i) {
    lua_rawgeti(lua, -1, i);
    if (lua_isnil(lua, -1)) break;
    const std::string flag = lua_type(lua, -1) == LUA_TSTRING ? KeptText(lua, -1) : "";
    if (std::ranges::find(kFunctionFlags, flag) == std::end(kFunctionFlags))
      RaiseLibraryError(lua, "unknown flag given");
    function->flags.push_back(flag);
    lua_pop(lua, 1);
  }
  lua_pop(lua, 2);
}

// register_function{function_name = ..., callback = ...}: leaves the callback on the top.
void ReadNamed(lua_State* lua, LibraryFunction* function) {
  bool has_name = false, has_callback = false;
  lua_settop(lua, 1);
  lua_pushnil(lua);  // the callback's place
  for (lua_pushnil(lua); lua_next(lua, 1) != 0; lua_pop(lua, 1)) {
    const std::string_view field = lua_type(lua, -2) == LUA_TSTRING ? TextAt(lua, -2) : "";
    const int type = lua_type(lua, -1);
    const auto expect = [&](int expected, std::string_view what) {
      if (type == expected) return;
      RaiseLibraryError(lua, fmt::format("{} argument {}to redis.register_function must be a {}",
                                         field, expected == LUA_TTABLE ? "" : "given ", what));
    };
    if (field == "function_name") {
      expect(LUA_TSTRING, "string");
      function->name = KeptText(lua, -1);
      has_name = true;
    } else if (field == "description") {
      expect(LUA_TSTRING, "string");
      function->description = KeptText(lua, -1);
    } else if (field == "callback") {
      expect(LUA_TFUNCTION, "function");
      lua_pushvalue(lua, -1);
      lua_replace(lua, 2);
      has_callback = true;
    } else if (field == "flags") {
      expect(LUA_TTABLE, "table representing function flags");
      lua_pushvalue(lua, -1);
      ReadFlags(lua, function);
    } else {
      RaiseLibraryError(lua, "unknown argument given to redis.register_function");
    }
  }
  if (!has_name)
    RaiseLibraryError(lua, "redis.register_function must get a function name argument");
  if (!has_callback) RaiseLibraryError(lua, "redis.register_function must get a callback argument");
}

int RegisterFunction(lua_State* lua) {
  ScriptHost& interpreter = ScriptHost::Current();
  if (!interpreter.is_loading()) {
    return RaiseLibraryError(lua,
                             "redis.register_function can only be called on FUNCTION LOAD command");
  }
  const int count = lua_gettop(lua);
  if (count < 1 || count > 2) {
    return RaiseLibraryError(lua, "wrong number of arguments to redis.register_function");
  }
  LibraryFunction function;
  if (count == 1) {
    if (!lua_istable(lua, 1)) {
      return RaiseLibraryError(
          lua,
          "calling redis.register_function with a single argument is only applicable to "
          "Lua table (representing named arguments).");
    }
    ReadNamed(lua, &function);
  } else {
    if (lua_type(lua, 1) != LUA_TSTRING) {
      return RaiseLibraryError(lua, "first argument to redis.register_function must be a string");
    }
    if (!lua_isfunction(lua, 2)) {
      return RaiseLibraryError(lua,
                               "second argument to redis.register_function must be a function");
    }
    function.name = KeptText(lua, 1);
  }
  if (!IsFunctionName(function.name)) return RaiseLibraryError(lua, kBadFunctionName);
  lua_settop(lua, 2);
  if (!interpreter.Register(lua, std::move(function))) {
    return RaiseLibraryError(lua, "Function already exists in the library");
  }
  return 0;
}

}  // namespace

bool IsFunctionName(std::string_view name) {
  const auto is_known = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  };
  return !name.empty() && std::ranges::all_of(name, is_known);
}

void PushLoadingLibrary(lua_State* lua) {
  lua_newtable(lua);
  lua_pushcfunction(lua, RegisterFunction);
  lua_setfield(lua, -2, "register_function");
  SetRedisLog(lua);
}

}  // namespace kindred
