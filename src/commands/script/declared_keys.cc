#include "script/declared_keys.h"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "script/lua_tokens.h"

namespace kindred {
namespace {

constexpr size_t kSourceBytesMax = 256u << 10;  // a longer text is not read, and shows nothing

using Words = std::initializer_list<std::string_view>;
constexpr std::string_view kAny = "";  // in a pattern: any token

bool IsOneOf(std::string_view token, Words words) {
  return std::ranges::find(words, token) != words.end();
}

// Goes through a text three times: for the tables of declared keys, for the names of such keys, and
// for all that is done with them.
class Reading {
 public:
  Reading(std::string_view source, const CommandTable& commands)
      : tokens_(LuaTokens(source)), is_known_(tokens_.size()), commands_(commands) {}

  bool KeepsToDeclaredKeys(bool is_library) {
    is_library ? FindParameters() : static_cast<void>(tables_.insert("KEYS"));
    for (size_t i = 0; i < tokens_.size(); ++i) FindKeyName(i);
    for (size_t i = 0; i < tokens_.size(); ++i) {
      if (!is_known_[i] && !IsHarmless(i)) return false;
    }
    return true;
  }

 private:
  // Empty beyond either end.
  std::string_view At(size_t i) const { return i < tokens_.size() ? tokens_[i] : ""; }

  bool Has(size_t i, Words pattern) const {
    return std::ranges::all_of(pattern, [&](std::string_view word) {
      const std::string_view token = At(i++);
      return !token.empty() && (word == kAny || word == token);
    });
  }

  // KEYS[1]: four tokens.
  bool IsElement(size_t i) const { return tables_.contains(At(i)) && Has(i + 1, {"[", kAny, "]"}); }

  // The token is given to redis.register_function as what it is to call.
  bool IsCallback(size_t i) const {
    return Has(i - 4, {"register_function", "(", kAny, ","}) || Has(i - 2, {"callback", "="});
  }

  // The first parameters of functions that only the server calls.
  void FindParameters() {
    absl::flat_hash_set<std::string_view> used_otherwise;
    for (size_t i = 0; i < tokens_.size(); ++i) {
      const bool is_registered = IsCallback(i) && IsOneOf(At(i + 1), {")", ",", "}"});
      if (At(i - 1) != "function" && !is_registered) used_otherwise.insert(At(i));
    }
    for (size_t i = 0; i < tokens_.size(); ++i) {
      if (Has(i, {"function", "(", kAny}) && IsCallback(i)) {
        Learn(i + 2, &tables_);
      } else if (Has(i, {"function", kAny, "(", kAny}) && !used_otherwise.contains(At(i + 1))) {
        Learn(i + 3, &tables_);
      }
    }
  }

  void FindKeyName(size_t i) {
    if (Has(i, {"for", kAny, ",", kAny, "in", kAny, "(", kAny, ")", "do"}) &&
        IsOneOf(At(i + 5), {"ipairs", "pairs"}) && tables_.contains(At(i + 7))) {
      Learn(i + 3, &keys_);
      is_known_[i + 7] = true;
    }
    if (At(i) != "local") return;
    size_t equals = i + 2;
    while (At(equals) == ",") equals += 2;
    const std::string_view next = At(equals + 5);
    const bool ends = IsLuaWord(next) ? !IsOneOf(next, {"and", "or"}) : IsOneOf(next, {";", ","});
    if (At(equals) != "=" || !IsElement(equals + 1) || !ends) return;
    Learn(i + 1, &keys_);
    is_known_[equals + 1] = true;
  }

  void Learn(size_t i, absl::flat_hash_set<std::string_view>* names) {
    if (!IsLuaWord(At(i))) return;
    names->insert(At(i));
    is_known_[i] = true;
  }

  bool IsHarmless(size_t i) {
    const std::string_view token = At(i);
    if (IsOneOf(token, {"redis", "server"})) {
      return At(i + 1) == "." && (!IsOneOf(At(i + 2), {"call", "pcall"}) || TakeCall(i + 3));
    }
    if (tables_.contains(token)) {
      const bool may_be_set = At(i + 4) == "=" || (At(i + 4) == "," && At(i - 1) != "(");
      return At(i - 1) == "#" || (IsElement(i) && !may_be_set);
    }
    if (keys_.contains(token)) return !IsOneOf(At(i + 1), {"=", ",", "(", ")", "in"});
    return !IsOneOf(token, {"_G", "getfenv", "setfenv", "load", "loadstring"});
  }

  // Whether the arguments that begin here are a command on a declared key, or on none.
  bool TakeCall(size_t i) {
    const std::string_view name = At(i + 1);
    if (At(i) != "(" || name.size() < 2 || !IsOneOf(name.substr(0, 1), {"'", "\""})) return false;
    const CommandRow* row = commands_.Find(name.substr(1, name.size() - 2));
    if (row == nullptr) return false;
    if (row->name == "time") return At(i + 2) == ")";
    if (row->kind != RowKind::kRead && row->kind != RowKind::kWrite) return false;
    const size_t key = i + 3;
    const size_t length = IsElement(key) ? 4 : keys_.contains(At(key)) ? 1 : 0;
    if (At(i + 2) != "," || length == 0 || row->keys.first != 1) return false;
    is_known_[key] = true;
    return At(key + length) == ")" || (At(key + length) == "," && row->keys.last == 1);
  }

  const std::vector<std::string_view> tokens_;
  std::vector<bool> is_known_;  // by token: it is part of one of the harmless forms
  const CommandTable& commands_;
  absl::flat_hash_set<std::string_view> tables_;  // names of the table of declared keys
  absl::flat_hash_set<std::string_view> keys_;    // names of one of them
};

}  // namespace

bool KeepsToDeclaredKeys(const Script& script, const CommandTable& commands) {
  Script::Reach reach = script.reach.load(std::memory_order_relaxed);
  if (reach == Script::Reach::kNotKnownYet) {
    const bool keeps =
        script.source.size() <= kSourceBytesMax &&
        Reading(script.source, commands).KeepsToDeclaredKeys(!script.library.empty());
    reach = keeps ? Script::Reach::kDeclaredKeys : Script::Reach::kAnyKey;
    script.reach.store(reach, std::memory_order_relaxed);
  }
  return reach == Script::Reach::kDeclaredKeys;
}

}  // namespace kindred
