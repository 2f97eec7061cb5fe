#include "lua/api.h"

#include <utility>

namespace kindred {

std::string_view TextAt(lua_State* lua, int index) {
  size_t length = 0;
  const char* text = lua_tolstring(lua, index, &length);
  return {text == nullptr ? "" : text, length};
}

std::string_view CheckText(lua_State* lua, int index) {
  size_t length = 0;
  const char* text = luaL_checklstring(lua, index, &length);
  return {text, length};
}

void PushText(lua_State* lua, std::string_view text) {
  LuaMeter& meter = LuaMeter::Of(lua);
  meter.NoteBlock(text.size());  // Lua allocates nothing if it has this string already
  meter.ChargeBytes(lua, text.size());
  meter.MakeRoom(lua, text.size());
  lua_pushlstring(lua, text.empty() ? "" : text.data(), text.size());
}

void SetFunctions(lua_State* lua, std::initializer_list<luaL_Reg> functions) {
  for (const luaL_Reg& each : functions) {
    lua_pushcfunction(lua, each.func);
    lua_setfield(lua, -2, each.name);
  }
}

void SetText(lua_State* lua, const char* name, std::string_view text) {
  PushText(lua, text);
  lua_setfield(lua, -2, name);
}

void WrapFunctions(lua_State* lua, std::initializer_list<luaL_Reg> functions) {
  for (const luaL_Reg& each : functions) {
    lua_getfield(lua, -1, each.name);
    lua_pushcclosure(lua, each.func, 1);
    lua_setfield(lua, -2, each.name);
  }
}

void LuaBuffer::Grow(size_t bytes) {
  constexpr size_t kSpareBytes = 1024;
  const size_t more = text_.size() + bytes + kSpareBytes - held_bytes_;
  meter_.Hold(lua_, more);
  held_bytes_ += more;
}

void LuaBuffer::Push() {
  meter_.Release(std::exchange(held_bytes_, 0));  // the Lua string takes its place
  PushText(lua_, text_);
}

}  // namespace kindred
