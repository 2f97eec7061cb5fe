#include "script/lua_redis.h"

#include <forward_list>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "command/redis_version.h"
#include "lua/api.h"
#include "script/lua_values.h"
#include "script/script_host.h"

namespace kindred {
namespace {

// Redis's levels of its log.
enum LogLevel { kDebug = 0, kVerbose = 1, kNotice = 2, kWarning = 3 };

ScriptRun& Run() { return ScriptHost::Current().run(); }

// The arguments on the stack, which stay there, as those of a command.
class CalledArgs {
 public:
  // False: an error has been pushed.
  bool Read(lua_State* lua) {
    const int count = lua_gettop(lua);
    if (count == 0) {
      PushError(lua, "ERR Please specify at least one argument for this redis lib call");
      return false;
    }
    size_t bytes = 0;
    for (int i = 1; i <= count; ++i) {
      if (lua_type(lua, i) == LUA_TNUMBER) {
        words_.push_back(numbers_.emplace_front(NumberText(lua_tonumber(lua, i))));
        continue;
      }
      size_t length = 0;
      const char* text = lua_tolstring(lua, i, &length);
      if (text == nullptr) {
        PushError(lua, "ERR Lua redis lib command arguments must be strings or integers");
        return false;
      }
      words_.emplace_back(text, length);
      bytes += length;
    }
    // They may all be the same string, which the command would copy for each.
    if (bytes > kScriptMemoryBytesMax) luaL_error(lua, "not enough memory");
    LuaMeter::Of(lua).ChargeBytes(lua, bytes);
    return true;
  }
  Args args() const { return words_; }

 private:
  std::forward_list<std::string> numbers_;
  absl::InlinedVector<std::string_view, 8> words_;
};

// Pushes the reply. False: it is an error.
bool CallCommand(lua_State* lua) {
  CalledArgs called;
  if (!called.Read(lua)) return false;
  const std::string reply = Run().Run(called.args());
  lua_settop(lua, 0);  // thousands of arguments would leave no room for the reply
  ScriptHost::Current().OnCommand(lua);
  std::string_view bytes = reply;
  PushReply(lua, &bytes);
  return !reply.starts_with('-');
}

int RedisCall(lua_State* lua) { return CallCommand(lua) ? 1 : lua_error(lua); }

int RedisPcall(lua_State* lua) {
  CallCommand(lua);
  return 1;
}

int Raise(lua_State* lua, const char* error) {
  PushError(lua, error);
  return lua_error(lua);
}

int Sha1HexOf(lua_State* lua) {
  if (lua_gettop(lua) != 1) return Raise(lua, "ERR wrong number of arguments");
  const std::string_view text = TextAt(lua, 1);
  LuaMeter::Of(lua).Charge(lua, text.size() / 2);
  PushText(lua, Sha1Hex(text));
  return 1;
}

int ErrorReply(lua_State* lua) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
    PushError(lua, "ERR wrong number or type of arguments");
    return 1;
  }
  std::string_view text = lua_tostring(lua, 1);
  if (text.starts_with('-')) text.remove_prefix(1);
  // A text of one word has no code.
  PushError(lua, text.find(' ') == std::string_view::npos ? "ERR " + std::string(text)
                                                          : std::string(text));
  return 1;
}

int StatusReply(lua_State* lua) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
    PushError(lua, "ERR wrong number or type of arguments");
    return 1;
  }
  lua_createtable(lua, 0, 1);
  lua_pushvalue(lua, 1);
  lua_setfield(lua, -2, "ok");
  return 1;
}

int Log(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count < 2) return Raise(lua, "ERR redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0) {
    return Raise(lua, "ERR First argument must be a number (log level).");
  }
  const lua_Integer level = lua_tointeger(lua, 1);
  if (level < kDebug || level > kWarning) return Raise(lua, "ERR Invalid debug level.");
  LuaBuffer line(lua);
  for (int i = 2; i <= count; ++i) {
    if (lua_isstring(lua, i) == 0) continue;
    if (!line.text().empty()) line.Append(' ');
    line.Append(TextAt(lua, i));
  }
  ScriptHost::Current().Log(static_cast<int>(level), line.text());
  return 0;
}

