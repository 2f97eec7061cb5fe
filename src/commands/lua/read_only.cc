#include "lua/read_only.h"

#include "lua/api.h"

namespace kindred {
namespace {

int RefuseChange(lua_State* lua) { return luaL_error(lua, "Attempt to modify a readonly table"); }

int RefuseUnknown(lua_State* lua) {
  return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                    luaL_checkstring(lua, 2));
}

// Scripts cannot forge a proxy, as they never get hold of RefuseChange.
bool IsReadOnly(lua_State* lua, int index) {
  if (!lua_istable(lua, index) || luaL_getmetafield(lua, index, "__newindex") == 0) return false;
  const bool refuses = lua_tocfunction(lua, -1) == RefuseChange;
  lua_pop(lua, 1);
  return refuses;
}

// Pops a table and what getmetatable is to return for its proxy, and pushes the proxy.
void MakeProxy(lua_State* lua) {
  lua_newtable(lua);
  lua_insert(lua, -3);
  lua_createtable(lua, 0, 3);
  lua_insert(lua, -3);
  lua_setfield(lua, -3, "__metatable");
  lua_setfield(lua, -2, "__index");
  SetFunctions(lua, {{"__newindex", RefuseChange}});
  lua_setmetatable(lua, -2);
}

int ReadRaw(lua_State* lua) {
  SeeThroughReadOnly(lua, 1);
  return CallOriginal(lua);
}

int WriteRaw(lua_State* lua) {
  CheckWritable(lua, 1);
  return CallOriginal(lua);
}

// Upvalues: Lua's `next`, and the one that sees through proxies.
int Pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_pushvalue(lua, lua_upvalueindex(IsReadOnly(lua, 1) ? 2 : 1));
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

}  // namespace

void MakeReadOnly(lua_State* lua) {
  // What scripts see as its metatable is empty, and read-only as well.
  lua_newtable(lua);
  lua_pushboolean(lua, 0);
  MakeProxy(lua);
  MakeProxy(lua);
}

void RedirectReadOnly(lua_State* lua) {
  lua_getmetatable(lua, -2);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, "__index");
  lua_pop(lua, 2);
}

void RefuseUnknownFields(lua_State* lua) {
  lua_createtable(lua, 0, 1);
  SetFunctions(lua, {{"__index", RefuseUnknown}});
  lua_setmetatable(lua, -2);
}

void CheckWritable(lua_State* lua, int index) {
  if (IsReadOnly(lua, index)) RefuseChange(lua);
}

void SeeThroughReadOnly(lua_State* lua, int index) {
  if (!IsReadOnly(lua, index)) return;
  luaL_getmetafield(lua, index, "__index");
  lua_replace(lua, index);
}

void ReplaceRawFunctions(lua_State* lua) {
  const int table = lua_gettop(lua);
  lua_getfield(lua, table, "next");
  lua_pushvalue(lua, table);
  WrapFunctions(
      lua,
      {{"next", ReadRaw}, {"rawget", ReadRaw}, {"rawset", WriteRaw}, {"setmetatable", WriteRaw}});
  lua_pop(lua, 1);
  lua_getfield(lua, table, "next");
  lua_pushcclosure(lua, Pairs, 2);
  lua_setfield(lua, table, "pairs");
}

}  // namespace kindred
