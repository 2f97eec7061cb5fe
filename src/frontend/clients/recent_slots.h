#ifndef KINDRED_CLIENTS_RECENT_SLOTS_H_
#define KINDRED_CLIENTS_RECENT_SLOTS_H_

// The slots of the last keys that one connection has used, as evidence of how its client chooses a
// node. Keys fall into slots at random. So if a node owns a third of the slots, a client that does
// not route by slots sends it 20 keys in a row that it owns once in 3^20 times: 32 bits of
// evidence.
//
// A plain value.

#include <algorithm>
#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>

namespace kindred {

class RecentSlots {
 public:
  // False if the slot was added a short while ago, so that hot keys do not push out all others.
  bool Add(uint16_t slot) {
    if (++calls_ % kRenewAfterCalls == 0) Renew();
    if (fresh_[slot % kBuckets]) return false;
    fresh_[slot % kBuckets] = true;
    ring_[added_++ % ring_.size()] = slot;
    return true;
  }
  // Every slot is added again when it is next used.
  void Renew() { fresh_.reset(); }
  uint64_t added() const { return added_; }
  bool Has(uint16_t slot) const {
    const auto* const end = ring_.data() + std::min<uint64_t>(added_, ring_.size());
    return std::find(ring_.data(), end, slot) != end;
  }

  // The latest slots that all fit.
  struct Run {
    size_t slots = 0;    // Different ones.
    size_t counted = 0;  // Those of them that count.
    bool whole = true;   // No slot that is remembered lies before it.
    // They did not come in ascending order. SCAN and KEYS list keys in that order, so the keys that
    // a client has from them are no random sample.
    bool shuffled = false;
  };
  template <typename Fits, typename Counts>
  Run LatestRun(const Fits& fits, const Counts& counts) const {
    Run run;
    std::bitset<kBuckets> met;
    size_t descents = 0;
    uint16_t later = UINT16_MAX;
    for (uint64_t age = 1; age <= std::min<uint64_t>(added_, ring_.size()); ++age) {
      const uint16_t slot = ring_[(added_ - age) % ring_.size()];
      run.whole = fits(slot);
      if (!run.whole) break;
      if (met[slot % kBuckets]) continue;
      met[slot % kBuckets] = true;
      ++run.slots;
      if (counts(slot)) ++run.counted;
      if (slot > later) ++descents;
      later = slot;
    }
    run.shuffled = 4 * descents >= run.slots;
    return run;
  }

 private:
  static constexpr size_t kBuckets = 2039;  // A prime: a node's slots spread over all of them.
  static constexpr uint32_t kRenewAfterCalls = 1024;

  std::array<uint16_t, 256> ring_{};
  uint64_t added_ = 0;
  uint32_t calls_ = 0;
  std::bitset<kBuckets> fresh_;
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_RECENT_SLOTS_H_
