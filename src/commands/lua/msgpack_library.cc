#include "lua/msgpack_library.h"

#include <algorithm>
#include <bit>
#include <climits>
#include <cmath>
#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "lua/api.h"
#include "lua/encoded_tables.h"

namespace kindred {
namespace {

constexpr int kDepthMax = 16;  // of tables that are packed; what is deeper becomes nil
constexpr size_t kMarkedNumberBytesMax = 9;

// The marks of what follows; "fix" marks have a length or a number in their lower bits.
enum Mark : uint8_t {
  kFixMap = 0x80,
  kFixArray = 0x90,
  kFixText = 0xa0,
  kNil = 0xc0,
  kFalse = 0xc2,
  kTrue = 0xc3,
  kBytes8 = 0xc4,
  kBytes16 = 0xc5,
  kBytes32 = 0xc6,
  kFloat = 0xca,
  kDouble = 0xcb,
  kUnsigned8 = 0xcc,
  kUnsigned16 = 0xcd,
  kUnsigned32 = 0xce,
  kUnsigned64 = 0xcf,
  kSigned8 = 0xd0,
  kSigned16 = 0xd1,
  kSigned32 = 0xd2,
  kSigned64 = 0xd3,
  kText8 = 0xd9,
  kText16 = 0xda,
  kText32 = 0xdb,
  kArray16 = 0xdc,
  kArray32 = 0xdd,
  kMap16 = 0xde,
  kMap32 = 0xdf,
  kFixNegative = 0xe0,
};

void PackUnsigned(uint64_t number, ByteWriter& out) {
  if (number < kFixMap) return out.U8(static_cast<uint8_t>(number));
  if (number <= UINT8_MAX) {
    out.U8(kUnsigned8);
    out.U8(static_cast<uint8_t>(number));
  } else if (number <= UINT16_MAX) {
    out.U8(kUnsigned16);
    out.U16(static_cast<uint16_t>(number));
  } else if (number <= UINT32_MAX) {
    out.U8(kUnsigned32);
    out.U32(static_cast<uint32_t>(number));
  } else {
    out.U8(kUnsigned64);
    out.U64(number);
  }
}

void PackNegative(int64_t number, ByteWriter& out) {
  if (number >= -32) return out.U8(static_cast<uint8_t>(number));
  if (number >= INT8_MIN) {
    out.U8(kSigned8);
    out.U8(static_cast<uint8_t>(number));
  } else if (number >= INT16_MIN) {
    out.U8(kSigned16);
    out.U16(static_cast<uint16_t>(number));
  } else if (number >= INT32_MIN) {
    out.U8(kSigned32);
    out.U32(static_cast<uint32_t>(number));
  } else {
    out.U8(kSigned64);
    out.U64(static_cast<uint64_t>(number));
  }
}

void PackNumber(double number, ByteWriter& out) {
  const bool is_whole = std::trunc(number) == number && number >= -0x1p63 && number < 0x1p63;
  if (is_whole && number >= 0) return PackUnsigned(static_cast<uint64_t>(number), out);
  if (is_whole) return PackNegative(static_cast<int64_t>(number), out);
  const auto shorter = static_cast<float>(number);
  if (static_cast<double>(shorter) == number) {
    out.U8(kFloat);
    out.U32(std::bit_cast<uint32_t>(shorter));
  } else {
    out.U8(kDouble);
    out.U64(std::bit_cast<uint64_t>(number));
  }
}

void PackText(std::string_view text, LuaBuffer& buffer) {
  ByteWriter out(&buffer.Reserve(kMarkedNumberBytesMax));
  if (text.size() < 32) {
    out.U8(static_cast<uint8_t>(kFixText | text.size()));
  } else if (text.size() <= UINT8_MAX) {
    out.U8(kText8);
    out.U8(static_cast<uint8_t>(text.size()));
  } else if (text.size() <= UINT16_MAX) {
    out.U8(kText16);
    out.U16(static_cast<uint16_t>(text.size()));
  } else {
    out.U8(kText32);
    out.U32(static_cast<uint32_t>(text.size()));
  }
  buffer.Append(text);
}

// An array's or a map's beginning: the 16 and 32 bit marks follow each other.
void PackCount(size_t count, Mark fix, Mark mark16, ByteWriter& out) {
  if (count < 16) return out.U8(static_cast<uint8_t>(fix | count));
  if (count <= UINT16_MAX) {
    out.U8(mark16);
    out.U16(static_cast<uint16_t>(count));
  } else {
    out.U8(static_cast<uint8_t>(mark16 + 1));
    out.U32(static_cast<uint32_t>(count));
  }
}

// How many pairs the table on the top has, and whether their keys are 1 to that number.
size_t CountOf(lua_State* lua, bool* is_array) {
  size_t count = 0;
  double largest = 0;
  *is_array = true;
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
    LuaMeter::Of(lua).Charge(lua, 1);
    ++count;
    const double key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
    *is_array = *is_array && key >= 1 && std::trunc(key) == key;
    largest = std::max(largest, key);
  }
  *is_array = *is_array && largest == static_cast<double>(count);
  return count;
}

void PackValue(lua_State* lua, int depth, EncodedTables& tables, LuaBuffer& buffer);

// The table on the top, which stays there.
void PackTable(lua_State* lua, int depth, EncodedTables& tables, LuaBuffer& buffer) {
  if (tables.Copy(
          lua, depth, [&](size_t bytes) -> auto& { return buffer.Reserve(bytes); }))
    return;
  const size_t begin = buffer.text().size();
  bool is_array = false;
  const size_t count = CountOf(lua, &is_array);
  ByteWriter out(&buffer.Reserve(kMarkedNumberBytesMax));
  if (is_array) {
    PackCount(count, kFixArray, kArray16, out);
    for (size_t i = 1; i <= count; ++i) {
      lua_rawgeti(lua, -1, static_cast<int>(i));
      PackValue(lua, depth + 1, tables, buffer);
    }
  } else {
    PackCount(count, kFixMap, kMap16, out);
    for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
      lua_pushvalue(lua, -2);
      PackValue(lua, depth + 1, tables, buffer);
      PackValue(lua, depth + 1, tables, buffer);
    }
  }
  tables.Note(lua, -1, depth, begin, buffer.text().size());
}

