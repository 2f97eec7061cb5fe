// Values of Lua and replies of Redis, each made into the other as Redis makes them. Errors are
// thrown by Lua: to be called from within a protected call.
#ifndef KINDRED_SCRIPT_LUA_VALUES_H_
#define KINDRED_SCRIPT_LUA_VALUES_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "resp/reply_writer.h"

struct lua_State;

namespace kindred {

// {err = text}: how a script holds an error. `text` begins with its code word.
void PushError(lua_State* lua, std::string_view text);

// Pushes what the reply at the front of `bytes` is in Lua, and takes it off. REQUIRES: it is one.
void PushReply(lua_State* lua, std::string_view* bytes);

// Takes the value from the top of the stack and writes it as a reply. `protocol`: what the script
// has chosen with redis.setresp, which says what its booleans mean. Raises "not enough memory" when
// the reply passes `bytes_max`, with some of it written.
void WriteValue(lua_State* lua, int protocol, size_t bytes_max, ReplyWriter& reply);

// A number as redis.call passes it on: the shortest text that reads back the same, as in Redis 7.2.
std::string NumberText(double number);

}  // namespace kindred

#endif  // KINDRED_SCRIPT_LUA_VALUES_H_
