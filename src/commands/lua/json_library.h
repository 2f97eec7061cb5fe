// The library `cjson` of scripts, with the results, settings and errors of Redis's Lua CJSON 2.1.0.
// That library allocates outside Lua, exits when it runs out of memory, and cannot be interrupted;
// this one is metered.
#ifndef KINDRED_LUA_JSON_LIBRARY_H_
#define KINDRED_LUA_JSON_LIBRARY_H_

struct lua_State;

namespace kindred {

// Each is named after the function that sets it.
struct JsonSettings {
  enum Choice { kOff, kOn, kNull };

  int encode_sparse_convert = kOff;
  int encode_sparse_ratio = 2;
  int encode_sparse_safe = 10;
  int encode_max_depth = 1000;
  int encode_number_precision = 14;
  int encode_invalid_numbers = kOff;
  int encode_keep_buffer = kOn;  // has no effect
  int decode_max_depth = 1000;
  int decode_invalid_numbers = kOn;
  int decode_array_with_array_mt = kOff;
};

// A table whose metatable has this field is encoded as an array, even if it is empty.
inline constexpr char kJsonArrayField[] = "__is_cjson_array";

// Pushes the library. `settings` outlives it.
void PushJsonLibrary(lua_State* lua, JsonSettings* settings);

// Each pushes the conversion of the only argument.
void EncodeJson(lua_State* lua, const JsonSettings& settings);
void DecodeJson(lua_State* lua, const JsonSettings& settings);

}  // namespace kindred

#endif  // KINDRED_LUA_JSON_LIBRARY_H_
