// cjson.decode. Recursion is bounded by Lua's stack, which gives a C function 8000 slots.
// The text ends at its first NUL, as in Lua CJSON.

#include <strings.h>

#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <cstring>

#include "base/utf8.h"
#include "lua/api.h"
#include "lua/json_library.h"

namespace kindred {
namespace {

// The value of four hexadecimal digits, or -1.
int ReadHex4(const char* digits) {
  uint16_t value = 0;
  const char* const end = std::from_chars(digits, digits + strnlen(digits, 4), value, 16).ptr;
  return end - digits == 4 ? value : -1;
}

// What strtod reads and JSON forbids: a plus, leading zeros, hexadecimal, inf and nan.
bool IsNonStandardNumber(const char* text) {
  if (*text == '+') return true;
  if (*text == '-') ++text;
  if (*text == '0') return (text[1] | 0x20) == 'x' || (text[1] >= '0' && text[1] <= '9');
  return *text > '9' && (strncasecmp(text, "inf", 3) == 0 || strncasecmp(text, "nan", 3) == 0);
}

class JsonDecoder {
 public:
  JsonDecoder(lua_State* lua, const JsonSettings& settings, const char* text)
      : lua_(lua), meter_(LuaMeter::Of(lua)), settings_(settings), begin_(text), next_(text) {}

  void PushDecoded() {
    Advance();
    ReadValue(0);
    Advance();
    Expect(kEnd, "the end");
  }

 private:
  // A string, number, boolean or null is pushed as soon as it has been scanned.
  enum Token : uint8_t {
    kObjectBegin,
    kObjectEnd,
    kArrayBegin,
    kArrayEnd,
    kColon,
    kComma,
    kEnd,
    kString,
    kNumber,
    kBoolean,
    kNull,
    kError
  };

  // These begin at the current token, end at the last token of the value, and push the value.
  void ReadValue(int depth) {
    if (token_ == kObjectBegin) return ReadObject(depth + 1);
    if (token_ == kArrayBegin) return ReadArray(depth + 1);
    if (token_ < kString || token_ > kNull) Unexpected("value");
  }

  void ReadObject(int depth) {
    BeginTable(depth);
    if (Advance() == kObjectEnd) return;
    while (true) {
      Expect(kString, "object key string");
      Advance();
      Expect(kColon, "colon");
      Advance();
      ReadValue(depth);
      lua_rawset(lua_, -3);
      if (Advance() == kObjectEnd) return;
      Expect(kComma, "comma or object end");
      Advance();
    }
  }

  void ReadArray(int depth) {
    BeginTable(depth);
    if (settings_.decode_array_with_array_mt == JsonSettings::kOn) {
      lua_createtable(lua_, 0, 1);
      lua_pushboolean(lua_, 1);
      lua_setfield(lua_, -2, kJsonArrayField);
      lua_setmetatable(lua_, -2);
    }
    if (Advance() == kArrayEnd) return;
    for (int i = 1;; ++i) {
      ReadValue(depth);
      lua_rawseti(lua_, -2, i);
      if (Advance() == kArrayEnd) return;
      Expect(kComma, "comma or array end");
      Advance();
    }
  }

  void BeginTable(int depth) {
    if (depth > settings_.decode_max_depth || lua_checkstack(lua_, 6) == 0) {
      luaL_error(lua_, "Found too many nested data structures (%d) at character %d", depth,
                 static_cast<int>(next_ - begin_));
    }
    lua_newtable(lua_);
  }

  void Expect(Token token, const char* name) {
    if (token_ != token) Unexpected(name);
  }

  void Unexpected(const char* expected) {
    static constexpr const char* kNames[] = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END",
                                             "T_COLON",     "T_COMMA",   "T_END",       "T_STRING",
                                             "T_NUMBER",    "T_BOOLEAN", "T_NULL"};
    luaL_error(lua_, "Expected %s but found %s at character %d", expected,
               token_ == kError ? error_ : kNames[token_],
               static_cast<int>(token_begin_ - begin_) + 1);
  }

  Token Advance() {
    const char* from = next_;
    while (*next_ == ' ' || *next_ == '\t' || *next_ == '\n' || *next_ == '\r') ++next_;
    token_begin_ = next_;
    token_ = Scan();
    meter_.ChargeBytes(lua_, static_cast<size_t>(next_ - from));
    return token_;
  }

