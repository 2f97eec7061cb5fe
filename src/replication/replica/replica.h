// What a replica does with the messages that concern records: takes a guarded write or says why
// not, merges what is unguarded, tells its records. The stripe's lock is held; answers leave when
// their sequence is durable. `entries` are those of a message's keys, in their order.
#ifndef KINDRED_REPLICA_REPLICA_H_
#define KINDRED_REPLICA_REPLICA_H_

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/rule.h"
#include "message/message.h"
#include "message/record_messages.h"
#include "replica/stripe.h"

namespace kindred {

struct Answered {
  Message message;
  uint64_t after = 0;  // sequence
};

// Which checks apply to one guarded write.
struct GuardRules {
  Rule grants = true;
  Rule guard = true;
  Rule outlines = true;          // replica/undecided_groups.h
  bool is_only_replica = false;  // then it needs no grant
  bool is_held = false;          // for a flush, which refuses this writer
};

// Whether a replica with this entry may take a version with this dot, computed from `base` and by a
// writer who has concluded these groups.
bool MayTake(const Stripe& stripe, const CachedRecord& entry, uint32_t vnode, const Dot& dot,
             const Context& base, const GuardRules& rules, const std::vector<Dot>& concluded = {});

// What a replica makes of one guarded write.
struct GuardResult {
  enum class What : uint8_t {
    kKnown,     // it has the write already
    kRefused,   // for good
    kPrepared,  // logged, and invisible until its writer announces the decision
    kToWrite,   // the caller writes `next`, before anything else looks at the key
  };
  What what = What::kKnown;
  uint64_t after = 0;  // the sequence that the answer waits for; 0 for kToWrite
  Record next = {};
  std::unique_ptr<Nack> refusal = {};
};
// Takes all of its items, or none. `clock`: this node's, for the refusal.
GuardResult Guard(Stripe& stripe, std::span<CachedRecord* const> entries, uint32_t vnode,
                  Guarded&& guarded, uint64_t clock, const GuardRules& rules);

// Whether a merge with the copy leaves none of the record's versions (Stripe::TakesOutline).
bool ReplacesWhole(const Replicate& copy, const Record* record);
// Refused when it brings a version that a flush has killed, or may bring one that all have let go
// of.
Answered OnReplicate(Stripe& stripe, CachedRecord& entry, const Replicate& replicate,
                     uint64_t clock);

Answered OnAsk(const Stripe& stripe, std::span<CachedRecord* const> entries, const Ask& ask,
               const GuardRules& rules = {});

Answered OnGroupAsk(const Stripe& stripe, const GroupAsk& ask);

}  // namespace kindred

#endif  // KINDRED_REPLICA_REPLICA_H_
