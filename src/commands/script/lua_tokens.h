// A Lua text as its words and signs, without comments. A pure function.
#ifndef KINDRED_SCRIPT_LUA_TOKENS_H_
#define KINDRED_SCRIPT_LUA_TOKENS_H_

#include <string_view>
#include <vector>

namespace kindred {

// Substrings of `source`; strings with their quotes or brackets. A number may be several. Any bytes
// are taken: what is not closed reaches to the end.
std::vector<std::string_view> LuaTokens(std::string_view source);

// A name, a keyword or digits.
bool IsLuaWord(std::string_view token);

}  // namespace kindred

#endif  // KINDRED_SCRIPT_LUA_TOKENS_H_
