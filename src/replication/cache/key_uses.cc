#include "cache/key_uses.h"

#include <algorithm>

namespace kindred {
namespace {

constexpr uint32_t kMask = (1u << KeyUses::kBits) - 1;
constexpr uint64_t kTenthMs = 100;
constexpr uint64_t kMinuteMs = 60'000;

constexpr int kCounterBits = 8;
constexpr uint32_t kCounterMax = (1u << kCounterBits) - 1;
constexpr uint32_t kMinutesMask = kMask >> kCounterBits;
// A new key begins with so much, or it would go before it could be used again.
constexpr uint32_t kFirstCount = 5;

}  // namespace

void KeyUses::Set(const Rules& rules, uint64_t now_ms) {
  rules_ = rules;
  now_ = static_cast<uint32_t>(now_ms / kTenthMs) & kMask;
  minute_ = static_cast<uint32_t>(now_ms / kMinuteMs) & kMinutesMask;
}

uint32_t KeyUses::First() const {
  return rules_.by == By::kFrequency ? minute_ << kCounterBits | kFirstCount : now_;
}

// Morris's counter, with Redis's numbers: beyond the first few it is one more with a probability of
// 1 in (those * log_factor + 1).
uint32_t KeyUses::Counted(uint32_t use) {
  uint32_t count = FrequencyOf(use);
  const uint64_t above = count - std::min(count, kFirstCount);
  random_ ^= random_ << 13;  // Marsaglia's xorshift
  random_ ^= random_ >> 17;
  random_ ^= random_ << 5;
  if (count < kCounterMax && random_ % (above * rules_.log_factor + 1) == 0) ++count;
  return minute_ << kCounterBits | count;
}

uint64_t KeyUses::IdleMs(uint32_t use) const { return ((now_ - use) & kMask) * kTenthMs; }

uint32_t KeyUses::FrequencyOf(uint32_t use) const {
  const uint32_t count = use & kCounterMax;
  if (rules_.decay_minutes == 0) return count;
  const uint32_t minutes = (minute_ - (use >> kCounterBits)) & kMinutesMask;
  return count - std::min(count, minutes / rules_.decay_minutes);
}

uint32_t KeyUses::WorthOf(uint32_t use) const {
  return rules_.by == By::kFrequency ? FrequencyOf(use) + 1 : kMask + 1 - ((now_ - use) & kMask);
}

uint32_t KeyUses::UseOf(uint32_t worth) const {
  return rules_.by == By::kFrequency ? minute_ << kCounterBits | (worth - 1)
                                     : (now_ + worth) & kMask;
}

}  // namespace kindred
