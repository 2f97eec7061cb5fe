// The messages by which the replicas of a key are read and written: quorum reads, guarded and
// unguarded writes, grants, read leases, and the outcome of groups. Plain values; message/message.h
// has the conventions.
#ifndef KINDRED_MESSAGE_RECORD_MESSAGES_H_
#define KINDRED_MESSAGE_RECORD_MESSAGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "causal/record.h"
#include "message/message.h"
#include "value/change.h"

namespace kindred {

// One of each for some keys: most often there is one.
template <typename T>
using OfKeys = absl::InlinedVector<T, 1>;

// A guarded version is decided if its dot's actor is `actor`, its time is in [from, below), and it
// is not excepted.
struct Decided {
  uint64_t actor = 0;
  uint64_t from = 0;
  uint64_t below = 0;
  std::vector<uint64_t> exceptions;  // times below `below` of which it is not known; sorted
  bool operator==(const Decided&) const = default;
};

// How much has happened at a node that another replica may not know of (replica/changes.h).
struct Standing {
  uint64_t life = 0;     // the node's clock when it started: what it counts begins anew with each
  uint64_t changes = 0;  // of its grants' holders, and of records by anything but a guarded write
  uint64_t missed = 0;   // its guarded writes that are over and that the other has not got
  bool operator==(const Standing&) const = default;
};

// A guarded write of one key, or of several of one vnode as one, which a replica takes all or none
// of. What is written as one is kept aside until its writer says that it is decided
// (replica/undecided_groups.h); so is a conclusion.
struct Guarded {
  // `change` under the name `dot`, on top of exactly what `base` has seen, which it replaces but
  // for the siblings in `kept`.
  //
  // Without a change it is a *marker* of a key that was only read: the dot joins the key's context,
  // and its versions stay. A replica takes it only if it has exactly `base`. Markers are only in
  // what is kept aside.
  struct Item {
    std::string key;
    Context base;
    Dot dot;
    Change change;
    std::vector<Version> kept;  // newest first; all older than the change
    uint64_t flushed = 0;       // the flush watermark of the key's database that the writer knew
    bool renamed = false;       // see Version, as for the next
    uint64_t written = 0;
    bool guarded = true;  // not sent: false where there are no others

    bool is_marker() const { return change.what == Change::What::kNone; }
  };
  uint64_t id = 0;
  OfKeys<Item> items;
  std::optional<Standing> standing = {};  // the writer's
  // Groups of unknown outcome, by the dot of their first write: the items hold what has become of
  // them.
  std::vector<Dot> concluded = {};
  // The replica may read the keys under a lease that the writer gave: it is to say at once that it
  // has heard of this.
  bool to_reader = false;
  uint64_t of_epoch = 0;
  // A record key of the own database. Not empty: this is the part of a transaction on keys of
  // several vnodes, and what stands there says what becomes of it (state/decisions.h).
  std::string decision = {};
  std::string history = {};  // extension: HistoryEntry::Encode

  bool IsKeptAside() const { return items.size() > 1 || !concluded.empty() || !decision.empty(); }
};

// Asks a replica for records as they are at one moment.
struct Ask {
  static constexpr uint8_t kWithholdingVersion = 31;  // of the peer protocol

