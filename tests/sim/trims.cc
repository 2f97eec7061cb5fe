#include "tests/sim/trims.h"

#include <set>
#include <vector>

namespace kindred {
namespace {

constexpr uint8_t kTrimsDb = 4;
constexpr uint64_t kTrimmedDozen = 12;
constexpr const char* kAddEntriesScript =
    "for _, each in ipairs(ARGV) do redis.call('xadd', KEYS[1], '*', 'f', each) end";

}  // namespace

// Some elements are long enough for a page of their own.
void Trims::Run(size_t node) {
  Random& random = world_.random();
  const bool is_list = random.Chance(0.6);
  const std::string key = is_list ? "kl" : "ks", copy = key + "2";
  const uint64_t kind = random.Below(10);
  if (kind == 0) return Read(node, random.Chance(0.5) ? key : copy, is_list);
  std::vector<std::string> args = {"copy", key, copy, "replace"};
  if (kind < 5) {
    args = {"eval", kAddEntriesScript, "1", key};
    if (is_list) args = {"rpush", key};
    for (uint64_t left = kTrimmedDozen * (1 + random.Below(3)); left > 0; --left)
      args.push_back(std::to_string(elements_++) + std::string(random.Chance(0.1) ? 150 : 12, '.'));
  } else if (kind < 8) {
    const uint64_t kept = kTrimmedDozen * (1 + random.Below(2));
    args = {"xtrim", key, "maxlen", std::to_string(kept)};
    if (is_list) args = {"ltrim", key, "12", std::to_string(kTrimmedDozen + kept - 1)};
  } else if (random.Chance(0.3)) {
    args = {"rename", key, copy};
  }
  // A copy that stays, made before the reaper has come.
  const auto then = [this, node, key, trims = args[0].ends_with("trim")](OpOutcome,
                                                                         const ReplyNode&) {
    if (!trims) return;
    world_.After(1, [this, node, key] {
      if (!world_.can_serve_clients(node)) return;
      world_.Command(node, {"copy", key, key + std::to_string(elements_)}, Consistency(),
                     timeout_ms_, calls_.Hear(node, [](OpOutcome, const ReplyNode&) {}), kTrimsDb);
    });
  };
  world_.Command(node, args, Consistency(), timeout_ms_, calls_.Hear(node, then), kTrimsDb);
}

void Trims::Audit(size_t node) {
  for (const char* key : {"kl", "kl2"}) Read(node, key, true);
  for (const char* key : {"ks", "ks2"}) Read(node, key, false);
}

void Trims::Read(size_t node, const std::string& key, bool is_list) {
  const auto check = [this, key, is_list](OpOutcome, const ReplyNode& all) {
    bool is_right = all.items.size() % kTrimmedDozen == 0;
    std::set<uint64_t> seen;
    uint64_t next = 0;
    for (const ReplyNode& item : all.items) {
      const uint64_t number = std::stoull(is_list ? item.text : item.items.at(1).items.at(1).text);
      const bool follows = next % kTrimmedDozen == 0 ? number % kTrimmedDozen == 0 : number == next;
      is_right = is_right && follows && seen.insert(number).second;
      next = number + 1;
    }
    if (!is_right) calls_.Complain(key + " has a part of a dozen, or one twice");
  };
  std::vector<std::string> args = {"xrange", key, "-", "+"};
  if (is_list) args = {"lrange", key, "0", "-1"};
  world_.Command(node, args, Consistency(), timeout_ms_, calls_.Hear(node, check), kTrimsDb);
}

}  // namespace kindred
