// The messages about many keys: scans, counts and flushes (coordinator/keyspace.h), and eviction
// (maintenance/evictor.h). Plain values; message/message.h has the conventions.
#ifndef KINDRED_MESSAGE_KEYSPACE_MESSAGES_H_
#define KINDRED_MESSAGE_KEYSPACE_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "causal/record.h"
#include "message/message.h"

namespace kindred {

// The version of the peer protocol that has ScanTell::undecided and the `quiet_ms` of flushes.
inline constexpr uint8_t kExactKeyspaceVersion = 32;

// A page of the live keys of one database, from `from` (a record key) up to the last slot.
struct ScanAsk {
  uint64_t id = 0;
  uint8_t db = 0;
  std::string from;   // inclusive
  std::string until;  // exclusive
  uint32_t entries_max = 0;
  // Extension: a bit for each vnode, the lowest first. The others may be left out. Empty: all.
  std::string vnodes = {};
};
struct ScanTell {
  uint64_t id = 0;
  struct Item {
    std::string key;  // record key
    Record record;    // without payloads
  };
  std::vector<Item> items;  // all of a key are to be merged
  std::string next;         // where the next page begins; empty: the range is done
  // Extension: so many of the last items are undecided writes, and no stored records. An empty one
  // means that the replica cannot tell what is committed of its key.
  uint32_t undecided = 0;
};
// Live keys of each of the given vnodes in all databases.
struct CountAsk {
  uint64_t id = 0;
  std::vector<uint32_t> vnodes;  // ascending
  // From kExactKeyspaceVersion on: no answer is better than one that lacks a committed group.
  bool is_exact = false;
};
struct CountTell {
  uint64_t id = 0;
  struct Number {
    int64_t keys = 0;
    int64_t expiring = 0;
    uint64_t untimed = 0;         // of these, it is not known when they expire
    uint64_t mean_expiry_ms = 0;  // of the others
  };
  std::vector<Number> by_db;
};
// Suspends leases. With a time, it raises the flush watermark of databases. The answer has a time
// up to which the node has named or taken writes that did not know of the flush.
struct Flush {
  uint64_t id = 0;
  uint16_t dbs = 0;  // bit set
  uint64_t time = 0;
  // Extension: begins the hold of this name (request/database_holds.h), or else ends it.
  uint64_t hold = 0;
  bool begins_hold = false;
  std::vector<uint64_t> absent = {};  // members, by their NumberOfNode
  // With a time: the least Flushed::quiet_ms of all members. With `begins_hold`: not 0 asks for it.
  uint32_t quiet_ms = 0;
};
struct Flushed {
  uint64_t id = 0;
  uint64_t clock = 0;
  // Extension: clients of the node watch absent keys (session/absence_watch.h).
  bool has_watches = false;
  uint32_t quiet_ms = 0;  // so long all replicas have received every write of the node
};

// Makes, renews or ends a claim to the global lock (loop/global_lock.h).
struct LockAsk {
  uint64_t name = 0;
  uint64_t lease_ms = 0;  // 0: it ends, and there is no answer
  uint64_t until_ms = 0;  // by the asker's clock; the answer repeats it
};
struct LockTell {
  uint64_t name = 0;
  uint64_t until_ms = 0;
  uint64_t since_ms = 0;  // by the answerer's clock; it changes if the lease has lapsed
  bool is_drained = false;
};

// How these keys are used through the asked node (loop/use_tracker.h).
struct UseAsk {
  // One number for each key: 0 if it is unknown, else its LFU counter plus 1, or 2^24 less the
  // tenths of a second since its last use. Release 0.4.0 asks for it until it knows all versions.
  static constexpr uint32_t kWorth = 0;
  // Two: KeyUsage::counter and KeyUsage::idle_tenths_min.
  static constexpr uint32_t kPairs = 1;

  uint64_t id = 0;
  bool by_frequency = false;
  std::vector<std::string> keys;
  uint32_t format = kWorth;  // of the answer
};
struct UseTell {
  uint64_t id = 0;
  std::vector<uint32_t> worth;  // by key
};

KINDRED_MESSAGE_TYPE(ScanAsk, 10);
KINDRED_MESSAGE_TYPE(ScanTell, 11);
KINDRED_MESSAGE_TYPE(CountAsk, 12);
KINDRED_MESSAGE_TYPE(CountTell, 13);
KINDRED_MESSAGE_TYPE(Flush, 14);
KINDRED_MESSAGE_TYPE(Flushed, 15);
KINDRED_MESSAGE_TYPE(UseAsk, 46);
KINDRED_MESSAGE_TYPE(UseTell, 47);
KINDRED_MESSAGE_TYPE(LockAsk, 102);
KINDRED_MESSAGE_TYPE(LockTell, 103);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_KEYSPACE_MESSAGES_H_
