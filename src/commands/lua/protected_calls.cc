#include "lua/protected_calls.h"

#include "lua/api.h"

namespace kindred {
namespace {

// pcall as Redis's scripts know it: an error of redis.call comes as its text.
int Pcall(lua_State* lua) {
  luaL_checkany(lua, 1);
  lua_pushboolean(lua, 1);
  lua_insert(lua, 1);
  if (lua_pcall(lua, lua_gettop(lua) - 2, LUA_MULTRET, 0) == 0) return lua_gettop(lua);
  LuaMeter::Of(lua).Check(lua);
  lua_pushboolean(lua, 0);
  lua_replace(lua, 1);
  if (lua_istable(lua, 2)) {
    lua_pushliteral(lua, "err");
    lua_rawget(lua, 2);
    if (lua_isstring(lua, 3) != 0) lua_replace(lua, 2);
    lua_settop(lua, 2);
  }
  return 2;
}

// Calls the script's error handler, its upvalue, unless the script is stopped. Lua runs the handler
// of an error from a hook with hooks switched off, so nothing could stop that handler.
int GuardedHandler(lua_State* lua) {
  lua_settop(lua, 1);
  if (LuaMeter::Of(lua).Poll(1)) return 1;
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_call(lua, 1, 1);
  return 1;
}

int Xpcall(lua_State* lua) {
  if (lua_isfunction(lua, 2)) {
    lua_settop(lua, 2);
    lua_pushcclosure(lua, GuardedHandler, 1);
  }
  const int results = CallOriginal(lua);
  if (lua_toboolean(lua, 1) == 0) LuaMeter::Of(lua).Check(lua);
  return results;
}

// Runs Lua's own `resume`. The arguments after `own_arguments` are for the coroutine.
int RunCoroutine(lua_State* lua, lua_State* coroutine, lua_CFunction resume, int own_arguments) {
  // Lua makes room for the arguments before it finds that a coroutine is active already. If that
  // failed, the error would be thrown at the wrong thread's protected call.
  lua_Debug frame;
  if (lua_status(coroutine) == 0 && lua_getstack(coroutine, 0, &frame) != 0) {
    lua_settop(lua, own_arguments);
  }
  int results = 0;
  {
    const LuaMeter::Resuming resuming(lua, coroutine);
    results = resume(lua);
  }
  LuaMeter::Of(lua).Check(lua);
  return results;
}

int CoroutineResume(lua_State* lua) {
  lua_State* coroutine = lua_tothread(lua, 1);
  luaL_argcheck(lua, coroutine != nullptr, 1, "coroutine expected");
  return RunCoroutine(lua, coroutine, lua_tocfunction(lua, lua_upvalueindex(1)), 1);
}

// Upvalues: the coroutine, and the function from Lua's own coroutine.wrap. That one runs on this
// frame, and also expects the coroutine as the first upvalue.
int ResumeWrapped(lua_State* lua) {
  return RunCoroutine(lua, lua_tothread(lua, lua_upvalueindex(1)),
                      lua_tocfunction(lua, lua_upvalueindex(2)), 0);
}

int CoroutineWrap(lua_State* lua) {
  CallOriginal(lua);
  lua_getupvalue(lua, -1, 1);
  lua_insert(lua, -2);
  lua_pushcclosure(lua, ResumeWrapped, 2);
  return 1;
}

// A lua_Reader over a string_view. It ends the text early if the script has to stop.
const char* ReadPiece(lua_State* lua, void* data, size_t* size) {
  constexpr size_t kPieceBytes = 256, kFuelPerPiece = 64;
  std::string_view& rest = *static_cast<std::string_view*>(data);
  if (LuaMeter::Of(lua).Poll(kFuelPerPiece)) rest = {};
  const std::string_view piece = rest.substr(0, kPieceBytes);
  rest.remove_prefix(piece.size());
  *size = piece.size();
  return piece.data();
}

// What load and loadstring return when the message is at the top of the stack.
int LoadFailed(lua_State* lua) {
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

int LoadString(lua_State* lua) {
  const std::string_view text = CheckText(lua, 1);
  return CompileText(lua, text, luaL_optstring(lua, 2, text.data())) ? 1 : LoadFailed(lua);
}

// load(function). All pieces are gathered first, so that no Lua code runs inside the parser.
int LoadPieces(lua_State* lua) {
  if (lua_isstring(lua, 1) != 0) return LoadString(lua);
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  const char* name = luaL_optstring(lua, 2, "=(load)");
  LuaBuffer text(lua);
  for (;; lua_pop(lua, 1)) {
    lua_pushvalue(lua, 1);
    const bool has_failed = lua_pcall(lua, 0, 1, 0) != 0;
    LuaMeter::Of(lua).Check(lua);
    if (has_failed) return LoadFailed(lua);
    if (!lua_isnil(lua, -1) && lua_isstring(lua, -1) == 0) {
      lua_pushliteral(lua, "reader function must return a string");
      return LoadFailed(lua);
    }
    const std::string_view piece = TextAt(lua, -1);
    if (piece.empty()) break;
    text.Append(piece);
  }
  return CompileText(lua, text.text(), name) ? 1 : LoadFailed(lua);
}

}  // namespace

void ReplaceProtectedCalls(lua_State* lua) {
  SetFunctions(lua, {{"pcall", Pcall}, {"load", LoadPieces}, {"loadstring", LoadString}});
  WrapFunctions(lua, {{"xpcall", Xpcall}});
  lua_getfield(lua, -1, LUA_COLIBNAME);
  WrapFunctions(lua, {{"resume", CoroutineResume}, {"wrap", CoroutineWrap}});
  lua_pop(lua, 1);
}

// The lexer's overflow on long brackets (CVE-2025-46819) needs a token of 2 GB, which the memory
// limit rules out.
bool CompileText(lua_State* lua, std::string_view text, const char* chunk_name) {
  if (text.starts_with(LUA_SIGNATURE[0])) {
    lua_pushliteral(lua, "bytecode cannot be loaded");
    return false;
  }
  // The parser does not protect the name from the collector (CVE-2025-49844). Strings are interned,
  // so this copy on the stack does.
  lua_pushstring(lua, chunk_name);
  const bool is_compiled = lua_load(lua, ReadPiece, &text, chunk_name) == 0;
  lua_remove(lua, -2);
  LuaMeter::Of(lua).Check(lua);
  return is_compiled;
}

}  // namespace kindred
