// What the code of a library of functions may use while it is loaded: redis.register_function, and
// little else. Once it is, its functions have what scripts have.
#ifndef KINDRED_SCRIPT_LUA_FUNCTIONS_H_
#define KINDRED_SCRIPT_LUA_FUNCTIONS_H_

#include <string_view>

struct lua_State;

namespace kindred {

inline constexpr char kBadFunctionName[] =
    "Library names can only contain letters, numbers, or underscores(_) and must be at least one "
    "character long";
bool IsFunctionName(std::string_view name);

// Pushes the table `redis` of that time. To be called from within a protected call.
void PushLoadingLibrary(lua_State* lua);

}  // namespace kindred

#endif  // KINDRED_SCRIPT_LUA_FUNCTIONS_H_
