// Tables that scripts cannot change. Redis has a flag for this in its own copy of Lua. Here a
// script gets an empty proxy whose metatable forwards reads and refuses writes, and the functions
// that bypass metatables know about proxies. The table behind a proxy never reaches a script.
#ifndef KINDRED_LUA_READ_ONLY_H_
#define KINDRED_LUA_READ_ONLY_H_

struct lua_State;

namespace kindred {

// Replaces the table at the top of the stack by a proxy of it.
void MakeReadOnly(lua_State* lua);
// Makes the proxy below the top of the stack show the table at the top instead, and pops both.
void RedirectReadOnly(lua_State* lua);
// Makes it an error to read a field that the table at the top does not have.
void RefuseUnknownFields(lua_State* lua);

// Raises an error if the value at `index` is a proxy.
void CheckWritable(lua_State* lua, int index);
// If the argument at `index` is a proxy, puts the table behind it there, for reading.
void SeeThroughReadOnly(lua_State* lua, int index);

// Replaces next, pairs, rawget, rawset and setmetatable in the table at the top of the stack.
void ReplaceRawFunctions(lua_State* lua);

}  // namespace kindred

#endif  // KINDRED_LUA_READ_ONLY_H_
