#include "script/lua_values.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>

#include "base/check.h"
#include "lua/api.h"
#include "lua/encoded_tables.h"
#include "resp/double_text.h"

namespace kindred {
namespace {

constexpr int kSlotsForOne = 5;  // of Lua's stack, for one value without what it holds

std::string_view TakeLine(std::string_view* bytes) {
  const size_t end = bytes->find("\r\n");
  CHECK(end != std::string_view::npos);
  const std::string_view line = bytes->substr(1, end - 1);
  bytes->remove_prefix(end + 2);
  return line;
}

std::string_view TakeBulk(std::string_view* bytes, size_t length) {
  const std::string_view bulk = bytes->substr(0, length);
  bytes->remove_prefix(length + 2);
  return bulk;
}

int64_t NumberOf(std::string_view line) {
  int64_t number = 0;
  std::from_chars(line.data(), line.data() + line.size(), number);
  return number;
}

void PushField(lua_State* lua, const char* name, std::string_view text) {
  lua_createtable(lua, 0, 1);
  PushText(lua, text);
  lua_setfield(lua, -2, name);
}

void PushElements(lua_State* lua, std::string_view* bytes, int64_t count) {
  lua_createtable(lua, static_cast<int>(count), 0);
  for (int64_t i = 0; i < count; ++i) {
    PushReply(lua, bytes);
    lua_rawseti(lua, -2, static_cast<int>(i + 1));
  }
}

// {map = {key = value}}, and {set = {element = true}}.
void PushPairs(lua_State* lua, std::string_view* bytes, int64_t count, bool is_map) {
  lua_createtable(lua, 0, 1);
  lua_createtable(lua, 0, static_cast<int>(count));
  for (int64_t i = 0; i < count; ++i) {
    PushReply(lua, bytes);
    if (is_map) {
      PushReply(lua, bytes);
    } else {
      lua_pushboolean(lua, 1);
    }
    lua_rawset(lua, -3);
  }
  lua_setfield(lua, -2, is_map ? "map" : "set");
}

// Writes values from the top of the stack. Tables may refer to each other any number of times, so
// the size of the reply is limited; Lua's stack limits its depth.
class ValueWriter {
 public:
  ValueWriter(lua_State* lua, int protocol, size_t bytes_max, ReplyWriter& reply)
      : lua_(lua), protocol_(protocol), end_max_(reply.out()->size() + bytes_max), reply_(reply) {}

  // Pops the value.
  void Write() {
    const int top = lua_gettop(lua_);
    Spend(0);
    if (lua_checkstack(lua_, kSlotsForOne) == 0) {
      reply_.Error("ERR reached lua stack limit");
    } else if (!lua_istable(lua_, -1)) {
      WriteScalar();
    } else if (!WriteTypedScalar() && !WriteCopy(top)) {
      const size_t begin = reply_.out()->size();
      WriteCollection();
      tables_.Note(lua_, top, top, begin, reply_.out()->size());
    }
    lua_settop(lua_, top - 1);
  }

 private:
  void Spend(size_t bytes) {
    if (reply_.out()->size() + bytes > end_max_ || !reply_.Admit(bytes))
      luaL_error(lua_, "not enough memory");
    LuaMeter::Of(lua_).ChargeBytes(lua_, bytes);
  }

  std::string_view Text() {
    const std::string_view text = TextAt(lua_, -1);
    Spend(text.size());
    return text;
  }

  // Of a simple string and a big number, which end with their line.
  std::string Line() {
    std::string line(Text());
    std::ranges::replace_if(
        line, [](char c) { return c == '\r' || c == '\n'; }, ' ');
    return line;
  }

