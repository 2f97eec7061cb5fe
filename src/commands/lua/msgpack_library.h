// The library `cmsgpack` of scripts: values of Lua as MessagePack (msgpack.org) and back, as
// Redis's scripts have it. Whole numbers travel as integers, tables with the keys 1 to n as arrays.
#ifndef KINDRED_LUA_MSGPACK_LIBRARY_H_
#define KINDRED_LUA_MSGPACK_LIBRARY_H_

struct lua_State;

namespace kindred {

void PushMsgpackLibrary(lua_State* lua);

}  // namespace kindred

#endif  // KINDRED_LUA_MSGPACK_LIBRARY_H_
