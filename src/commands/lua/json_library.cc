#include "lua/json_library.h"

#include <climits>
#include <new>

#include "lua/api.h"

namespace kindred {
namespace {

// The upvalue of every function of the library.
JsonSettings& SettingsOf(lua_State* lua) {
  return *static_cast<JsonSettings*>(lua_touserdata(lua, lua_upvalueindex(1)));
}

template <void (*kConvert)(lua_State*, const JsonSettings&)>
int ConvertJson(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  kConvert(lua, SettingsOf(lua));
  return 1;
}

void ExpectAtMost(lua_State* lua, int arguments) {
  luaL_argcheck(lua, lua_gettop(lua) <= arguments, arguments + 1, "found too many arguments");
  lua_settop(lua, arguments);
}

// These two change a setting unless the argument is nil, and push its value.
void ConfigureNumber(lua_State* lua, int argument, int* setting, int min, int max) {
  if (!lua_isnil(lua, argument)) {
    const lua_Integer value = luaL_checkinteger(lua, argument);
    if (value < min || value > max) {
      luaL_argerror(lua, 1, lua_pushfstring(lua, "expected integer between %d and %d", min, max));
    }
    *setting = static_cast<int>(value);
  }
  lua_pushinteger(lua, *setting);
}

void ConfigureChoice(lua_State* lua, int argument, int* setting, bool allows_null) {
  const char* const names[] = {"off", "on", allows_null ? "null" : nullptr, nullptr};
  if (lua_isboolean(lua, argument)) {
    *setting = lua_toboolean(lua, argument);
  } else if (!lua_isnil(lua, argument)) {
    *setting = luaL_checkoption(lua, argument, nullptr, names);
  }
  *setting == JsonSettings::kNull ? lua_pushstring(lua, "null") : lua_pushboolean(lua, *setting);
}

template <int JsonSettings::*kSetting, int kMax = INT_MAX>
int NumberSetting(lua_State* lua) {
  ExpectAtMost(lua, 1);
  ConfigureNumber(lua, 1, &(SettingsOf(lua).*kSetting), 1, kMax);
  return 1;
}

template <int JsonSettings::*kSetting, bool kAllowsNull = false>
int ChoiceSetting(lua_State* lua) {
  ExpectAtMost(lua, 1);
  ConfigureChoice(lua, 1, &(SettingsOf(lua).*kSetting), kAllowsNull);
  return 1;
}

int SparseArraySettings(lua_State* lua) {
  ExpectAtMost(lua, 3);
  JsonSettings& settings = SettingsOf(lua);
  ConfigureChoice(lua, 1, &settings.encode_sparse_convert, false);
  ConfigureNumber(lua, 2, &settings.encode_sparse_ratio, 0, INT_MAX);
  ConfigureNumber(lua, 3, &settings.encode_sparse_safe, 0, INT_MAX);
  return 3;
}

void MakeJsonLibrary(lua_State* lua);

int NewJsonLibrary(lua_State* lua) {
  new (lua_newuserdata(lua, sizeof(JsonSettings))) JsonSettings;
  MakeJsonLibrary(lua);
  return 1;
}

constexpr luaL_Reg kJsonFunctions[] = {
    {"encode", ConvertJson<EncodeJson>},
    {"decode", ConvertJson<DecodeJson>},
    {"encode_sparse_array", SparseArraySettings},
    {"encode_max_depth", NumberSetting<&JsonSettings::encode_max_depth>},
    {"encode_number_precision", NumberSetting<&JsonSettings::encode_number_precision, 14>},
    {"encode_invalid_numbers", ChoiceSetting<&JsonSettings::encode_invalid_numbers, true>},
    {"encode_keep_buffer", ChoiceSetting<&JsonSettings::encode_keep_buffer>},
    {"decode_max_depth", NumberSetting<&JsonSettings::decode_max_depth>},
    {"decode_invalid_numbers", ChoiceSetting<&JsonSettings::decode_invalid_numbers>},
    {"decode_array_with_array_mt", ChoiceSetting<&JsonSettings::decode_array_with_array_mt>},
    {"new", NewJsonLibrary}};

// Replaces the settings at the top of the stack by a library that uses them.
void MakeJsonLibrary(lua_State* lua) {
  lua_newtable(lua);
  for (const luaL_Reg& each : kJsonFunctions) {
    lua_pushvalue(lua, -2);
    lua_pushcclosure(lua, each.func, 1);
    lua_setfield(lua, -2, each.name);
  }
  lua_remove(lua, -2);
  lua_pushlightuserdata(lua, nullptr);
  lua_setfield(lua, -2, "null");
  SetText(lua, "_NAME", "cjson");
  SetText(lua, "_VERSION", "2.1.0");
}

}  // namespace

void PushJsonLibrary(lua_State* lua, JsonSettings* settings) {
  lua_pushlightuserdata(lua, settings);
  MakeJsonLibrary(lua);
}

}  // namespace kindred