  struct Item {
    std::string key;
    std::optional<uint64_t> digest = {};  // the record is sent only if it differs
  };
  uint64_t id = 0;
  OfKeys<Item> items;
  bool step = false;                     // the asker wants to be in step with the replica
  std::optional<uint64_t> primary = {};  // the actor who asks, as the keys' primary
  bool hints = false;                    // whom it asks may be none, and is to tell its hints, too
  uint64_t of_epoch = 0;
  bool takes_leased = false;      // extension: the asker has no copy of the only key
  uint32_t string_bytes_max = 0;  // extension: see Tell::withheld; 0: no limit
};
// What makes a record that is the same here and there stay in step.
struct Step {
  Standing standing;
  uint64_t holder = 0;  // the actor to whom the key's vnode is granted here; 0: nobody
  bool holds = false;   // that is the teller itself
};
struct Tell {
  struct Item {
    bool same = false;  // the digest was equal: no record comes along
    Record record;
    uint8_t db = 0;        // the key's database,
    uint64_t flushed = 0;  // and its flush watermark: what the others hold below it is dead
  };
  uint64_t id = 0;
  OfKeys<Item> items;  // in the order of the question
  std::optional<Step> step = {};
  bool not_granted = false;  // to the primary who asks: others may still write what this one takes
  uint64_t clock = 0;        // the teller's, when it looked,
  uint64_t fence = 0;        // and what it has let go of (maintenance/settler.h)
  // Groups that write one of the keys, each once, and that the replica keeps without knowing
  // whether they are decided. Large ones are outlines (replica/undecided_groups.h), as in Nack.
  std::vector<Guarded> undecided = {};
  bool is_leased = false;  // extension: the teller's lease covers it, so nobody else need be asked
  // Extension: so many records had longer strings than the asker wanted. Then there are no items.
  uint32_t withheld = 0;
};

// Asks another replica for a lease: the right to answer records that are in step with it.
struct LeaseAsk {
  uint64_t id = 0;
  Standing known;      // what the asker has heard of it
  bool lease = false;  // else only what it has not heard is wanted
  uint64_t epoch = 0;  // who goes by another one gets no lease
};
// What the asker has to know, beyond what it was sent, to be up to date in all that the two share;
// and for how long it will be, as far as it is not told of anything else.
struct Lease {
  uint64_t id = 0;
  Standing standing;
  bool all = false;               // the changes since then are not known one by one
  std::vector<uint32_t> changed;  // vnodes: since what the asker has heard
  Decided decided;
  std::vector<uint64_t> flushed;  // watermark of each database
  uint64_t lease_us = 0;          // 0: there is none
  std::vector<uint32_t> closed;   // vnodes that it leaves out
};

// Asks for guarded times: the right to name dots in [from, until) for the keys of these vnodes.
struct Prepare {
  struct Item {
    uint32_t vnode = 0;
    uint64_t from = 0;
    uint64_t until = 0;
    std::optional<uint64_t> root = {};  // of what the asker holds of it (Stripe::RootOf)
  };
  uint64_t id = 0;
  uint64_t actor = 0;
  std::vector<Item> items;
  uint64_t of_epoch = 0;
};
struct Prepared {
  struct Item {
    uint32_t vnode = 0;
    uint64_t since = 0;          // granted to the actor without a break since then; 0: refused
    uint64_t refused_below = 0;  // if refused: granted to another below this time
    bool same = false;           // it had just that root when it granted it
  };
  uint64_t id = 0;
  std::vector<Item> items;
};

// An unguarded write, or a copy of what others have: merged as it is.
struct Replicate {
  uint64_t id = 0;  // 0: no answer wanted
  std::string key;
  Record record;
  uint64_t as_of = 0;  // the lowest clock of those who have told it
  uint64_t of_epoch = 0;
};
// An unguarded write of which a majority of the key's replicas cannot hear: a node that is none of
// them keeps it for some that are away (replica/hints.h).
struct Hint {
  uint64_t id = 0;
  std::vector<std::string> targets;  // ids of nodes
  std::string key;
  Record record;
  bool is_only_copy = false;  // no replica has it, either
  uint64_t of_epoch = 0;
};
struct Ack {
  uint64_t id = 0;
  std::optional<Standing> standing = {};  // the replica's, when it took a guarded write
  // It has taken the write, and answers nothing older any more, but has not synced it: another ack
  // will follow.
  bool heard = false;
};
struct Nack {  // the write was refused, whole; the record says why
  uint64_t id = 0;
  bool holder_is_another = false;
  uint64_t clock = 0;    // the replica's clock: the next dot has to be later
  uint8_t db = 0;        // the key's database,
  uint64_t flushed = 0;  // and the flush watermark of it that the replica knows
  Record record;
  std::vector<Guarded> undecided = {};  // that the replica keeps, and the writer did not know
  bool lacks_base = false;              // it would take the whole value
};

// A group that a replica may have kept is decided: it is named by the key and the dot of its first
// write. With it everything is that it has concluded, also for a replica that has refused it. An
// aborted share concludes itself.
struct GroupDecided {
  std::string key;
  Dot dot;
  std::vector<Dot> concluded;
};

// Fetches the whole of a group that a replica has outlined.
struct GroupAsk {
  uint64_t id = 0;
  std::string key;
  Dot dot;
};
struct GroupTell {
  uint64_t id = 0;
  std::optional<Guarded> group = {};  // none: the replica no longer keeps it
};

// What stands in a decision: all parts of a transaction take effect, or none does.
struct Verdict {
  std::string decision;
  bool done = false;
};

// Whether the replica holds the same of a vnode (Stripe::RootOf).
struct StepAsk {
  uint64_t id = 0;
  uint32_t vnode = 0;
  uint64_t root = 0;
  uint64_t at_epoch = 0;
};

struct StepTell {
  uint64_t id = 0;
  uint32_t vnode = 0;
  std::optional<Step> step = {};  // if it does
};

// Keeps the number of a message that no linked release sends. It is ignored.
template <size_t kType>
struct Retired {};

KINDRED_MESSAGE_TYPE(Ask, 0);
KINDRED_MESSAGE_TYPE(Tell, 1);
KINDRED_MESSAGE_TYPE(Prepare, 2);
KINDRED_MESSAGE_TYPE(Prepared, 3);
KINDRED_MESSAGE_TYPE(Guarded, 4);
KINDRED_MESSAGE_TYPE(Replicate, 5);
KINDRED_MESSAGE_TYPE(Ack, 6);
KINDRED_MESSAGE_TYPE(Nack, 7);
KINDRED_MESSAGE_TYPE(LeaseAsk, 29);
KINDRED_MESSAGE_TYPE(Lease, 30);
KINDRED_MESSAGE_TYPE(GroupDecided, 31);
KINDRED_MESSAGE_TYPE(Verdict, 50);
KINDRED_MESSAGE_TYPE(Hint, 53);
KINDRED_MESSAGE_TYPE(StepAsk, 63);
KINDRED_MESSAGE_TYPE(StepTell, 64);
KINDRED_MESSAGE_TYPE(Retired<65>, 65);
KINDRED_MESSAGE_TYPE(Retired<66>, 66);
KINDRED_MESSAGE_TYPE(GroupAsk, 74);
KINDRED_MESSAGE_TYPE(GroupTell, 75);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_RECORD_MESSAGES_H_
