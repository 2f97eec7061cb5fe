// Metered versions of `unpack` and of the functions of Lua's `table` library. Their loops are not
// bounded by the size of the table: positions are arbitrary, and a table of 30 entries can have a
// length of 2^29. Results and errors are those of Lua 5.1.
#ifndef KINDRED_LUA_TABLE_LIBRARY_H_
#define KINDRED_LUA_TABLE_LIBRARY_H_

struct lua_State;

namespace kindred {

// Replaces them in the library at the top of the stack.
void ReplaceTableFunctions(lua_State* lua);

// `unpack`, without the integer overflow of Lua's own (CVE-2025-46817).
int UnpackTable(lua_State* lua);

}  // namespace kindred

#endif  // KINDRED_LUA_TABLE_LIBRARY_H_