  Token Scan() {
    constexpr std::string_view kSigns = "{}[]:,";  // in the order of Token
    const char first = *next_;
    if (first == '\0') return kEnd;
    if (first == '"') return ScanString();
    if (first == '-' || (first >= '0' && first <= '9')) return ScanNumber();
    if (const size_t sign = kSigns.find(first); sign != std::string_view::npos) {
      ++next_;
      return static_cast<Token>(sign);
    }
    if (Skip("true") || Skip("false")) {
      lua_pushboolean(lua_, first == 't' ? 1 : 0);
      return kBoolean;
    }
    if (Skip("null")) {
      lua_pushlightuserdata(lua_, nullptr);
      return kNull;
    }
    const bool is_lenient = settings_.decode_invalid_numbers == JsonSettings::kOn;
    return is_lenient && IsNonStandardNumber(next_) ? ScanNumber() : Fail("invalid token");
  }

  bool Skip(std::string_view word) {
    if (std::strncmp(next_, word.data(), word.size()) != 0) return false;
    next_ += word.size();
    return true;
  }

  Token ScanNumber() {
    if (settings_.decode_invalid_numbers == JsonSettings::kOff && IsNonStandardNumber(next_)) {
      return Fail("invalid number");
    }
    char* end = nullptr;
    const double number = std::strtod(next_, &end);
    if (end == next_) return Fail("invalid number");
    next_ = end;
    lua_pushnumber(lua_, number);
    return kNumber;
  }

  std::string_view ScanPlainText() {
    const char* from = next_;
    while (*next_ != '"' && *next_ != '\\' && *next_ != '\0') ++next_;
    return {from, next_};
  }

  Token ScanString() {
    ++next_;
    const std::string_view plain = ScanPlainText();
    if (*next_ != '"') return ScanEscapedString(plain);
    ++next_;
    PushText(lua_, plain);
    return kString;
  }

  Token ScanEscapedString(std::string_view start) {
    constexpr std::string_view kNames = "\"\\/bfnrt", kEscaped = "\"\\/\b\f\n\r\t";
    LuaBuffer text(lua_);
    for (text.Append(start); *next_ != '"'; text.Append(ScanPlainText())) {
      if (*next_ == '\0') return Fail("unexpected end of string");
      if (next_[1] == 'u') {
        if (!ScanUnicodeEscape(text)) return Fail("invalid unicode escape code");
        continue;
      }
      const size_t known = kNames.find(next_[1]);
      if (known == std::string_view::npos) return Fail("invalid escape code");
      text.Append(kEscaped[known]);
      next_ += 2;
    }
    ++next_;
    text.Push();
    return kString;
  }

  // \uXXXX, or two of them that are a surrogate pair of UTF-16.
  bool ScanUnicodeEscape(LuaBuffer& text) {
    constexpr int kHigh = 0xd800, kLow = 0xdc00, kBits = 0x3ff;
    int code = ReadHex4(next_ + 2);
    if (code < 0 || (code & ~kBits) == kLow) return false;
    if ((code & ~kBits) == kHigh) {
      const int low = next_[6] == '\\' && next_[7] == 'u' ? ReadHex4(next_ + 8) : -1;
      if ((low & ~kBits) != kLow) return false;
      code = 0x10000 + ((code & kBits) << 10) + (low & kBits);
      next_ += 6;
    }
    next_ += 6;
    text.Append(EncodeUtf8(code));
    return true;
  }

  Token Fail(const char* error) {
    error_ = error;
    token_begin_ = next_;
    return kError;
  }

  lua_State* const lua_;
  LuaMeter& meter_;
  const JsonSettings& settings_;
  const char* const begin_;
  const char* next_;
  Token token_ = kEnd;
  const char* token_begin_ = nullptr;
  const char* error_ = "";
};

}  // namespace

void DecodeJson(lua_State* lua, const JsonSettings& settings) {
  const std::string_view text = CheckText(lua, 1);
  if (text.size() >= 2 && (text[0] == '\0' || text[1] == '\0')) {
    luaL_error(lua, "JSON parser does not support UTF-16 or UTF-32");
  }
  JsonDecoder(lua, settings, text.data()).PushDecoded();
}

}  // namespace kindred
