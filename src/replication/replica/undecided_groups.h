// The groups of writes that a replica has taken and does not know to be decided. It keeps them
// aside, durably, and goes on showing its records as they were: so that a group of unknown outcome
// can still be taken whole, or dropped whole, by whoever is primary next. Had it shown them, a
// command on one key alone could make that key's write its own, or kill it, and not the others'.
//
// A replica tells of what it keeps whoever asks for one of the keys, and refuses a write whose
// author did not know of it. So a primary meets each group that may be decided, and concludes it
// first (proposer/conclusion.h). Until that is decided, too, the replica forgets nothing.
//
// Repair asks about each key by itself, so telling a large group whole would cost the square of its
// size. A replica tells its *outline* instead: the key and dot of its first write, and of its
// writes of the keys in question. That is all that a read needs; a primary fetches the group
// (proposer/group_fetcher.h).
//
// Part of a stripe; guarded by its lock. The stripe stores every change in the batch that makes it.
#ifndef KINDRED_REPLICA_UNDECIDED_GROUPS_H_
#define KINDRED_REPLICA_UNDECIDED_GROUPS_H_

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <memory>
#include <span>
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
  // The only one of those; null if there are none or several.
  UndecidedGroup OnlyOf(std::string_view record_key) const;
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
    if (empty()) return;
    for (const std::string* key : KeysIn(from, until)) act(*key, Of(*key));
  }

 private:
  struct Write {
    UndecidedGroup group;
    const Guarded::Item* item = nullptr;  // of that
  };

  // Also those of other keys with the same hash.
  std::span<const Write> WritesNear(std::string_view record_key) const;
  std::vector<const std::string*> KeysIn(std::string_view from, std::string_view until) const;

  // By a hash of the key that begins with its slot.
  absl::flat_hash_map<uint64_t, absl::InlinedVector<Write, 1>> writes_;
  // Those whose first write is in writes_, by the time of its dot.
  absl::flat_hash_map<uint64_t, absl::InlinedVector<UndecidedGroup, 1>> by_time_;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_UNDECIDED_GROUPS_H_
