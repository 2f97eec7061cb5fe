// The messages about many keys: scans and counts (coordinator/keyspace.h), and eviction
// (maintenance/evictor.h). Plain values; message/message.h has the conventions.
#ifndef KINDRED_MESSAGE_KEYSPACE_MESSAGES_H_
#define KINDRED_MESSAGE_KEYSPACE_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "causal/record.h"
#include "message/message.h"

namespace kindred {

// The version of the peer protocol that has ScanAsk::kEveryDb and ScanTell::undecided.
inline constexpr uint8_t kExactKeyspaceVersion = 32;

// A page of the live keys of one database, from `from` (a record key) up to the last slot.
struct ScanAsk {
  static constexpr uint8_t kEveryDb = 0xff;  // as `db`: those of clients

  uint64_t id = 0;
  uint8_t db = 0;
  std::string from;   // inclusive
  std::string until;  // exclusive
  uint32_t entries_max = 0;
  // Extension: a bit for each vnode, the lowest first. The others may be left out. Empty: all.
  // The bytes after the last vnode's, if any, are a pattern. Names that do not match it may be left
  // out, too. Release 0.4.0 ignores these bytes.
  std::string filter = {};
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
KINDRED_MESSAGE_TYPE(UseAsk, 46);
KINDRED_MESSAGE_TYPE(UseTell, 47);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_KEYSPACE_MESSAGES_H_
