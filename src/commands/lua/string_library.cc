#include "lua/string_library.h"

#include <algorithm>
#include <cstring>

#include "lua/api.h"
#include "lua/pattern.h"

namespace kindred {
namespace {

// The third argument of find and match, as an offset. A negative one counts from the end.
size_t StartOffset(lua_State* lua, size_t size) {
  const auto length = static_cast<lua_Integer>(size);
  lua_Integer position = luaL_optinteger(lua, 3, 1);
  if (position < 0) position += length + 1;
  return static_cast<size_t>(std::clamp<lua_Integer>(position, 1, length + 1) - 1);
}

void PushRange(lua_State* lua, size_t offset, size_t length) {
  const size_t end = offset + length;
  lua_pushinteger(lua, static_cast<lua_Integer>(offset) + 1);
  lua_pushinteger(lua, static_cast<lua_Integer>(end));
}

// memmem takes linear time; Lua's own search is quadratic.
int FindPlain(lua_State* lua, std::string_view subject, size_t from, std::string_view needle) {
  const auto* found = static_cast<const char*>(
      memmem(subject.data() + from, subject.size() - from, needle.data(), needle.size()));
  const size_t offset =
      found == nullptr ? subject.size() : static_cast<size_t>(found - subject.data());
  LuaMeter::Of(lua).ChargeBytes(lua, offset - from + needle.size());
  if (found == nullptr) {
    lua_pushnil(lua);
    return 1;
  }
  PushRange(lua, offset, needle.size());
  return 2;
}

int Search(lua_State* lua, bool is_find) {
  const std::string_view subject = CheckText(lua, 1);
  const std::string_view pattern = CheckText(lua, 2);
  const size_t from = StartOffset(lua, subject.size());
  if (is_find &&
      (lua_toboolean(lua, 4) != 0 || std::strpbrk(pattern.data(), "^$*+?.([%-") == nullptr)) {
    return FindPlain(lua, subject, from, pattern);
  }
  const bool is_anchored = pattern.starts_with('^');
  PatternMatcher matcher(lua, subject, pattern.data() + (is_anchored ? 1 : 0));
  for (size_t offset = from; offset <= (is_anchored ? from : subject.size()); ++offset) {
    if (!matcher.MatchAt(offset)) continue;
    if (!is_find) return matcher.PushCaptures();
    PushRange(lua, offset, matcher.match().size());
    return 2 + (matcher.captures() == 0 ? 0 : matcher.PushCaptures());
  }
  lua_pushnil(lua);
  return 1;
}

int StringFind(lua_State* lua) { return Search(lua, true); }
int StringMatch(lua_State* lua) { return Search(lua, false); }

// Upvalues: the subject, the pattern, and the offset at which to go on.
int NextMatch(lua_State* lua) {
  const std::string_view subject = TextAt(lua, lua_upvalueindex(1));
  PatternMatcher matcher(lua, subject, lua_tostring(lua, lua_upvalueindex(2)));
  auto offset = static_cast<size_t>(lua_tointeger(lua, lua_upvalueindex(3)));
  for (; offset <= subject.size(); ++offset) {
    if (!matcher.MatchAt(offset)) continue;
    offset += std::max<size_t>(matcher.match().size(), 1);
    lua_pushinteger(lua, static_cast<lua_Integer>(offset));
    lua_replace(lua, lua_upvalueindex(3));
    return matcher.PushCaptures();
  }
  return 0;
}

int StringGmatch(lua_State* lua) {
  CheckText(lua, 1);
  CheckText(lua, 2);
  lua_settop(lua, 2);
  lua_pushinteger(lua, 0);
  lua_pushcclosure(lua, NextMatch, 3);
  return 1;
}

// In `text`, %0 to %9 stand for captures, and any other character after a '%' for itself.
void AppendExpanded(lua_State* lua, const PatternMatcher& matcher, std::string_view text,
                    LuaBuffer& out) {
  for (size_t escape = text.find('%'); escape != std::string_view::npos; escape = text.find('%')) {
    out.Append(text.substr(0, escape));
    const char name = escape + 1 < text.size() ? text[escape + 1] : '\0';
    text.remove_prefix(std::min(escape + 2, text.size()));
    if (name == '0') {
      out.Append(matcher.match());
    } else if (name >= '1' && name <= '9') {
      matcher.PushCapture(name - '1');
      out.Append(TextAt(lua, -1));
      lua_pop(lua, 1);
    } else {
      out.Append(name);
    }
  }
  out.Append(text);
}

// The third argument of gsub is a string, a function or a table.
void AppendReplacement(lua_State* lua, const PatternMatcher& matcher, LuaBuffer& out) {
  if (lua_isstring(lua, 3) != 0) return AppendExpanded(lua, matcher, TextAt(lua, 3), out);
  if (lua_isfunction(lua, 3)) {
    lua_pushvalue(lua, 3);
    lua_call(lua, matcher.PushCaptures(), 1);
  } else {
    matcher.PushCapture(0);
    lua_gettable(lua, 3);
  }
  const bool keeps = lua_toboolean(lua, -1) == 0;
  if (!keeps && lua_isstring(lua, -1) == 0) {
    luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
  }
  out.Append(keeps ? matcher.match() : TextAt(lua, -1));
  lua_pop(lua, 1);
}

int StringGsub(lua_State* lua) {
  const std::string_view subject = CheckText(lua, 1);
  const std::string_view pattern = CheckText(lua, 2);
  const int count_max = luaL_optint(lua, 4, static_cast<lua_Integer>(subject.size()) + 1);
  luaL_argcheck(lua, lua_isstring(lua, 3) != 0 || lua_isfunction(lua, 3) || lua_istable(lua, 3), 3,
                "string/function/table expected");
  const bool is_anchored = pattern.starts_with('^');
  PatternMatcher matcher(lua, subject, pattern.data() + (is_anchored ? 1 : 0));
  LuaBuffer out(lua);
  int count = 0;
  size_t copied = 0;  // of the subject
  for (size_t offset = 0; count < count_max && offset <= (is_anchored ? 0 : subject.size());) {
    if (!matcher.MatchAt(offset)) {
      ++offset;
      continue;
    }
    ++count;
    out.Append(subject.substr(copied, offset - copied));
    AppendReplacement(lua, matcher, out);
    copied = offset + matcher.match().size();
    offset = std::max(copied, offset + 1);
  }
  out.Append(subject.substr(copied));
  out.Push();
  lua_pushinteger(lua, count);
  return 2;
}

int StringRep(lua_State* lua) {
  const std::string_view piece = CheckText(lua, 1);
  const lua_Integer count = std::clamp<lua_Integer>(luaL_checkinteger(lua, 2), 0, INT32_MAX);
  const size_t size = piece.size() * static_cast<size_t>(count);
  LuaBuffer out(lua);
  std::string& text = out.Reserve(size);
  text.reserve(size);
  if (size > 0) text = piece;
  while (text.size() < size) text.append(text, 0, size - text.size());
  out.Push();
  return 1;
}

}  // namespace

void ReplaceStringFunctions(lua_State* lua) {
  SetFunctions(lua, {{"find", StringFind},
                     {"match", StringMatch},
                     {"gmatch", StringGmatch},
                     {"gfind", StringGmatch},
                     {"gsub", StringGsub},
                     {"rep", StringRep}});
}

}  // namespace kindred