// The value on the top, which it takes off.
void PackValue(lua_State* lua, int depth, EncodedTables& tables, LuaBuffer& buffer) {
  luaL_checkstack(lua, 5, "the table is nested too deeply");
  ByteWriter out(&buffer.Reserve(kMarkedNumberBytesMax));
  switch (lua_type(lua, -1)) {
    case LUA_TSTRING:
      PackText(TextAt(lua, -1), buffer);
      break;
    case LUA_TBOOLEAN:
      out.U8(lua_toboolean(lua, -1) != 0 ? kTrue : kFalse);
      break;
    case LUA_TNUMBER:
      PackNumber(lua_tonumber(lua, -1), out);
      break;
    case LUA_TTABLE:
      depth == kDepthMax ? out.U8(kNil) : PackTable(lua, depth, tables, buffer);
      break;
    default:
      out.U8(kNil);
  }
  lua_pop(lua, 1);
}

int Pack(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) return luaL_argerror(lua, 0, "MessagePack pack needs input.");
  LuaBuffer buffer(lua);
  EncodedTables tables;
  for (int i = 1; i <= count; ++i) {
    luaL_checkstack(lua, 1, "too many arguments");
    lua_pushvalue(lua, i);
    PackValue(lua, 0, tables, buffer);
  }
  buffer.Push();
  return 1;
}

void UnpackValue(lua_State* lua, ByteReader& in);

void UnpackArray(lua_State* lua, uint64_t count, ByteReader& in) {
  lua_newtable(lua);
  for (uint64_t i = 1; i <= count && in.ok(); ++i) {
    UnpackValue(lua, in);
    lua_rawseti(lua, -2, static_cast<int>(i));
  }
}

void UnpackMap(lua_State* lua, uint64_t count, ByteReader& in) {
  lua_newtable(lua);
  for (uint64_t i = 0; i < count && in.ok(); ++i) {
    UnpackValue(lua, in);
    UnpackValue(lua, in);
    const bool is_nan = lua_type(lua, -2) == LUA_TNUMBER && std::isnan(lua_tonumber(lua, -2));
    const bool is_key = !lua_isnil(lua, -2) && !is_nan;
    if (!is_key) in.Fail();
    is_key ? lua_rawset(lua, -3) : lua_pop(lua, 2);
  }
}

