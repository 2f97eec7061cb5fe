#include "cache/key_uses.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "base/hash.h"
#include "base/prefetch.h"

namespace kindred {
namespace {

//   hash  := shard:8 tag:24
//   entry := tag:24 time:28 counter:12        0: the cell is free
constexpr int kTagBits = 24, kTimeBits = 28, kCounterBits = 12;
constexpr uint32_t kTagMask = (1u << kTagBits) - 1;
constexpr uint32_t kTimeMask = (1u << kTimeBits) - 1;  // it turns over after 310 days
constexpr uint32_t kTenthsPerMinute = 600;
constexpr uint32_t kFirstCounter = 5 * KeyUsage::kUnit;  // as in Redis
constexpr size_t kFetchedAhead = 16;
constexpr uint32_t kGoldenRatio = 0x9e37'79b9;

uint64_t UseEntry(uint64_t tag, uint64_t time, uint32_t counter) {
  return (tag << kTimeBits | time) << kCounterBits | counter;
}
uint32_t TagIn(uint64_t entry) { return entry >> (kTimeBits + kCounterBits); }
uint32_t TimeIn(uint64_t entry) { return entry >> kCounterBits & kTimeMask; }

auto& BucketOf(auto& shard, uint32_t tag) {
  return shard.buckets[tag * shard.buckets.size() >> kTagBits];
}

// The tag's cell, or else a free one; null if there is neither. `entry` gets what it holds.
auto* Probe(auto& shard, uint32_t tag, uint64_t* entry) {
  decltype(shard.buckets.front().data()) none = nullptr;
  if (shard.buckets.empty()) return none;
  auto& bucket = BucketOf(shard, tag);
  for (size_t i = 0; i < bucket.size(); ++i) {
    auto& cell = bucket[(tag + i) % bucket.size()];
    *entry = cell.load(std::memory_order_acquire);
    if (*entry == 0 || TagIn(*entry) == tag) return &cell;
  }
  return none;
}

// So many uses raise the counter by a whole unit. REQUIRES: counter >= kFirstCounter
uint64_t UsesPerUnit(uint32_t counter, uint64_t log_factor) {
  return (counter - kFirstCounter) / KeyUsage::kUnit * log_factor + 1;
}

// Adds one use, rounded at random (Morris's counter). A key that has decayed starts anew.
uint32_t Incremented(uint32_t counter, uint32_t log_factor, uint32_t random) {
  counter = std::max(counter, kFirstCounter);
  const uint64_t uses = std::min<uint64_t>(UsesPerUnit(counter, log_factor), UINT32_MAX);
  const uint64_t sum = KeyUsage::kUnit + (random * uses >> 32);
  return sum < uses ? counter : std::min<uint32_t>(counter + sum / uses, KeyUsage::kCounterMax);
}

// The uses that lead to a counter, times kUnit. REQUIRES: counter >= kFirstCounter
uint64_t UsesOfCounter(uint32_t counter, uint64_t log_factor) {
  const uint64_t units = (counter - kFirstCounter) / KeyUsage::kUnit;
  return KeyUsage::kUnit * (1 + units + log_factor * (units * units - units) / 2) +
         counter % KeyUsage::kUnit * UsesPerUnit(counter, log_factor);
}

uint32_t SumOfCounters(uint32_t a, uint32_t b, uint32_t log_factor) {
  uint32_t sum = std::max(a, b);
  if (std::min(a, b) < kFirstCounter) return sum;
  const uint64_t uses = UsesOfCounter(a, log_factor) + UsesOfCounter(b, log_factor);
  for (uint32_t step = 1u << (kCounterBits - 1); step > 0; step /= 2) {
    if (UsesOfCounter(sum + step, log_factor) <= uses) sum += step;
  }
  return std::min(sum, KeyUsage::kCounterMax);
}

}  // namespace

uint64_t KeyUsage::Rank(bool by_frequency) const {
  return is_known() ? uint64_t{by_frequency ? counter : 1} << 32 | ~idle_tenths : 0;
}

void KeyUsage::Add(const KeyUsage& other, uint32_t log_factor) {
  idle_tenths_min = std::min(idle_tenths_min, other.idle_tenths_min);
  if (!other.is_known()) return;
  idle_tenths = is_known() ? std::min(idle_tenths, other.idle_tenths) : other.idle_tenths;
  counter = SumOfCounters(counter, other.counter, log_factor);
}

uint32_t KeyUses::HashOf(std::string_view key, uint8_t db) {
  return static_cast<uint32_t>(Hash64(key, db));
}

void KeyUses::set_rules(const Rules& rules) {
  std::lock_guard lock(mutex_);
  rules_ = rules;
}

KeyUses::Rules KeyUses::rules() const {
  ReaderLock lock(mutex_);
  return rules_;
}

void KeyUses::set_uptime_ms(uint64_t ms) { now_ = ms / 100 & kTimeMask; }

// The clock is read after `time` was, so it is not behind.
uint32_t KeyUses::TenthsSince(uint32_t time) const { return (now_ - time) & kTimeMask; }

inline KeyUsage KeyUses::UsageOf(uint64_t entry) const {
  const uint32_t idle = TenthsSince(TimeIn(entry));
  uint32_t counter = entry & ((1u << kCounterBits) - 1);
  if (idle >= kTenthsPerMinute && rules_.decay_minutes != 0) {
    const uint32_t periods = idle / kTenthsPerMinute / rules_.decay_minutes;
    counter -= std::min(counter - 1, periods * KeyUsage::kUnit);
  }
  return {counter, idle, idle};
}

inline void KeyUses::Fetch(uint32_t hash) const {
  const Shard& shard = shards_[hash >> kTagBits];
  if (!shard.buckets.empty()) Prefetch(&BucketOf(shard, hash & kTagMask)[hash % kWays]);
}

// False: the shard is to be resized first.
inline bool KeyUses::TryCount(uint32_t hash, uint32_t random) {
  Shard& shard = shards_[hash >> kTagBits];
  const uint32_t tag = hash & kTagMask;
  uint64_t entry = 0;
  Cell* const cell = Probe(shard, tag, &entry);
  if (cell != nullptr && entry != 0) {
    const uint64_t next =
        UseEntry(tag, now_, Incremented(UsageOf(entry).counter, rules_.log_factor, random));
    // The entry of a hot key seldom changes, so all processors can keep it in their caches.
    if (next != entry) cell->store(next, std::memory_order_release);
    return true;
  }
  if (cell == nullptr) {
    if (!was_full_) was_full_ = true;
    if (NextSizeOf(shard) != shard.buckets.size()) return false;
  }
  Insert(shard, UseEntry(tag, now_, kFirstCounter));
  return true;
}

void KeyUses::Count(std::span<const uint32_t> hashes) {
  mutex_.lock_shared();
  uint32_t number = counted_.fetch_add(hashes.size(), std::memory_order_relaxed);
  for (const uint32_t hash : hashes) Fetch(hash);
  for (const uint32_t hash : hashes) {
    // Keys that crowd one bucket end this at the shard's limit.
    while (!TryCount(hash, ++number * kGoldenRatio)) {
      Shard& shard = shards_[hash >> kTagBits];
      mutex_.unlock_shared();
      Resize(shard);
      mutex_.lock_shared();
    }
  }
  mutex_.unlock_shared();
}

void KeyUses::Insert(Shard& shard, uint64_t entry) {
  uint64_t seen = 0;
  while (Cell* const cell = Probe(shard, TagIn(entry), &seen)) {
    if (cell->compare_exchange_strong(seen, entry)) return;
  }
  Bucket& bucket = BucketOf(shard, TagIn(entry));
  size_t lowest = 0;
  uint64_t lowest_rank = UINT64_MAX;
  for (size_t i = 0; i < kWays; ++i) {
    const uint64_t rank = UsageOf(bucket[i]).Rank(rules_.by_frequency);
    lowest = rank < lowest_rank ? i : lowest;
    lowest_rank = std::min(rank, lowest_rank);
  }
  const uint32_t time = TimeIn(bucket[lowest].exchange(entry));
  if (TenthsSince(time) < TenthsSince(shard.forgotten)) shard.forgotten = time;
}

// In buckets. A small change of the limit is not worth a copy.
size_t KeyUses::NextSizeOf(const Shard& shard) const {
  const size_t limit = std::max<size_t>(bytes_max_, kLeastLimitBytes) / kShards / sizeof(Bucket);
  const size_t size = shard.buckets.size();
  const bool fits = limit >= size / 2 && limit <= size + size / 8;
  return fits ? size : std::clamp<size_t>(2 * size, 1, limit);
}

void KeyUses::Resize(Shard& shard) {
  std::lock_guard lock(mutex_);
  const auto before = std::exchange(shard.buckets, std::vector<Bucket>(NextSizeOf(shard)));
  bytes_ += (shard.buckets.size() - before.size()) * sizeof(Bucket);
  for (const Bucket& bucket : before) {
    for (const uint64_t entry : bucket) {
      if (entry != 0) Insert(shard, entry);
    }
  }
}

std::vector<KeyUsage> KeyUses::Find(std::span<const uint32_t> hashes) const {
  std::vector<KeyUsage> usages(hashes.size());
  ReaderLock lock(mutex_);
  for (size_t i = 0; i < hashes.size(); ++i) {
    if (i + kFetchedAhead < hashes.size()) Fetch(hashes[i + kFetchedAhead]);
    const Shard& shard = shards_[hashes[i] >> kTagBits];
    uint64_t entry = 0;
    const bool is_known = Probe(shard, hashes[i] & kTagMask, &entry) != nullptr && entry != 0;
    usages[i] = is_known ? UsageOf(entry) : KeyUsage{0, 0, TenthsSince(shard.forgotten)};
  }
  return usages;
}

}  // namespace kindred
