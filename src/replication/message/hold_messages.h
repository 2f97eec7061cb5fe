// The messages of holds and flushes (docs/internals/holds.md). Plain values; message/message.h has
// the conventions.
#ifndef KINDRED_MESSAGE_HOLD_MESSAGES_H_
#define KINDRED_MESSAGE_HOLD_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "message/message.h"

namespace kindred {

// The version of the peer protocol that has the extensions of HoldAsk and HoldTell.
inline constexpr uint8_t kHoldScopesVersion = 32;

// What a hold stops.
enum class HoldScope : uint8_t {
  kScript,       // commands on keys, but for scripts that wait with a hold of a lower name
  kSwap,         // commands on keys
  kFlush,        // commands and primaries' writes, on some databases
  kTopology,     // primaries' writes
  kPauseWrites,  // clients' writes, expiry and eviction
  kPauseAll,     // those, and clients' other commands
  kLast = kPauseAll,
};
inline bool IsPause(HoldScope scope) { return scope >= HoldScope::kPauseWrites; }

// Begins, renews or ends a hold.
struct HoldAsk {
  uint64_t name = 0;
  uint64_t lease_ms = 0;  // 0: it ends; with the scope of a pause, all earlier pauses do
  uint64_t id = 0;        // 0: no answer is wanted
  // Extension.
  HoldScope scope = HoldScope::kScript;
  uint16_t dbs = 0;                    // of a flush: a bit set
  uint64_t epoch = 0;                  // that a change of the topology succeeds
  uint64_t time = 0;                   // of a pause, or of its end
  std::string decision = {};           // of a barrier: the key of its commit record
  std::vector<uint64_t> present = {};  // the members that hold, by NumberOfNode; empty: all
  bool wants_quiet = false;            // see HoldTell
};
struct HoldTell {
  uint64_t name = 0;
  uint64_t id = 0;
  uint64_t since_ms = 0;  // by the answerer's clock; it changes if the hold has lapsed
  bool is_drained = false;
  // Extension, for a flush. The node has named and taken no later write,
  uint64_t clock = 0;
  uint32_t quiet_ms = 0;  // and so long all replicas have received every write of the node
};

// Suspends leases. With a time, it raises the flush watermark of databases, and ends the hold. The
// answer has a time up to which the node has named or taken writes that did not know of the flush.
struct Flush {
  uint64_t id = 0;
  uint16_t dbs = 0;  // bit set
  uint64_t time = 0;
  // Extension.
  uint64_t hold = 0;
  bool begins_hold = false;           // in the place of a HoldAsk (hold/previous_release.h),
  std::vector<uint64_t> absent = {};  // with the members that are not present
  uint32_t quiet_ms = 0;              // the least HoldTell::quiet_ms of all members
};
struct Flushed {
  uint64_t id = 0;
  uint64_t clock = 0;
  // Extension: clients of the node watch absent keys (session/absence_watch.h).
  bool has_watches = false;
};

KINDRED_MESSAGE_TYPE(Flush, 14);
KINDRED_MESSAGE_TYPE(Flushed, 15);
KINDRED_MESSAGE_TYPE(HoldAsk, 102);
KINDRED_MESSAGE_TYPE(HoldTell, 103);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_HOLD_MESSAGES_H_
