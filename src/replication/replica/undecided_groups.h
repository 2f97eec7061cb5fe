// The groups of writes that a replica has taken and does not know to be decided. It keeps them
// aside, durably, and goes on showing its records as they were: so that a group of unknown outcome
// can still be taken whole, or dropped whole, by whoever is primary next. Had it shown them, a
// command on one key alone could make that key's write its own, or kill it, and not the others'.
//
// A replica tells of what it keeps whoever asks for one of the keys, and refuses a write whose
// author did not know of it. So a primary meets each group that may be decided, and concludes it
// first (primary/conclusion.h). Until that is decided, too, the replica forgets nothing.
//
// Repair asks about each key by itself, so telling a large group whole would cost the square of its
// size. A replica tells its *outline* instead: the key and dot of its first write, and of its
// writes of the keys in question. That is all that a read needs; a primary fetches the group
// (primary/group_fetcher.h).
//
// Part of a stripe; guarded by its lock. The stripe stores every change in the batch that makes it.
#ifndef KINDRED_REPLICA_UNDECIDED_GROUPS_H_
#define KINDRED_REPLICA_UNDECIDED_GROUPS_H_

#include <absl/container/btree_map.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "message/record_messages.h"

namespace kindred {

using UndecidedGroup = std::shared_ptr<const Guarded>;

// The group's write of a record key; null if it has none.
const Guarded::Item* ItemOf(const Guarded& group, std::string_view record_key);

// A group is named by the dot of its first write.
inline const Dot& NameOf(const Guarded& group) { return group.items.front().dot; }

// Whether it has too many keys or bytes to be told whole.
bool IsLargeGroup(const Guarded& group);

// A write as an outline has it. Its change is an empty part, which no kept group has: so a node
// that does not know outlines refuses the message, and cannot take one for the group.
Guarded::Item OutlineOf(const Guarded::Item& write);
inline bool IsOutline(const Guarded& told) {
  return told.items.front().change.what == Change::What::kDelta;
}

// By the names of groups.
bool IsConcluded(const Guarded& group, const std::vector<Dot>& concluded);

class UndecidedGroups {
 public:
  bool empty() const { return writes_.empty(); }

  // The groups that write this record key, in the order in which they came.
  std::vector<UndecidedGroup> Of(std::string_view record_key) const;
  // The group whose write of this record key has this dot; null if there is none.
  UndecidedGroup Find(std::string_view record_key, const Dot& dot) const;
  // As ItemOf, but without a search through the group. REQUIRES: it is one of Of(key).
  const Guarded::Item& WriteOf(const UndecidedGroup& group, std::string_view record_key) const;
  std::vector<UndecidedGroup> All() const;
  std::vector<UndecidedGroup> Named(const Dot& name) const;

  void Add(const UndecidedGroup& group);
  void Remove(const Guarded& group);

  // Calls `act` with each record key in [from, until) and the groups that write it, in order.
  // An empty `until` is the end.
  template <typename Act>
  void ForRange(const std::string& from, const std::string& until, const Act& act) const {
    auto each = writes_.lower_bound(SortKeyOf(from));
    while (each != writes_.end() && (until.empty() || each->second.item->key < until)) {
      const std::string& key = each->second.item->key;
      act(key, Of(key));
      each = writes_.upper_bound(each->first);
    }
  }

 private:
  struct Write {
    UndecidedGroup group;
    const Guarded::Item* item = nullptr;  // of that
  };
  // A key's first bytes are a hash, and settle most comparisons without a look at its memory. The
  // view is of the write's own key.
  using SortKey = std::pair<uint64_t, std::string_view>;

  static SortKey SortKeyOf(std::string_view record_key);
  void RemoveName(const UndecidedGroup& group);

  absl::btree_multimap<SortKey, Write> writes_;
  // Those whose first write is in writes_, by the time of its dot.
  absl::btree_multimap<uint64_t, UndecidedGroup> by_time_;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_UNDECIDED_GROUPS_H_