int SetProtocol(lua_State* lua) {
  if (lua_gettop(lua) != 1) return Raise(lua, "ERR redis.setresp() requires one argument.");
  const lua_Integer protocol = lua_tointeger(lua, 1);
  if (protocol != 2 && protocol != 3) return Raise(lua, "ERR RESP version must be 2 or 3.");
  Run().set_protocol(static_cast<int>(protocol));
  return 0;
}

int MayRun(lua_State* lua) {
  CalledArgs called;
  if (!called.Read(lua)) return lua_error(lua);
  bool may = false;
  if (!Run().FindPermission(called.args(), &may)) {
    return Raise(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
  }
  lua_pushboolean(lua, may ? 1 : 0);
  return 1;
}

// What a script changes is always replicated, and as its effects.
int SetReplication(lua_State* lua) {
  if (lua_gettop(lua) != 1) return Raise(lua, "ERR redis.set_repl() requires one argument.");
  const lua_Integer flags = lua_tointeger(lua, 1);
  if ((flags & ~lua_Integer{3}) == 0) return 0;
  return Raise(lua,
               "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
}

int ReplicateCommands(lua_State* lua) {
  lua_pushboolean(lua, 1);
  return 1;
}

// There is no debugger.
int Breakpoint(lua_State* lua) {
  lua_pushboolean(lua, 0);
  return 1;
}
int Debug(lua_State*) { return 0; }

constexpr luaL_Reg kFunctions[] = {{"call", RedisCall},
                                   {"pcall", RedisPcall},
                                   {"sha1hex", Sha1HexOf},
                                   {"error_reply", ErrorReply},
                                   {"status_reply", StatusReply},
                                   {"setresp", SetProtocol},
                                   {"acl_check_cmd", MayRun},
                                   {"set_repl", SetReplication},
                                   {"replicate_commands", ReplicateCommands},
                                   {"breakpoint", Breakpoint},
                                   {"debug", Debug}};

struct Number {
  const char* name;
  int value;
};
constexpr Number kReplication[] = {
    {"REPL_NONE", 0}, {"REPL_AOF", 1}, {"REPL_SLAVE", 2}, {"REPL_REPLICA", 2}, {"REPL_ALL", 3}};
constexpr Number kLevels[] = {{"LOG_DEBUG", kDebug},
                              {"LOG_VERBOSE", kVerbose},
                              {"LOG_NOTICE", kNotice},
                              {"LOG_WARNING", kWarning},

                              {"VALKEY_VERSION_NUM", 0x00070204}};

}  // namespace

void PushRedisLibrary(lua_State* lua) {
  lua_newtable(lua);
  for (const luaL_Reg& each : kFunctions) {
    lua_pushcfunction(lua, each.func);
    lua_setfield(lua, -2, each.name);
  }
  for (const Number& each : kReplication) {
    lua_pushinteger(lua, each.value);
    lua_setfield(lua, -2, each.name);
  }
  SetRedisLog(lua);
}

void SetRedisLog(lua_State* lua) {
  lua_pushcfunction(lua, Log);
  lua_setfield(lua, -2, "log");
  for (const Number& each : kLevels) {
    lua_pushinteger(lua, each.value);
    lua_setfield(lua, -2, each.name);
  }
  const RedisVersion version = ReportedRedisVersion();
  lua_pushinteger(lua, version.number);
  lua_setfield(lua, -2, "REDIS_VERSION_NUM");
  SetText(lua, "REDIS_VERSION", version.ToString());
  SetText(lua, "VALKEY_VERSION", "7.2.4");
  SetText(lua, "SERVER_NAME", "kindred");
}

}  // namespace kindred
