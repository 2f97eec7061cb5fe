// FIFO lock queues, one for each key. An item enters the queues of all its keys in one step, and
// gets the keys when it is first in all of them. So any two items have the same order in every
// queue that they share, which rules out deadlock.
//
// A primary queues operations for cached records, which stay pinned as long as somebody has or
// wants them; a coordinator queues transactions (coordinator/group_queue.h). `kKeys` is the member
// of an item that has its keys, each once. Items also have a `number`, 0 at first, and a
// `deadline_ms`, which only ForWaiting may change while they wait.
//
// Guarded as its owner is.
#ifndef KINDRED_PRIMARY_KEY_QUEUES_H_
#define KINDRED_PRIMARY_KEY_QUEUES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <list>
#include <memory>
#include <ranges>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "base/excused.h"
#include "base/rule.h"

namespace kindred {

template <typename Item, auto kKeys>
class KeyQueues {
 public:
  using ItemPtr = std::shared_ptr<Item>;
  using Key = std::ranges::range_value_t<std::invoke_result_t<decltype(kKeys), Item&>>;

  // `waiting_max` is for each key. `keeps_order`: see Rules::batch_in_order.
  explicit KeyQueues(size_t waiting_max, Rule keeps_order = true)
      : waiting_max_(waiting_max), keeps_order_(keeps_order) {}

  // False: too many wait for one of its keys.
  bool Add(const ItemPtr& item) {
    const bool is_full = std::ranges::any_of(KeysOf(item), [this](Key key) {
      const auto found = queues_.find(key);
      return found != queues_.end() && found->second->waiting.size() >= waiting_max_;
    });
    if (!is_full) Place(item, false);
    return !is_full;
  }
  // Before all that wait.
  void AddFirst(const ItemPtr& item) { Place(item, true); }

  // The next that gets its keys. They are its own until they are released. Null: there is none now.
  ItemPtr Next() {
    const Item* passed = nullptr;
    while (!to_look_.empty()) {
      Queue& queue = *to_look_.back();
      to_look_.pop_back();
      queue.is_listed = false;
      if (queue.holder != 0) continue;
      if (queue.waiting.empty()) {
        if constexpr (std::is_pointer_v<Key>) --queue.key->pins;
        queues_.erase(Key(queue.key));
        continue;
      }
      ItemPtr first = queue.waiting.front();
      if (std::exchange(passed, first.get()) == first.get() || !IsNext(first, ++last_holder_))
        continue;
      Give(first, last_holder_);
      return first;
    }
    return nullptr;
  }

  // Offers those that wait for nothing but the keys of `first`, which Next has just given, or of
  // others that have joined it; each after those that it has waited for. If `takes(item, new_keys)`
  // is true the item has joined, and its new keys are to be released with the others.
  template <typename Takes>
  void Gather(const ItemPtr& first, const Takes& takes) {
    absl::InlinedVector<Key, 4> to_visit(KeysOf(first).begin(), KeysOf(first).end()), new_keys;
    absl::flat_hash_set<const Item*> passed;  // an item with many keys is met at each of them
    while (!to_visit.empty()) {
      const std::list<ItemPtr>& waiting = Of(to_visit.back()).waiting;
      const ItemPtr next = waiting.empty()           ? nullptr
                           : Sabotaged(keeps_order_) ? waiting.back()
                                                     : waiting.front();
      to_visit.pop_back();
      if (next == nullptr || (KeysOf(next).size() > 1 && !passed.insert(next.get()).second))
        continue;
      if (!IsNext(next, last_holder_)) continue;
      new_keys.clear();
      std::ranges::copy_if(KeysOf(next), std::back_inserter(new_keys),
                           [this](Key key) { return Of(key).holder == 0; });
      if (!takes(next, std::span<const Key>(new_keys))) continue;
      Give(next, last_holder_);
      passed.clear();
      to_visit.insert(to_visit.end(), KeysOf(next).begin(), KeysOf(next).end());
    }
  }

  // Nobody has it or waits for it.
  bool IsFree(Key key) const {
    if (IsClaimed(key)) return false;
    const auto found = queues_.find(key);
    return found == queues_.end() || (found->second->holder == 0 && found->second->waiting.empty());
  }
  // Next numbers the holders in rising order. 0: the key is free, or claimed.
  uint64_t HolderOf(Key key) const {
    const auto found = queues_.find(key);
    return found == queues_.end() || IsClaimed(key) ? 0 : found->second->holder;
  }
  // Adds a free key to those of a holder.
  void Take(Key key, uint64_t holder) {
    CHECK(IsFree(key));
    Of(key).holder = holder;
  }
  // For a write in a frame, which has no item: the key gets a queue only if another comes to wait.
  void Claim(Key key) {
    CHECK(!key->is_claimed);
    SLOW_CHECK(!queues_.contains(key));
    key->is_claimed = true;
    ++key->pins;
  }
  void Unclaim(Key key) {
    CHECK(key->is_claimed);
    CHECK(key->pins > 0);
    key->is_claimed = false;
    if (--key->pins != 0) Release({&key, 1});
  }

  void Release(std::span<const Key> keys) {
    for (Key key : keys) {
      Queue& queue = Of(key);
      queue.holder = 0;
      Look(queue);
    }
  }

