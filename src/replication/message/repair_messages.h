// The messages of Merkle anti-entropy (repair/anti_entropy.h) and of tombstone garbage collection
// (maintenance/settler.h). Plain values; message/message.h has the conventions.
#ifndef KINDRED_MESSAGE_REPAIR_MESSAGES_H_
#define KINDRED_MESSAGE_REPAIR_MESSAGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "message/disaster_messages.h"
#include "message/message.h"

namespace kindred {

// Whether the replica holds the same of a vnode. `digest` is of all of its slots.
struct DigestAsk {
  uint64_t id = 0;
  uint32_t vnode = 0;
  uint64_t digest = 0;
  bool fills = false;  // the asker has lost its disk, and wants to know the promises, too
  uint64_t at_epoch = 0;
};
struct DigestTell {
  // What the replica has to keep to beside its records.
  struct Promises {
    uint64_t holder = 0;            // the actor to whom the vnode is granted; 0: nobody
    uint64_t granted_until = 0;     // up to here
    uint64_t fence = 0;             // nothing older is taken (maintenance/settler.h)
    std::vector<uint64_t> flushed;  // watermark of each database
    std::vector<std::string> kept;  // keys of groups that may be decided
    bool operator==(const Promises&) const = default;
  };
  uint64_t id = 0;
  bool is_counting = false;     // it does not know yet
  std::vector<uint64_t> slots;  // where it differs: the digest of each slot
  std::optional<Promises> promises = {};
  std::vector<TimelineMark> marks = {};  // extension: with these, those of the vnode's replicas
};
// What the replica holds otherwise of a part of the ring, which the asker has cut into ranges of
// record keys.
struct RangeAsk {
  struct Range {
    std::string from;     // up to where the next one begins
    uint64_t digest = 0;  // the sum of the hashes of the asker's records
  };
  uint64_t id = 0;
  std::vector<Range> ranges;
  std::string until;  // where the last one ends
  uint64_t at_epoch = 0;
};
struct RangeTell {
  struct Item {
    std::string key;
    uint64_t hash = 0;  // of the key and its record; 0: there is none
  };
  // One that differs, with all that the replica holds of it.
  struct Range {
    uint64_t number = 0;  // its place among those of the question
    std::vector<Item> items;
  };
  uint64_t id = 0;
  std::string from;  // that of the first range
  std::vector<Range> ranges;
  std::string next;  // so far the answer goes; empty: that is all
};

// Whether the replica holds just these records, durably; and whether anybody keeps hints of them.
struct SettleAsk {
  struct Item {
    std::string key;
    uint64_t digest = 0;
  };
  uint64_t id = 0;
  std::vector<Item> items;
  uint64_t clock = 0;  // the asker's
  uint64_t of_epoch = 0;
  std::vector<uint64_t> passed_over = {};  // extension: members that are not asked, by NumberOfNode
};
struct SettleTell {
  uint64_t id = 0;
  std::vector<uint32_t> others;  // which items are not so here
  uint64_t clock = 0;            // the replica's, when it looked
  TimelineMark mark = {};        // extension: the teller's, which covers what it has looked at
};
// All replicas hold these records: what is dead of them goes.
struct Settle {
  std::vector<SettleAsk::Item> items;
  uint64_t fence = 0;  // above all clocks of those who have said so
  uint64_t of_epoch = 0;
  std::vector<TimelineMark> marks = {};  // extension: theirs
};

// For which vnodes these members may keep hints (maintenance/hint_holders.h).
struct HoldersAsk {
  std::vector<std::string> nodes;  // ids
  uint64_t at_epoch = 0;
};
struct HoldersTell {
  struct Item {
    std::string node;
    std::string vnodes;  // a bit for each
  };
  std::vector<Item> items;
  uint64_t at_epoch = 0;
};

// The sender has many keys left that the receiver has missed, and is mending them. A comparison
// would only find the same keys, at the cost of reading their slots (maintenance/catch_up.h).
struct CatchingUp {};

KINDRED_MESSAGE_TYPE(DigestAsk, 32);
KINDRED_MESSAGE_TYPE(DigestTell, 33);
KINDRED_MESSAGE_TYPE(RangeAsk, 34);
KINDRED_MESSAGE_TYPE(RangeTell, 35);
KINDRED_MESSAGE_TYPE(SettleAsk, 36);
KINDRED_MESSAGE_TYPE(SettleTell, 37);
KINDRED_MESSAGE_TYPE(Settle, 38);
KINDRED_MESSAGE_TYPE(CatchingUp, 61);
KINDRED_MESSAGE_TYPE(HoldersAsk, 91);
KINDRED_MESSAGE_TYPE(HoldersTell, 92);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_REPAIR_MESSAGES_H_
