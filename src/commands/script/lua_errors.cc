#include "script/lua_errors.h"

#include "fmt/format.h"
#include "lua/api.h"
#include "script/script_context.h"

namespace kindred {
namespace {

// Pushes the field of the table at the top of the stack.
void PushRawField(lua_State* lua, const char* name) {
  lua_pushstring(lua, name);
  lua_rawget(lua, -2);
}

// Replaces the raised value at the top of the stack by its message, with a code word.
void MakeMessage(lua_State* lua) {
  if (lua_istable(lua, -1)) {
    PushRawField(lua, "err");
    if (lua_isstring(lua, -1) == 0) {
      lua_pop(lua, 1);
      lua_pushliteral(lua, "ERR unknown error");
    }
  } else {
    lua_pushliteral(lua, "ERR ");
    if (lua_isstring(lua, -2) != 0) {
      lua_pushvalue(lua, -2);
    } else if (lua_isboolean(lua, -2)) {
      lua_pushstring(lua, lua_toboolean(lua, -2) != 0 ? "true" : "false");
    } else {
      lua_pushstring(lua, luaL_typename(lua, -2));
    }
    lua_concat(lua, 2);
  }
  lua_remove(lua, -2);
}

std::string RawTextField(lua_State* lua, const char* name) {
  PushRawField(lua, name);
  std::string text(TextAt(lua, -1));
  lua_pop(lua, 1);
  return text;
}

}  // namespace

int LocateError(lua_State* lua) {
  constexpr int kLevelsMax = 4;  // of C functions between the script and the error
  lua_settop(lua, 1);
  MakeMessage(lua);
  lua_createtable(lua, 0, 3);
  lua_insert(lua, 1);
  lua_setfield(lua, 1, "err");
  lua_Debug place{};
  for (int level = 1; level <= kLevelsMax && lua_getstack(lua, level, &place) != 0; ++level) {
    lua_getinfo(lua, "Sl", &place);
    if (std::string_view(place.what) == "C") continue;
    lua_pushstring(lua, place.source);
    lua_setfield(lua, 1, "source");
    lua_pushinteger(lua, place.currentline);
    lua_setfield(lua, 1, "line");
    break;
  }
  return 1;
}

std::string ScriptErrorText(lua_State* lua, std::string_view script_name) {
  const bool is_stopped = LuaMeter::Of(lua).stop() != LuaMeter::Stop::kNone;
  if (!lua_istable(lua, -1)) {  // Lua calls no handler when it is out of memory
    if (is_stopped) return std::string(kScriptKilled);
    return fmt::format("ERR Error running script {}, {}", script_name, TextAt(lua, -1));
  }
  std::string text = is_stopped ? std::string(kScriptKilled) : RawTextField(lua, "err");
  const std::string source = RawTextField(lua, "source"), line = RawTextField(lua, "line");
  if (!source.empty()) text += fmt::format(" script: {}, on {}:{}.", script_name, source, line);
  return text;
}

void RaiseAsText(lua_State* lua) {
  MakeMessage(lua);
  const std::string_view message = TextAt(lua, -1);
  PushText(lua, message.substr(message.starts_with("ERR ") ? 4 : 0));
  lua_error(lua);
}

}  // namespace kindred
