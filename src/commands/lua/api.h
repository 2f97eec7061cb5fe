// Helpers for functions that Lua calls. All of them may raise a Lua error, which Debian's
// liblua5.1-c++ throws as an exception: they are used only inside a protected call.
#ifndef KINDRED_LUA_API_H_
#define KINDRED_LUA_API_H_

#include <cstddef>
#include <initializer_list>
#include <lua5.1/lua.hpp>
#include <string>
#include <string_view>

#include "lua/meter.h"

namespace kindred {

// Views of strings are valid while the value is on the stack, and are followed by a NUL.
// Empty if the value is neither a string nor a number.
std::string_view TextAt(lua_State* lua, int index);
// Raises "bad argument" if it is neither.
std::string_view CheckText(lua_State* lua, int index);
void PushText(lua_State* lua, std::string_view text);

// These work on the table at the top of the stack.
void SetFunctions(lua_State* lua, std::initializer_list<luaL_Reg> functions);
void SetText(lua_State* lua, const char* name, std::string_view text);
// Replaces functions of the table. Each replacement gets the original as its first upvalue.
void WrapFunctions(lua_State* lua, std::initializer_list<luaL_Reg> functions);
// Runs that original on the current stack frame. REQUIRES: it uses no upvalues of its own.
inline int CallOriginal(lua_State* lua) { return lua_tocfunction(lua, lua_upvalueindex(1))(lua); }

// A string under construction. It counts towards the memory limit, and filling it counts as work.
class LuaBuffer {
 public:
  explicit LuaBuffer(lua_State* lua) : lua_(lua), meter_(LuaMeter::Of(lua)) {}
  ~LuaBuffer() { meter_.Release(held_bytes_); }
  LuaBuffer(const LuaBuffer&) = delete;

  void Append(std::string_view bytes) { Reserve(bytes.size()).append(bytes); }
  void Append(char byte) { Reserve(1).push_back(byte); }
  // The caller may append so many bytes to the result.
  std::string& Reserve(size_t bytes) {
    if (text_.size() + bytes > held_bytes_) Grow(bytes);
    meter_.ChargeBytes(lua_, bytes);
    return text_;
  }
  std::string_view text() const { return text_; }
  // Pushes the text as a Lua string.
  void Push();

 private:
  void Grow(size_t bytes);

  lua_State* const lua_;
  LuaMeter& meter_;
  std::string text_;
  size_t held_bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_LUA_API_H_
