// Errors of scripts, from the value that Lua raises to the text that clients get. None of these
// functions runs a metamethod of that value.
#ifndef KINDRED_SCRIPT_LUA_ERRORS_H_
#define KINDRED_SCRIPT_LUA_ERRORS_H_

#include <string>
#include <string_view>

struct lua_State;

namespace kindred {

// The error handler of a script: returns {err, source, line}, where the error was raised.
int LocateError(lua_State* lua);

// The error reply for the value at the top of the stack, which a failed script has left.
std::string ScriptErrorText(lua_State* lua, std::string_view script_name);

// Raises the error at the top of the stack again, as a string without a code word.
void RaiseAsText(lua_State* lua);

}  // namespace kindred

#endif  // KINDRED_SCRIPT_LUA_ERRORS_H_
