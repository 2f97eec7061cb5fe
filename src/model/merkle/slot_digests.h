// The digest of each slot: the sum of its records' hashes. These are the leaves of the hash tree
// that anti-entropy compares (repair/anti_entropy.h). Replicas with equal digests hold the same
// versions, so only slots that differ are read.
//
// A slot is *counted*, by a scan, when its digest is first needed, and is updated incrementally
// from then on. Writes continue during the scan, and a written record overrides what the scan has
// read. The result is therefore exact for one moment, and can correct other totals over the
// records. A count holds only the keys of one page, however large the slot is.
//
// Updating a sum for each write would cost a CPU cache miss. So updates are batched, and their
// misses overlap.
//
// Owned by a stripe; guarded by its lock.
#ifndef KINDRED_MERKLE_SLOT_DIGESTS_H_
#define KINDRED_MERKLE_SLOT_DIGESTS_H_

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/numeric/int128.h"

namespace kindred {

class SlotDigests {
 public:
  static constexpr size_t kSlots = 16384;

  struct Item {
    uint64_t hash = 0;  // of a record; 0: there is none
    bool is_live = false;
    uint64_t expires_ms = 0;  // 0: never
    uint8_t db = 0;

    bool is_dead() const { return hash != 0 && !is_live; }
  };
  struct Totals {
    struct Live {
      int64_t keys = 0;
      int64_t with_expiry = 0;
      absl::int128 expires_sum = 0;
    };
    void Add(const Item& item, int sign);

    uint64_t sum = 0;
    uint32_t dead = 0;
    std::map<uint8_t, Live> live;  // by database
    bool corrects = false;         // the slot had another sum
  };

  // Whether changes are to be told.
  bool follows() const { return follows_; }
  // A record has become another one.
  void OnChange(uint16_t slot, std::string_view key, const Item& before, const Item& after);

  // Nothing: it has not been counted.
  std::optional<uint64_t> Of(uint16_t slot);
  // Of all from `first` to `last`. Nothing: not all have been counted.
  std::optional<std::vector<uint64_t>> Of(uint16_t first, uint16_t last);
  // One that was counted in an earlier life (store/stored_digests.h), or is known to be empty.
  void Restore(uint16_t slot, uint64_t digest, uint32_t dead = 0);
  // The slots that have been counted, and hold nothing dead.
  const std::bitset<kSlots>& WithoutDead();
  bool MayHaveDead(uint16_t slot) { return !WithoutDead()[slot]; }
  // The dead records of all slots. Those that have never been counted may have more.
  uint64_t CountDead();

  // A count of all records that were there when it began, each once. Returns its number; 0: the
  // slot has been counted, or somebody is about it. With `verifies` a slot that has been counted is
  // counted again, and stays known meanwhile.
  uint64_t BeginCount(uint16_t slot, bool verifies = false);
  void Count(uint64_t number, uint16_t slot, std::string_view key, const Item& item);
  // All keys before `next` have been counted; empty: all. Returns those that were found dead since
  // the last call. REQUIRES: the others are read after the changes that were told so far.
  std::vector<std::string> CountedUpTo(uint64_t number, uint16_t slot, const std::string& next);
  // Nothing: that count was worth nothing.
  std::optional<Totals> EndCount(uint64_t number, uint16_t slot);

  // Much has changed at once: nothing is known any more, nor what is being counted.
  void Forget();
  void Forget(uint16_t slot);
  // Those of which it is known that they hold something dead.
  void ForgetDead();

 private:
  static constexpr size_t kRunSlots = 16;  // most often a vnode
  enum class State : uint8_t { kUnknown, kCounting, kCounted, kVerifying };
  static bool IsKnown(State state) { return state >= State::kCounted; }
  static bool HasCount(State state) {
    return state == State::kCounting || state == State::kVerifying;
  }
  struct Run {
    std::array<uint64_t, kRunSlots> sums{};
    std::array<uint32_t, kRunSlots> dead{};
    std::array<State, kRunSlots> states{};
    std::array<uint64_t, kRunSlots> counts{};  // HasCount: the number of that
  };
  struct Change {  // of a sum
    uint64_t hash = 0;
    uint32_t dead = 0;
    uint16_t slot = 0;
  };
  struct Counting {
    std::string next;  // keys before it are in the totals
    Totals totals;
    std::map<std::string, Item, std::less<>> items;  // the others: as read, or changed since
  };
  static constexpr size_t kGatheredMax = 128;
  Run& RunOf(uint16_t slot);
  State StateOf(uint16_t slot) const;
  void AddGathered();
  void SetDead(Run& run, size_t at, uint32_t dead);
  bool IsCounting(uint64_t number, uint16_t slot) const;

  bool follows_ = false;
  std::vector<Change> gathered_;  // to the sums
  std::array<std::unique_ptr<Run>, kSlots / kRunSlots> runs_;
  std::bitset<kSlots> without_dead_;
  uint64_t dead_ = 0;                       // of all runs
  size_t counting_ = 0;                     // slots
  std::map<uint16_t, Counting> countings_;  // but for those that have nothing to keep
  uint64_t last_count_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MERKLE_SLOT_DIGESTS_H_
