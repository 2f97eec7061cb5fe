// Any bytes to the libraries cmsgpack, struct and cjson. They may raise errors, but what they
// decode must encode again and then read back the same. The first byte chooses the library; for
// struct, the rest is a format, a NUL, and data.
#include <cstdint>
#include <cstdio>
#include <string_view>

#include "base/check.h"
#include "lua/api.h"
#include "lua/json_library.h"
#include "lua/msgpack_library.h"
#include "lua/struct_library.h"

namespace kindred {
namespace {

// Returns the function that checks one input.
constexpr char kChecks[] = R"(
  local cmsgpack, struct, cjson = ...

  -- Keys that are tables are not compared.
  local function same(a, b, same_number)
    if type(a) == 'number' then return same_number(a, b) end
    if type(a) ~= 'table' then return a == b end
    if type(b) ~= 'table' then return false end
    for key, value in pairs(a) do
      if type(key) ~= 'table' and not same(value, b[key], same_number) then return false end
    end
    return true
  end
  local function is_deeper(value, depth)
    if type(value) ~= 'table' then return false end
    for key, inner in pairs(value) do
      if is_deeper(key, depth - 1) or is_deeper(inner, depth - 1) then return true end
    end
    return depth <= 0
  end
  local function exactly(a, b) return a == b or (a ~= a and b ~= b) end
  local function roughly(a, b) return type(b) == 'number' end

  local function check_msgpack(data)
    pcall(cmsgpack.unpack, data)
    pcall(cmsgpack.unpack_limit, data, #data % 5, #data % 7)
    local ok, _, value = pcall(cmsgpack.unpack_one, data)
    if not ok then return end
    local packed = cmsgpack.pack(value)  -- which makes nil of tables below 16 levels
    assert(is_deeper(value, 16) or same(value, cmsgpack.unpack(packed), exactly))
  end

  local function check_struct(format, data)
    local is_fixed, size = pcall(struct.size, format)
    pcall(struct.unpack, format, data, #data)
    pcall(struct.pack, format, data, #data, data, -#data, 2 ^ #data)
    local values = {pcall(struct.unpack, format, data)}
    if not values[1] then return end
    assert(values[#values] <= #data + 1)
    assert(not is_fixed or values[#values] == size + 1)
    local ok, packed = pcall(struct.pack, format, unpack(values, 2, #values - 1))
    assert(not (ok and is_fixed) or #packed == size)
  end

  cjson.encode_invalid_numbers(true)
  local function check_json(data)
    local ok, value = pcall(cjson.decode, data)
    if ok then assert(same(value, cjson.decode(cjson.encode(value)), roughly)) end
  end

  return function(choice, data, before_nul, after_nul)
    if choice % 3 == 0 then return check_msgpack(data) end
    if choice % 3 == 1 then return check_struct(before_nul, after_nul) end
    return check_json(data)
  end)";

// With the checking function on its stack.
lua_State* NewCheckingState() {
  static LuaMeter meter;
  static JsonSettings settings;
  lua_State* lua = meter.NewState();
  CHECK(lua_cpcall(lua, luaopen_base, nullptr) == 0);
  CHECK(luaL_loadstring(lua, kChecks) == 0);
  PushMsgpackLibrary(lua);
  PushStructLibrary(lua);
  PushJsonLibrary(lua, &settings);
  CHECK(lua_pcall(lua, 3, 1, 0) == 0);
  return lua;
}

void CheckInput(uint8_t choice, std::string_view data) {
  static lua_State* const lua = NewCheckingState();
  const size_t nul = std::min(data.find('\0'), data.size());
  lua_pushvalue(lua, -1);
  lua_pushinteger(lua, choice);
  PushText(lua, data);
  PushText(lua, data.substr(0, nul));
  PushText(lua, data.substr(std::min(nul + 1, data.size())));
  LuaMeter::Of(lua).Start(lua, {.bytes_max = size_t{64} << 20});
  const bool holds = lua_pcall(lua, 4, 0, 0) == 0;
  LuaMeter::Of(lua).Finish();
  if (!holds) std::fprintf(stderr, "%s\n", TextAt(lua, -1).data());
  CHECK(holds);
}

}  // namespace
}  // namespace kindred

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0) kindred::CheckInput(data[0], {reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