  // Whether `is` holds for one that waits for this key.
  template <typename Is>
  bool AnyWaits(Key key, const Is& is) const {
    const auto found = queues_.find(key);
    return found != queues_.end() &&
           std::ranges::any_of(found->second->waiting, [&](const auto& each) { return is(*each); });
  }
  // Or for one that waits for any key.
  template <typename Is>
  bool AnyWaits(const Is& is) const {
    return std::ranges::any_of(by_deadline_, [&](const auto& each) { return is(*each.second); });
  }

  template <typename Visit>
  void ForWaiting(Key key, const Visit& visit) {
    const auto found = queues_.find(key);
    if (found == queues_.end()) return;
    for (const auto& each : found->second->waiting) {
      const Due before = DueOf(each);
      visit(*each);
      if (DueOf(each) == before) continue;
      by_deadline_.erase(before);
      by_deadline_.emplace(DueOf(each), each);
    }
  }

  // Removes the waiting items whose deadline has passed, and returns them in order of arrival.
  std::vector<ItemPtr> TakeLate(uint64_t now_ms) {
    std::vector<ItemPtr> late;
    for (const auto& [due, item] : by_deadline_) {
      if (due.first > now_ms) break;
      late.push_back(item);
    }
    std::ranges::sort(late, {}, [](const ItemPtr& item) { return item->number; });
    for (const ItemPtr& item : late) Remove(item);
    return late;
  }

  // Removes this key's waiting items for which `leaves` is true, and returns them in order.
  template <typename Leaves>
  std::vector<ItemPtr> TakeWaiting(Key key, const Leaves& leaves) {
    std::vector<ItemPtr> taken;
    if (const auto found = queues_.find(key); found != queues_.end())
      std::ranges::copy_if(found->second->waiting, std::back_inserter(taken), leaves);
    for (const ItemPtr& item : taken) Remove(item);
    return taken;
  }

  bool empty() const { return queues_.empty(); }

 private:
  struct Queue {
    Key key{};
    std::list<ItemPtr> waiting;  // most often there are none, which costs nothing here
    uint64_t holder = 0;         // the same for the keys of one batch; 0: nobody has it
    bool is_listed = false;      // in to_look_
  };

  using Due = std::pair<uint64_t, uint64_t>;

  static Due DueOf(const ItemPtr& item) { return {item->deadline_ms, item->number}; }
  static const auto& KeysOf(const ItemPtr& item) { return (*item).*kKeys; }

  static bool IsClaimed([[maybe_unused]] Key key) {
    if constexpr (std::is_pointer_v<Key>) return key->is_claimed;
    return false;
  }

  Queue& Of(Key key) {
    std::unique_ptr<Queue>& queue = queues_[key];
    if (queue == nullptr) {
      queue = std::make_unique<Queue>();
      queue->key = key;
      if (IsClaimed(key)) queue->holder = UINT64_MAX;
      if constexpr (std::is_pointer_v<Key>) ++key->pins;
    }
    return *queue;
  }

  void Look(Queue& queue) {
    if (!std::exchange(queue.is_listed, true)) to_look_.push_back(&queue);
  }

  void Place(const ItemPtr& item, bool first) {
    CHECK(!KeysOf(item).empty());
    if (item->number == 0) item->number = ++last_number_;
    by_deadline_.emplace_hint(by_deadline_.end(), DueOf(item), item);
    for (Key key : KeysOf(item)) {
      Queue& queue = Of(key);
      first ? queue.waiting.push_front(item) : queue.waiting.push_back(item);
      Look(queue);
    }
  }

  void Remove(const ItemPtr& item) {
    ForgetDeadline(item);
    for (Key key : KeysOf(item)) {
      Queue& queue = Of(key);
      queue.waiting.erase(std::ranges::find(queue.waiting, item));
      Look(queue);
    }
  }

  void ForgetDeadline(const ItemPtr& item) {
    const size_t erased = by_deadline_.erase(DueOf(item));
    CHECK(erased == 1);
  }

  // It is the first for all of its keys, and these are free or the holder's.
  bool IsNext(const ItemPtr& item, uint64_t holder) {
    return std::ranges::all_of(KeysOf(item), [&](Key key) {
      const Queue& queue = Of(key);
      if (queue.holder == holder && Sabotaged(keeps_order_)) return true;
      return (queue.holder == 0 || queue.holder == holder) && queue.waiting.front() == item;
    });
  }

  void Give(const ItemPtr& item, uint64_t holder) {
    ForgetDeadline(item);
    for (Key key : KeysOf(item)) {
      Queue& queue = Of(key);
      CHECK(queue.holder == 0 || queue.holder == holder);
      CHECK(queue.waiting.front() == item || Excused(keeps_order_));
      queue.waiting.erase(std::ranges::find(queue.waiting, item));
      queue.holder = holder;
    }
  }

  const size_t waiting_max_;
  const Rule keeps_order_;
  uint64_t last_number_ = 0;
  uint64_t last_holder_ = 0;
  absl::flat_hash_map<Key, std::unique_ptr<Queue>> queues_;
  std::vector<Queue*> to_look_;  // queues that have changed since Next last checked them
  absl::btree_map<Due, ItemPtr> by_deadline_;  // all that wait
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_KEY_QUEUES_H_
