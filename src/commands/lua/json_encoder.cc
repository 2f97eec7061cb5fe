// cjson.encode. Recursion is bounded by Lua's stack, which gives a C function 8000 slots.

#include <algorithm>
#include <charconv>
#include <climits>
#include <cmath>
#include <cstdint>

#include "lua/api.h"
#include "lua/encoded_tables.h"
#include "lua/json_library.h"

namespace kindred {
namespace {

class JsonEncoder {
 public:
  JsonEncoder(lua_State* lua, const JsonSettings& settings)
      : lua_(lua), meter_(LuaMeter::Of(lua)), settings_(settings), out_(lua) {}

  void PushEncoded() {
    WriteValue(0);
    out_.Push();
  }

 private:
  // These write the value at the top of the stack, and leave it there.
  void WriteValue(int depth) {
    const int type = lua_type(lua_, -1);
    if (type == LUA_TSTRING) return WriteString(-1);
    if (type == LUA_TNUMBER) return WriteNumber(-1);
    if (type == LUA_TTABLE) return WriteTable(depth + 1);
    if (type == LUA_TBOOLEAN) return WriteWord(lua_toboolean(lua_, -1) != 0 ? "true" : "false");
    if (type == LUA_TNIL || type == LUA_TLIGHTUSERDATA) return WriteWord("null");
    Refuse(-1, "type not supported");
  }

  void WriteTable(int depth) {
    if (depth > settings_.encode_max_depth || lua_checkstack(lua_, 4) == 0) {
      luaL_error(lua_, "Cannot serialise, excessive nesting (%d)", depth);
    }
    if (tables_.Copy(
            lua_, depth, [this](size_t bytes) -> auto& { return out_.Reserve(bytes); }))
      return;
    const size_t begin = out_.text().size();
    const int length = ArrayLength();
    length == kNoArray ? WriteObject(depth) : WriteArray(length, depth);
    tables_.Note(lua_, -1, depth, begin, out_.text().size());
  }

  void WriteArray(int length, int depth) {
    out_.Append('[');
    for (int i = 0; i < length; ++i) {
      if (i > 0) out_.Append(',');
      lua_rawgeti(lua_, -1, i + 1);
      WriteValue(depth);
      lua_pop(lua_, 1);
    }
    out_.Append(']');
  }

  void WriteObject(int depth) {
    out_.Append('{');
    bool is_first = true;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
      if (!is_first) out_.Append(',');
      is_first = false;
      WriteKey();
      WriteValue(depth);
    }
    out_.Append('}');
  }

  void WriteKey() {
    if (lua_type(lua_, -2) == LUA_TSTRING) {
      WriteString(-2);
    } else if (lua_type(lua_, -2) == LUA_TNUMBER) {
      out_.Append('"');
      WriteNumber(-2);
      out_.Append('"');
    } else {
      Refuse(-2, "table key must be a number or string");
    }
    out_.Append(':');
  }

  // Of the table at the top of the stack.
  int ArrayLength() {
    if (luaL_getmetafield(lua_, -1, kJsonArrayField) != 0) {
      const bool is_marked = lua_toboolean(lua_, -1) != 0;
      lua_pop(lua_, 1);
      if (is_marked) return static_cast<int>(lua_objlen(lua_, -1));
    }
    int64_t count = 0;
    int last = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
      meter_.Charge(lua_, 1);
      const double key = lua_type(lua_, -2) == LUA_TNUMBER ? lua_tonumber(lua_, -2) : 0;
      if (key < 1 || key > INT_MAX || std::trunc(key) != key) {
        lua_pop(lua_, 2);
        return kNoArray;
      }
      last = std::max(last, static_cast<int>(key));
      ++count;
    }
    const bool is_sparse = settings_.encode_sparse_ratio > 0 &&
                           last > count * settings_.encode_sparse_ratio &&
                           last > settings_.encode_sparse_safe;
    if (is_sparse && settings_.encode_sparse_convert == JsonSettings::kOff) {
      Refuse(-1, "excessively sparse array");
    }
    return is_sparse || count == 0 ? kNoArray : last;
  }

  void WriteWord(const char* word) { out_.Append(word); }

  void WriteNumber(int index) {
    const double number = lua_tonumber(lua_, index);
    if (!std::isfinite(number)) {
      const int choice = settings_.encode_invalid_numbers;
      if (choice == JsonSettings::kOff) Refuse(index, "must not be NaN or Inf");
      if (choice == JsonSettings::kNull) return WriteWord("null");
      if (std::isnan(number)) return WriteWord("nan");
    }
    const auto printed =
        std::to_chars(digits_, digits_ + sizeof(digits_), number, std::chars_format::general,
                      settings_.encode_number_precision);
    out_.Append({digits_, printed.ptr});
  }

  void WriteString(int index) {
    const auto needs_escape = [](uint8_t c) {
      return c < ' ' || c == 0x7f || c == '"' || c == '\\' || c == '/';
    };
    out_.Append('"');
    for (std::string_view rest = TextAt(lua_, index); !rest.empty();) {
      size_t plain = 0;
      while (plain < rest.size() && !needs_escape(rest[plain])) ++plain;
      out_.Append(rest.substr(0, plain));
      if (plain == rest.size()) break;
      WriteEscape(rest[plain]);
      rest.remove_prefix(plain + 1);
    }
    out_.Append('"');
  }

  void WriteEscape(char c) {
    constexpr std::string_view kEscaped = "\"\\/\b\f\n\r\t", kNames = "\"\\/bfnrt";
    constexpr std::string_view kHexDigits = "0123456789abcdef";
    std::string& text = out_.Reserve(6);
    text += '\\';
    if (const size_t known = kEscaped.find(c); known != std::string_view::npos) {
      text += kNames[known];
    } else {
      text += "u00";
      text += kHexDigits[c >> 4];
      text += kHexDigits[c & 0xf];
    }
  }

  void Refuse(int index, const char* reason) {
    luaL_error(lua_, "Cannot serialise %s: %s", luaL_typename(lua_, index), reason);
  }

  static constexpr int kNoArray = -1;

  lua_State* const lua_;
  LuaMeter& meter_;
  const JsonSettings& settings_;
  LuaBuffer out_;
  EncodedTables tables_;
  char digits_[32] = {};
};

}  // namespace

void EncodeJson(lua_State* lua, const JsonSettings& settings) {
  JsonEncoder(lua, settings).PushEncoded();
}

}  // namespace kindred
