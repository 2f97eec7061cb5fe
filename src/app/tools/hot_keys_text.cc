#include "tools/hot_keys_text.h"

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>

#include "base/quoted.h"
#include "fmt/format.h"

namespace kindred {
namespace {

// The nodes count what their own clients send, so nothing is counted twice.
std::vector<ToldKey> Added(const std::vector<ToldKey>& told) {
  std::map<std::tuple<std::string, int64_t, int64_t>, ToldKey> by_key;
  for (const ToldKey& each : told) {
    const auto [found, is_new] = by_key.try_emplace({each.key, each.db, each.slot}, each);
    if (is_new) continue;
    ToldKey& sum = found->second;
    const double writes = sum.written * sum.per_s + each.written * each.per_s;
    sum.per_s += each.per_s;
    sum.written = writes / sum.per_s;
  }
  std::vector<ToldKey> keys;
  keys.reserve(by_key.size());
  for (const auto& [key, sum] : by_key) keys.push_back(sum);
  return keys;
}

}  // namespace

std::string HotKeysText(const std::vector<ToldKey>& told, size_t count) {
  std::vector<ToldKey> keys = Added(told);
  if (keys.empty()) return "No client has used a key in the last minute.\n";
  std::ranges::stable_sort(keys, std::greater(), &ToldKey::per_s);
  if (keys.size() > count) keys.resize(count);
  constexpr const char* kRow = "{:>10}{:>8}{:>4}  {:<23} {}\n";
  std::string text =
      fmt::format(fmt::runtime(kRow), "per second", "writes", "db", "primary", "key");
  for (const ToldKey& key : keys) {
    text += fmt::format(fmt::runtime(kRow), fmt::format("{:.1f}", key.per_s),
                        fmt::format("{:.0f} %", 100 * key.written), key.db, key.primary,
                        Quoted(key.key));
  }
  return text;
}

}  // namespace kindred
