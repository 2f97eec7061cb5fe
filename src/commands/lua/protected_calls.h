// The functions of Lua that catch errors: pcall, xpcall, load, loadstring and coroutines. These
// versions cannot catch a stop by the meter, and they load only text: bytecode is not verified, and
// could do anything.
#ifndef KINDRED_LUA_PROTECTED_CALLS_H_
#define KINDRED_LUA_PROTECTED_CALLS_H_

#include <string_view>

struct lua_State;

namespace kindred {

// Replaces them in the table of globals at the top of the stack.
void ReplaceProtectedCalls(lua_State* lua);

// Pushes the function that `text` compiles to. False: it has pushed an error message instead.
// Compiling is metered, as it can take quadratic time.
bool CompileText(lua_State* lua, std::string_view text, const char* chunk_name);

}  // namespace kindred

#endif  // KINDRED_LUA_PROTECTED_CALLS_H_
