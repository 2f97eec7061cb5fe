#include "lua/table_library.h"

#include <cstdint>

#include "lua/api.h"
#include "lua/read_only.h"

namespace kindred {
namespace {

// Of the first argument.
int TableLength(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  return static_cast<int>(lua_objlen(lua, 1));
}

void MoveElement(lua_State* lua, LuaMeter& meter, int from, int to) {
  meter.Charge(lua, 1);
  lua_rawgeti(lua, 1, from);
  lua_rawseti(lua, 1, to);
}

int TableInsert(lua_State* lua) {
  const int end = TableLength(lua) + 1;
  const int arguments = lua_gettop(lua);
  if (arguments != 2 && arguments != 3) {
    return luaL_error(lua, "wrong number of arguments to 'insert'");
  }
  CheckWritable(lua, 1);
  const int position = arguments == 2 ? end : luaL_checkint(lua, 2);
  LuaMeter& meter = LuaMeter::Of(lua);
  for (int i = end; i > position; --i) MoveElement(lua, meter, i - 1, i);
  lua_rawseti(lua, 1, position);
  return 0;
}

int TableRemove(lua_State* lua) {
  const int last = TableLength(lua);
  const int position = luaL_optint(lua, 2, last);
  if (position < 1 || position > last) return 0;
  lua_rawgeti(lua, 1, position);
  LuaMeter& meter = LuaMeter::Of(lua);
  for (int i = position; i < last; ++i) MoveElement(lua, meter, i + 1, i);
  lua_pushnil(lua);
  lua_rawseti(lua, 1, last);
  return 1;
}

int TableConcat(lua_State* lua) {
  const std::string_view separator = lua_isnoneornil(lua, 2) ? "" : CheckText(lua, 2);
  const int length = TableLength(lua);
  const int first = luaL_optint(lua, 3, 1);
  const int last = luaL_optint(lua, 4, length);
  LuaBuffer out(lua);
  for (int64_t i = first; i <= last; ++i) {
    lua_rawgeti(lua, 1, static_cast<int>(i));
    if (lua_isstring(lua, -1) == 0) {
      return luaL_error(lua, "invalid value (%s) at index %d in table for 'concat'",
                        luaL_typename(lua, -1), static_cast<int>(i));
    }
    out.Append(TextAt(lua, -1));
    lua_pop(lua, 1);
    if (i < last) out.Append(separator);
  }
  out.Push();
  return 1;
}

// Calls its upvalue.
int MeteredCallback(lua_State* lua) {
  LuaMeter::Of(lua).Check(lua);
  LuaMeter::Of(lua).Charge(lua, 1);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_call(lua, lua_gettop(lua) - 1, 1);
  return 1;
}

// The meter sees the instructions of a callback that is written in Lua, but not one in C.
int WithMeteredCallback(lua_State* lua) {
  if (lua_iscfunction(lua, 2) != 0) {
    lua_pushvalue(lua, 2);
    lua_pushcclosure(lua, MeteredCallback, 1);
    lua_replace(lua, 2);
  }
  return CallOriginal(lua);
}

int MeteredLess(lua_State* lua) {
  const bool is_text = lua_type(lua, 1) == LUA_TSTRING;
  LuaMeter::Of(lua).ChargeBytes(lua, is_text ? lua_objlen(lua, 1) : 0);
  lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
  return 1;
}

// Lua's own algorithm is kept: it is not stable, and scripts see the same order as on Redis.
int TableSort(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  if (!lua_isnoneornil(lua, 2)) return WithMeteredCallback(lua);
  lua_settop(lua, 1);
  lua_pushcfunction(lua, MeteredLess);
  return CallOriginal(lua);
}

int TableForeach(lua_State* lua) {
  SeeThroughReadOnly(lua, 1);
  return WithMeteredCallback(lua);
}

}  // namespace

void ReplaceTableFunctions(lua_State* lua) {
  SetFunctions(lua, {{"insert", TableInsert}, {"remove", TableRemove}, {"concat", TableConcat}});
  WrapFunctions(
      lua, {{"sort", TableSort}, {"foreach", TableForeach}, {"foreachi", WithMeteredCallback}});
}

int UnpackTable(lua_State* lua) {
  const int length = TableLength(lua);
  const int64_t first = luaL_optint(lua, 2, 1);
  const int64_t last = luaL_optint(lua, 3, length);
  if (first > last) return 0;
  const int64_t count = last - first + 1;
  if (count > LUAI_MAXCSTACK || lua_checkstack(lua, static_cast<int>(count)) == 0) {
    return luaL_error(lua, "too many results to unpack");
  }
  LuaMeter::Of(lua).Charge(lua, static_cast<uint64_t>(count));
  for (int64_t i = first; i <= last; ++i) lua_rawgeti(lua, 1, static_cast<int>(i));
  return static_cast<int>(count);
}

}  // namespace kindred
