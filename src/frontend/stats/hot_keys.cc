#include "stats/hot_keys.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"

namespace kindred {
namespace {

// Of a command with more keys every second, third ... is looked at.
constexpr size_t kKeysOfCommandMax = 32;

// What would be told as 0.0.
constexpr double kLeastPerSecond = 0.05;

constexpr uint32_t kWrites = kKeyReadWrite | kKeyOverwrite | kKeyRemove;

// Neither what only looks at how a key is kept, nor what will be refused.
bool UsesKeys(const CommandRow& row, Args args) {
  std::string unused;
  ReplyWriter writer(&unused, 2);
  return (row.flags & kFlagNoTouch) == 0 && (row.check == nullptr || row.check(args, writer));
}

}  // namespace

LoopHotKeys::LoopHotKeys(uint32_t loop) : sampler_(loop) {}

void LoopHotKeys::Add(const CommandRow& row, Args args, uint8_t db, const Topology& topology,
                      uint64_t now_ms) {
  const uint64_t commands = sampler_.Took(now_ms);
  const KeyRange keys = KeysOf(row, args);
  if (keys.count == 0 || !UsesKeys(row, args)) return;
  const size_t stride = (keys.count + kKeysOfCommandMax - 1) / kKeysOfCommandMax;
  std::lock_guard lock(mutex_);
  for (size_t i = turn_++ % stride; i < keys.count; i += stride) {
    const std::string_view key = args[keys.At(i)];
    table_.Add({.key = key,
                .db = row.db_of_key == nullptr ? db : row.db_of_key(args, i, db),
                .slot = topology.SlotOf(key),
                .writes = (KeyUseOf(row, args, i) & kWrites) != 0,
                .times = static_cast<double>(commands * stride)},
               now_ms);
  }
}

std::vector<HotKey> LoopHotKeys::Keys(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  return table_.Keys(now_ms);
}

LoopHotKeys& HotKeys::OfLoop(uint32_t loop) {
  std::lock_guard lock(mutex_);
  if (loops_.size() <= loop) loops_.resize(loop + 1);
  if (loops_[loop] == nullptr) loops_[loop] = std::make_unique<LoopHotKeys>(loop);
  return *loops_[loop];
}

std::vector<HotKey> HotKeys::Hottest(size_t count, uint64_t now_ms) {
  absl::flat_hash_map<uint64_t, HotKey> by_hash;
  {
    std::lock_guard lock(mutex_);
    for (const auto& loop : loops_) {
      if (loop == nullptr) continue;
      for (HotKey& key : loop->Keys(now_ms)) {
        HotKey& sum = by_hash[key.hash];
        key.per_s += sum.per_s;
        key.writes_per_s += sum.writes_per_s;
        sum = std::move(key);
      }
    }
  }
  std::vector<HotKey> hottest;
  for (auto& [hash, key] : by_hash) {
    if (key.per_s >= kLeastPerSecond) hottest.push_back(std::move(key));
  }
  std::ranges::sort(hottest, [](const HotKey& a, const HotKey& b) {
    return std::tie(b.per_s, a.key, a.db, a.hash) < std::tie(a.per_s, b.key, b.db, b.hash);
  });
  if (hottest.size() > count) hottest.resize(count);
  return hottest;
}

}  // namespace kindred
