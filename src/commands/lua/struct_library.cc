#include "lua/struct_library.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "lua/api.h"

namespace kindred {
namespace {

constexpr size_t kAlignMax = 8;
constexpr size_t kIntegerMax = 32;

// Walks over a format, and knows where in the bytes its items lie.
class Format {
 public:
  Format(lua_State* lua, const char* format) : lua_(lua), next_(format) {}

  struct Item {
    char type = 0;
    size_t size = 0;
    size_t padding = 0;  // before it
  };
  // `offset`: where the bytes have got to. False: that was all.
  bool Next(size_t offset, Item* item) {
    while (*next_ != '\0') {
      LuaMeter::Of(lua_).Charge(lua_, 1);
      const char type = *next_++;
      if (IsSetting(type)) continue;
      *item = {type, SizeOf(type), 0};
      const bool aligned = item->size > 0 && type != 'c' && type != 'x' && type != 's';
      const size_t align = std::min(item->size, align_);
      if (aligned && std::has_single_bit(align)) item->padding = (align - offset % align) % align;
      return true;
    }
    return false;
  }
  bool little_endian() const { return little_endian_; }

 private:
  bool IsSetting(char type) {
    switch (type) {
      case ' ':
        return true;
      case '<':
      case '>':
        little_endian_ = type == '<';
        return true;
      case '=':
        little_endian_ = std::endian::native == std::endian::little;
        return true;
      case '!':
        align_ = ReadNumber(kAlignMax);
        if (!std::has_single_bit(align_)) luaL_error(lua_, "alignment is not a power of 2");
        return true;
      default:
        return false;
    }
  }

  size_t SizeOf(char type) {
    switch (type) {
      case 'b':
      case 'B':
      case 'x':
        return 1;
      case 'h':
      case 'H':
        return sizeof(short);
      case 'l':
      case 'L':
        return sizeof(long);
      case 'T':
        return sizeof(size_t);
      case 'f':
        return sizeof(float);
      case 'd':
        return sizeof(double);
      case 's':
        return 0;
      case 'c':
        return ReadNumber(1);
      case 'i':
      case 'I': {
        const size_t size = ReadNumber(sizeof(int));
        if (size > kIntegerMax) {
          luaL_error(lua_, "integral size %d is larger than limit of %d", static_cast<int>(size),
                     static_cast<int>(kIntegerMax));
        }
        return size;
      }
      default:
        return static_cast<size_t>(luaL_error(lua_, "invalid format option '%c'", type));
    }
  }

  size_t ReadNumber(size_t otherwise) {
    if (*next_ < '0' || *next_ > '9') return otherwise;
    size_t number = 0;
    for (; *next_ >= '0' && *next_ <= '9'; ++next_) {
      if (number > INT32_MAX / 10 - 1) luaL_error(lua_, "integral size overflow");
      number = number * 10 + static_cast<size_t>(*next_ - '0');
    }
    return number;
  }