// Not inlined, so that the frames of the recursion stay small: it goes as deep as Lua's stack.
[[gnu::noinline]] void UnpackScalar(lua_State* lua, uint8_t mark, ByteReader& in) {
  const auto number = [&](auto value) { lua_pushnumber(lua, static_cast<lua_Number>(value)); };
  if (mark < kFixMap) return number(mark);
  if (mark < kNil) return PushText(lua, in.Raw(mark & 0x1f));
  if (mark >= kFixNegative) return number(static_cast<int8_t>(mark));
  switch (mark) {
    case kNil:
      return lua_pushnil(lua);
    case kFalse:
    case kTrue:
      return lua_pushboolean(lua, mark == kTrue ? 1 : 0);
    case kFloat:
      return number(std::bit_cast<float>(in.U32()));
    case kDouble:
      return number(std::bit_cast<double>(in.U64()));
    case kUnsigned8:
      return number(in.U8());
    case kUnsigned16:
      return number(in.U16());
    case kUnsigned32:
      return number(in.U32());
    case kUnsigned64:
      return number(in.U64());
    case kSigned8:
      return number(static_cast<int8_t>(in.U8()));
    case kSigned16:
      return number(static_cast<int16_t>(in.U16()));
    case kSigned32:
      return number(static_cast<int32_t>(in.U32()));
    case kSigned64:
      return number(static_cast<int64_t>(in.U64()));
    case kText8:
    case kBytes8:
      return PushText(lua, in.Raw(in.U8()));
    case kText16:
    case kBytes16:
      return PushText(lua, in.Raw(in.U16()));
    case kText32:
    case kBytes32:
      return PushText(lua, in.Raw(in.U32()));
    default:
      in.Fail();
      return lua_pushnil(lua);
  }
}

[[gnu::noinline]] uint64_t UnpackCount(uint8_t mark, ByteReader& in) {
  if (mark < kFixText) return mark & 0xf;
  return mark == kArray16 || mark == kMap16 ? in.U16() : in.U32();
}

// Pushes one value, also where the reader has failed.
void UnpackValue(lua_State* lua, ByteReader& in) {
  luaL_checkstack(lua, 5, "the data is nested too deeply");
  LuaMeter::Of(lua).Charge(lua, 1);
  const uint8_t mark = in.U8();
  const bool is_map = (mark >= kFixMap && mark < kFixArray) || mark == kMap16 || mark == kMap32;
  const bool is_array =
      (mark >= kFixArray && mark < kFixText) || mark == kArray16 || mark == kArray32;
  if (!is_map && !is_array) return UnpackScalar(lua, mark, in);
  const uint64_t count = UnpackCount(mark, in);
  is_map ? UnpackMap(lua, count, in) : UnpackArray(lua, count, in);
}

// Up to `limit` values from `offset`. `tells_offset`: before them where the next one begins, or -1.
int Unpack(lua_State* lua, lua_Integer limit, lua_Integer offset, bool tells_offset) {
  size_t length = 0;
  const char* text = luaL_checklstring(lua, 1, &length);
  if (limit < 0 || offset < 0) {
    return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.",
                      static_cast<int>(offset), static_cast<int>(limit));
  }
  if (static_cast<size_t>(offset) > length) {
    return luaL_error(lua, "Start offset %d greater than input length %d.",
                      static_cast<int>(offset), static_cast<int>(length));
  }
  lua_settop(lua, 1);  // the text stays
  ByteReader in(std::string_view(text, length).substr(static_cast<size_t>(offset)));
  for (lua_Integer i = 0; i < limit && in.remaining() > 0; ++i) {
    luaL_checkstack(lua, 2, "too many values");
    UnpackValue(lua, in);
    if (!in.ok()) return luaL_error(lua, "Bad data format in input.");
  }
  if (tells_offset) {
    const bool is_end = in.remaining() == 0;
    lua_pushinteger(lua, is_end ? -1 : static_cast<lua_Integer>(length - in.remaining()));
    lua_insert(lua, 2);
  }
  return lua_gettop(lua) - 1;
}

int UnpackAll(lua_State* lua) { return Unpack(lua, INT_MAX, 0, false); }
int UnpackOne(lua_State* lua) { return Unpack(lua, 1, luaL_optinteger(lua, 2, 0), true); }
int UnpackLimit(lua_State* lua) {
  return Unpack(lua, luaL_checkinteger(lua, 2), luaL_optinteger(lua, 3, 0), true);
}

}  // namespace

void PushMsgpackLibrary(lua_State* lua) {
  lua_newtable(lua);
  SetFunctions(lua, {{"pack", Pack},
                     {"unpack", UnpackAll},
                     {"unpack_one", UnpackOne},
                     {"unpack_limit", UnpackLimit}});
  SetText(lua, "_NAME", "cmsgpack");
  SetText(lua, "_VERSION", "lua-cmsgpack 0.4.0");
}

}  // namespace kindred
