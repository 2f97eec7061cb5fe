// Metered versions of the functions of Lua's `string` library whose time is not bounded by the size
// of their arguments: find, match, gmatch, gsub and rep. Results and errors are those of Lua 5.1.
#ifndef KINDRED_LUA_STRING_LIBRARY_H_
#define KINDRED_LUA_STRING_LIBRARY_H_

struct lua_State;

namespace kindred {

// Replaces them in the library at the top of the stack.
void ReplaceStringFunctions(lua_State* lua);

}  // namespace kindred

#endif  // KINDRED_LUA_STRING_LIBRARY_H_