  lua_State* const lua_;
  const char* next_;
  bool little_endian_ = std::endian::native == std::endian::little;
  size_t align_ = 1;
};

void AppendInteger(uint64_t bits, bool negative, size_t size, bool little_endian,
                   std::string* out) {
  std::string bytes(size, negative ? '\xff' : '\0');
  for (size_t i = 0; i < std::min(size, sizeof(bits)); ++i) {
    const size_t place = little_endian ? i : size - 1 - i;
    bytes[place] = static_cast<char>(bits >> (8 * i));
  }
  *out += bytes;
}

uint64_t IntegerOf(std::string_view bytes, bool little_endian) {
  uint64_t bits = 0;
  for (size_t i = std::min(bytes.size(), sizeof(bits)); i > 0; --i) {
    const size_t place = little_endian ? i - 1 : bytes.size() - i;
    bits = (bits << 8) | static_cast<uint8_t>(bytes[place]);
  }
  return bits;
}

void PackStructNumber(lua_State* lua, int argument, const Format::Item& item, bool little_endian,
                      std::string* out) {
  const lua_Number number = luaL_checknumber(lua, argument);
  if (item.type == 'f') {
    const auto bits = std::bit_cast<uint32_t>(static_cast<float>(number));
    return AppendInteger(bits, false, item.size, little_endian, out);
  }
  if (item.type == 'd') {
    return AppendInteger(std::bit_cast<uint64_t>(number), false, item.size, little_endian, out);
  }
  const bool fits = number >= -0x1p63 && number < 0x1p64;
  luaL_argcheck(lua, fits, argument, "integer expected");
  const auto bits = number < 0 ? static_cast<uint64_t>(static_cast<int64_t>(number))
                               : static_cast<uint64_t>(number);
  AppendInteger(bits, number < 0, item.size, little_endian, out);
}

int StructPack(lua_State* lua) {
  Format format(lua, luaL_checkstring(lua, 1));
  LuaBuffer out(lua);
  int argument = 2;
  for (Format::Item item; format.Next(out.text().size(), &item);) {
    out.Reserve(item.padding).append(item.padding, '\0');
    if (item.type == 'x') {
      out.Append('\0');
    } else if (item.type == 'c' || item.type == 's') {
      size_t length = 0;
      const char* text = luaL_checklstring(lua, argument, &length);
      const size_t size = item.size == 0 ? length : item.size;
      luaL_argcheck(lua, length >= size, argument, "string too short");
      out.Append({text, size});
      if (item.type == 's') out.Append('\0');
      ++argument;
    } else {
      PackStructNumber(lua, argument++, item, format.little_endian(), &out.Reserve(item.size));
    }
  }
  out.Push();
  return 1;
}

void PushNumber(lua_State* lua, const Format::Item& item, std::string_view bytes,
                bool little_endian) {
  const uint64_t bits = IntegerOf(bytes, little_endian);
  if (item.type == 'f') {
    return lua_pushnumber(lua, std::bit_cast<float>(static_cast<uint32_t>(bits)));
  }
  if (item.type == 'd') return lua_pushnumber(lua, std::bit_cast<double>(bits));
  const bool is_signed = item.type >= 'a';  // lower case
  if (!is_signed || item.size == 0) return lua_pushnumber(lua, static_cast<lua_Number>(bits));
  const size_t unused = item.size < sizeof(bits) ? 8 * (sizeof(bits) - item.size) : 0;
  lua_pushnumber(lua, static_cast<lua_Number>(static_cast<int64_t>(bits << unused) >> unused));
}

int StructUnpack(lua_State* lua) {
  Format format(lua, luaL_checkstring(lua, 1));
  size_t length = 0;
  const char* text = luaL_checklstring(lua, 2, &length);
  const std::string_view data(text, length);
  const lua_Integer from = luaL_optinteger(lua, 3, 1);
  luaL_argcheck(lua, from > 0, 3, "offset must be 1 or greater");
  size_t at = static_cast<size_t>(from) - 1;
  lua_settop(lua, 3);  // the format and the data stay
  for (Format::Item item; format.Next(at, &item);) {
    luaL_checkstack(lua, 2, "too many results");
    at += item.padding;
    if (item.type == 'c' && item.size == 0) {
      const bool has_size = lua_gettop(lua) > 3 && lua_isnumber(lua, -1) != 0;
      if (!has_size) return luaL_error(lua, "format 'c0' needs a previous size");
      const lua_Number size = lua_tonumber(lua, -1);
      lua_pop(lua, 1);
      luaL_argcheck(lua, size >= 0 && size <= static_cast<lua_Number>(length), 2,
                    "data string too short");
      item.size = static_cast<size_t>(size);
    }
    if (item.type == 's') {
      const size_t end = at <= length ? data.find('\0', at) : std::string_view::npos;
      if (end == std::string_view::npos) return luaL_error(lua, "unfinished string in data");
      PushText(lua, data.substr(at, end - at));
      at = end + 1;
      continue;
    }
    luaL_argcheck(lua, at <= length && item.size <= length - at, 2, "data string too short");
    const std::string_view bytes = data.substr(at, item.size);
    at += item.size;
    if (item.type == 'x') continue;
    if (item.type == 'c') {
      PushText(lua, bytes);
    } else {
      PushNumber(lua, item, bytes, format.little_endian());
    }
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(at + 1));
  return lua_gettop(lua) - 3;
}

int Size(lua_State* lua) {
  Format format(lua, luaL_checkstring(lua, 1));
  size_t size = 0;
  for (Format::Item item; format.Next(size, &item);) {
    luaL_argcheck(lua, item.type != 's', 1, "variable-size format in call to 'size'");
    luaL_argcheck(lua, item.type != 'c' || item.size > 0, 1,
                  "variable-length format in call to 'size'");
    size += item.padding + item.size;
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(size));
  return 1;
}

}  // namespace

void PushStructLibrary(lua_State* lua) {
  lua_newtable(lua);
  SetFunctions(lua, {{"pack", StructPack}, {"unpack", StructUnpack}, {"size", Size}});
}

}  // namespace kindred