  // Pushes the field of the table at the top, if it has this type.
  bool HasField(const char* name, int type) {
    lua_pushstring(lua_, name);
    lua_rawget(lua_, -2);
    if (lua_type(lua_, -1) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }

  void WriteScalar() {
    const int type = lua_type(lua_, -1);
    if (type == LUA_TSTRING) return reply_.Bulk(Text());
    if (type == LUA_TNUMBER) {
      const lua_Number number = lua_tonumber(lua_, -1);
      const bool fits = std::abs(number) < 0x1p63;  // as what does not is converted on x86
      return reply_.Integer(fits ? static_cast<int64_t>(number) : INT64_MIN);
    }
    if (type != LUA_TBOOLEAN) return reply_.Nil();
    const bool is_true = lua_toboolean(lua_, -1) != 0;
    if (protocol_ == 3) return reply_.Bool(is_true);
    is_true ? reply_.Integer(1) : reply_.Nil();
  }

  // What Lua has no type for is a table with a field of that name. False: this table is none.
  // Not inlined, so that its strings take no room in each frame of the recursion.
  [[gnu::noinline]] bool WriteTypedScalar() {
    if (HasField("err", LUA_TSTRING)) {
      const std::string_view text = Text();
      reply_.Error(text.substr(text.starts_with('-') ? 1 : 0));
    } else if (HasField("ok", LUA_TSTRING)) {
      reply_.Simple(Line());
    } else if (HasField("double", LUA_TNUMBER)) {
      reply_.Double(lua_tonumber(lua_, -1));
    } else if (HasField("big_number", LUA_TSTRING)) {
      reply_.BigNumber(Line());
    } else {
      return HasField("verbatim_string", LUA_TTABLE) && WriteVerbatim();
    }
    return true;
  }

  // Pops the table of `format` and `string`.
  bool WriteVerbatim() {
    const int top = lua_gettop(lua_);
    bool is_whole = HasField("format", LUA_TSTRING);
    if (is_whole) {
      std::string format(TextAt(lua_, -1).substr(0, 3));
      format.resize(3, ' ');
      lua_pop(lua_, 1);
      is_whole = HasField("string", LUA_TSTRING);
      if (is_whole) reply_.Verbatim(Text(), format);
    }
    lua_settop(lua_, top - 1);
    return is_whole;
  }

  [[gnu::noinline]] bool WriteCopy(int depth) {
    return tables_.Copy(
        lua_, depth, [this](size_t bytes) -> auto& {
          Spend(bytes);
          return *reply_.out();
        });
  }

  void WriteCollection() {
    if (HasField("map", LUA_TTABLE)) return WritePairs(true);
    if (HasField("set", LUA_TTABLE)) return WritePairs(false);
    int count = 0;
    for (;; ++count) {
      Spend(0);
      lua_rawgeti(lua_, -1, count + 1);
      const bool ends = lua_isnil(lua_, -1);
      lua_pop(lua_, 1);
      if (ends) break;
    }
    reply_.Array(static_cast<size_t>(count));
    for (int i = 1; i <= count; ++i) {
      lua_rawgeti(lua_, -1, i);
      Write();
    }
  }

  void WritePairs(bool is_map) {
    size_t count = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1), ++count) Spend(0);
    is_map ? reply_.Map(count) : reply_.Set(count);
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; --count) {
      lua_pushvalue(lua_, -2);
      Write();
      is_map ? Write() : lua_pop(lua_, 1);
    }
    // The collector may have removed entries of a weak table since they were counted.
    for (size_t missing = is_map ? 2 * count : count; missing > 0; --missing) reply_.Nil();
  }

  lua_State* const lua_;
  const int protocol_;
  const size_t end_max_;
  ReplyWriter& reply_;
  EncodedTables tables_;
};

}  // namespace

void PushError(lua_State* lua, std::string_view text) { PushField(lua, "err", text); }

void PushReply(lua_State* lua, std::string_view* bytes) {
  luaL_checkstack(lua, kSlotsForOne, "the reply is nested too deeply");
  LuaMeter::Of(lua).Charge(lua, 1);
  const char type = bytes->front();
  const std::string_view line = TakeLine(bytes);
  switch (type) {
    case '+':
      return PushField(lua, "ok", line);
    case '-':
      return PushError(lua, line);
    case ':':
      return lua_pushnumber(lua, static_cast<lua_Number>(NumberOf(line)));
    case '$':
      if (line.starts_with('-')) return lua_pushboolean(lua, 0);
      return PushText(lua, TakeBulk(bytes, static_cast<size_t>(NumberOf(line))));
    case '*':
    case '>':
      if (line.starts_with('-')) return lua_pushboolean(lua, 0);
      return PushElements(lua, bytes, NumberOf(line));
    case '%':
      return PushPairs(lua, bytes, NumberOf(line), true);
    case '~':
      return PushPairs(lua, bytes, NumberOf(line), false);
    case '_':
      return lua_pushnil(lua);
    case '#':
      return lua_pushboolean(lua, line == "t" ? 1 : 0);
    case '(':
      return PushField(lua, "big_number", line);
    case ',':
      lua_createtable(lua, 0, 1);
      lua_pushnumber(lua, std::strtod(std::string(line).c_str(), nullptr));
      return lua_setfield(lua, -2, "double");
    case '=': {
      const std::string_view text = TakeBulk(bytes, static_cast<size_t>(NumberOf(line)));
      lua_createtable(lua, 0, 1);
      PushField(lua, "format", text.substr(0, 3));
      PushText(lua, text.substr(4));
      lua_setfield(lua, -2, "string");
      return lua_setfield(lua, -2, "verbatim_string");
    }
    default:
      CHECK(false);  // no command of ours replies so
  }
}

void WriteValue(lua_State* lua, int protocol, size_t bytes_max, ReplyWriter& reply) {
  ValueWriter(lua, protocol, bytes_max, reply).Write();
}

std::string NumberText(double number) {
  if (std::isnan(number) && std::signbit(number)) return "-nan";
  char buffer[kDoubleTextMax];
  return std::string(DoubleText(number == 0 ? 0 : number, buffer));  // never "-0"
}

}  // namespace kindred
