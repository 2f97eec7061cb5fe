#include "sort/sort_pattern.h"

#include "hashes/hash.h"

namespace kindred {
namespace {

constexpr std::string_view kSortNoOtherKeys =
    "ERR the BY and GET options of SORT cannot read other keys here; nothing was done";

// `field` empty: the key is to hold a string.
std::optional<std::string> ReadOtherKey(CommandKeys& keys, std::string_view name,
                                        std::string_view field) {
  if (keys.call().other_key == nullptr) Fail(kSortNoOtherKeys);
  CommandKey& key = keys.Other(name);
  key.CountLookup();
  const Kind kind = field.empty() ? Kind::kString : Kind::kHash;
  if (key.value() == nullptr || key.value()->kind != kind) return std::nullopt;
  if (field.empty()) return std::string(key.value()->payload);
  Hash hash(*key.Find(Kind::kHash), keys.call().now_ms);
  return std::optional<std::string>(hash.Get(field));
}

}  // namespace

std::optional<std::string> SortPattern::Read(CommandKeys& keys, std::string_view element) const {
  if (text_ == "#") return std::string(element);
  if (!NamesKey()) return std::nullopt;
  const size_t star = text_.find('*');
  std::string_view suffix = text_.substr(star + 1);
  std::string_view field;
  // An arrow at the very end is a part of the key's name.
  if (const size_t arrow = suffix.find("->"); arrow != suffix.npos && arrow + 2 < suffix.size()) {
    field = suffix.substr(arrow + 2);
    suffix = suffix.substr(0, arrow);
  }
  std::string name(text_.substr(0, star));
  name.append(element).append(suffix);
  return ReadOtherKey(keys, name, field);
}

}  // namespace kindred
