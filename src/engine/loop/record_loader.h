// Finds records for one loop, and keeps what waits for those that have to come from the disk.
//
// Owned by its loop.
#ifndef KINDRED_LOOP_RECORD_LOADER_H_
#define KINDRED_LOOP_RECORD_LOADER_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "cache/awaited_keys.h"
#include "loop/held_records.h"
#include "replica/replica.h"
#include "request/turn.h"
#include "state/dot_clock.h"
#include "state/lease_keeper.h"
#include "state/stripes.h"
#include "store/keys.h"

namespace kindred {

class RecordLoader {
 public:
  using Deferred = std::function<void(const Turn&)>;

  // Stripe::TakesOutline, for the i-th of some keys.
  using TakesOutline = absl::FunctionRef<bool(size_t i, const Record* outline)>;
  static bool TakesNone(size_t, const Record*) { return false; }

  // All of them outlive it. `out` is the loop's.
  RecordLoader(Stripes& stripes, DotClock& clock, LeaseKeeper& lease_keeper, Outbox& out);

  // The key's entry; null if its record has to come from the disk, or others wait for that: then
  // what `later()` gives, a Deferred, runs when it is there, in turn. Only then is it asked for, so
  // that nothing is copied for a record that is here. REQUIRES: the stripe's lock.
  template <typename Later>
  CachedRecord* FindOrDefer(Stripe& stripe, const std::string& key, const Later& later,
                            TakesOutline takes_outline = TakesNone) {
    CachedRecord* entry = FindUnlessLoading(stripe, key, 0, takes_outline);
    if (entry != nullptr) return entry;
    Outbox::Load load{key, takes_outline(0, nullptr)};  // what comes later may take the key with it
    DeferUntilLoaded(stripe, std::move(load), later());
    return nullptr;
  }
  // The same for a caller that only reads it, and at once (Stripe::Borrow).
  template <typename Later>
  const CachedRecord* BorrowOrDefer(Stripe& stripe, const std::string& key, const Later& later) {
    const CachedRecord* entry = IsLoading(key) ? nullptr : stripe.Borrow(key);
    return entry != nullptr ? entry : FindOrDefer(stripe, key, later);
  }
  // FindOrDefer for several keys; the entries stay where they are as long as they are held on to.
  // All that are missing are loaded together.
  template <typename Later>
  std::optional<HeldRecords> FindAllOrDefer(Stripe& stripe, std::span<const std::string> keys,
                                            const Later& later,
                                            TakesOutline takes_outline = TakesNone) {
    HeldRecords held;
    // The last one, which is likely to arrive last. What comes later may take the keys with it.
    std::optional<Outbox::Load> missing;
    for (size_t i = 0; i < keys.size(); ++i) {
      if (CachedRecord* entry = FindUnlessLoading(stripe, keys[i], i, takes_outline)) {
        held.Add(entry);
        continue;
      }
      if (missing.has_value()) Load(stripe, missing->key, missing->omits_body);
      missing = {keys[i], takes_outline(i, nullptr)};
    }
    if (!missing.has_value()) return held;
    const auto awaited = keys.size() == 1 ? nullptr : std::make_shared<AwaitedKeys::Hold>();
    for (size_t i = 0; awaited != nullptr && i < keys.size(); ++i)
      awaited->Add(stripe.awaited(), keys[i]);
    DeferUntilLoaded(stripe, *std::move(missing),
                     [awaited, again = Deferred(later())](const Turn& turn) { again(turn); });
    return {};
  }

  // FindAllOrDefer, but a group with pages that lacks any record waits at its first key, as if that
  // were being loaded, too. So it is not overtaken by the news that it is decided, nor by the next
  // write of its collection. A key that only seems to be loaded is no reason for that, or two
  // groups would keep each other waiting.
  template <typename Later>
  std::optional<HeldRecords> FindGroupInOrder(Stripe& stripe, std::span<const std::string> keys,
                                              const Later& later,
                                              TakesOutline takes_outline = TakesNone) {
    if (keys.size() == 1 || std::ranges::none_of(keys, IsPageKey))
      return FindAllOrDefer(stripe, keys, later, takes_outline);
    bool lacks_any = false;
    for (const std::string& key : keys.subspan(1)) {
      if (stripe.Find(key) != nullptr) continue;
      Load(stripe, key);
      lacks_any = true;
    }
    if (lacks_any) Load(stripe, keys.front());
    if (!IsLoading(keys.front())) return FindAllOrDefer(stripe, keys, later);
    const std::vector<std::string> first_last(keys.rbegin(), keys.rend());
    return FindAllOrDefer(stripe, first_last, later);
  }

  // Begins to load a record that nobody waits for yet. REQUIRES: the stripe's lock.
  void Load(Stripe& stripe, const std::string& key, bool omits_body = false) {
    if (!IsLoading(key)) DeferUntilLoaded(stripe, {key, omits_body}, [](const Turn&) {});
  }

  bool IsLoading(std::string_view key) const;
  void OnLoaded(const std::string& key, Found found, std::string_view value, const Turn& turn);

  // Merges a copy into an entry, whose stripe's lock is held.
  Answered TakeCopy(Stripe& stripe, CachedRecord& entry, const Replicate& replicate,
                    const Turn& turn);

 private:
  struct Loading {
    uint64_t ticket = 0;  // replica/loads.h
    bool omits_body = false;
    std::vector<Deferred> waiting;
  };

  CachedRecord* FindUnlessLoading(Stripe& stripe, const std::string& key, size_t i,
                                  TakesOutline takes_outline) const;
  void DeferUntilLoaded(Stripe& stripe, Outbox::Load load, Deferred again);

  Stripes& stripes_;
  DotClock& clock_;
  LeaseKeeper& lease_keeper_;
  Outbox& out_;
  std::map<std::string, Loading, std::less<>> loading_;
};

}  // namespace kindred

#endif  // KINDRED_LOOP_RECORD_LOADER_H_
