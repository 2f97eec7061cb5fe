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

// One value per key. Usually there is a single key.
template <typename T>
using OfKeys = absl::InlinedVector<T, 1>;

// A commit watermark. A guarded version is committed if its dot's actor is `actor`, and its time is
// in [from, below) and not in `exceptions`.
struct Decided {
  uint64_t actor = 0;
  uint64_t from = 0;
  uint64_t below = 0;
  std::vector<uint64_t> exceptions;  // times not known to be committed; sorted
  bool operator==(const Decided&) const = default;
};

// Change counters: a node's changes that another replica may have missed (replica/changes.h).
struct Standing {
  uint64_t life = 0;     // the node's HLC at its start; a restart resets the counters
  uint64_t changes = 0;  // of its grants' holders, and of records by anything but a guarded write
  uint64_t missed = 0;   // its finished guarded writes that the other replica lacks
  bool operator==(const Standing&) const = default;
};

// Proposes new versions (Paxos phase 2) for one key, or for several keys of one vnode. A replica
// accepts all or none. It stores a write of several keys, a prepared share or a recovery write as
// an undecided group, which is invisible until it is committed (replica/undecided_groups.h).
struct Guarded {
  // `change` gets the id `dot`. It was computed from the context `base`, and supersedes the
  // versions in that, except the siblings in `kept`.
  //
  // Without a change it is a *marker*, which validates a key that was only read: the dot joins the
  // key's context, and its versions stay. A replica accepts it only if its context equals `base`.
  // Markers occur only in groups.
  struct Item {
    std::string key;
    Context base;
    Dot dot;
    Change change;
    std::vector<Version> kept;  // newest first; all older than the change
    uint64_t flushed = 0;       // the flush watermark of the key's database that the writer knew
    bool renamed = false;       // see Version, as for the next
    uint64_t written = 0;
    bool guarded = true;  // not sent; false if there is no other replica

    bool is_marker() const { return change.what == Change::What::kNone; }
  };
  uint64_t id = 0;
  OfKeys<Item> items;
  std::optional<Standing> standing = {};  // the writer's
  // The groups of unknown outcome that this write recovers, by their first dots. The items have the
  // result of adopting or dropping them.
  std::vector<Dot> concluded = {};
  // The replica may hold a read lease from the primary, so it should acknowledge receipt before it
  // syncs (Ack::heard).
  bool to_reader = false;
  // 1: a replica with a full disk takes it, if it has the base (primary/full_disk.h). Such a write
  // travels by itself, and is kept without this.
  uint32_t fits_full_disk = 0;
  uint64_t of_epoch = 0;
  // The key of a commit record (state/decisions.h). If set, this write prepares a share of a
  // transaction, and that record decides its outcome.
  std::string decision = {};
  std::string history = {};  // extension: HistoryEntry::Encode

  bool IsKeptAside() const { return items.size() > 1 || !concluded.empty() || !decision.empty(); }
};

// Reads records from a replica, atomically.
struct Ask {
  struct Item {
    std::string key;
    std::optional<uint64_t> digest = {};  // the record is sent only if it differs
  };
  uint64_t id = 0;
  OfKeys<Item> items;
  bool step = false;                     // requests a Step, to validate the sender's copy
  std::optional<uint64_t> primary = {};  // the sender's actor, if it reads a write's base
  bool hints = false;                    // a sloppy read: the receiver includes its hints
  uint64_t of_epoch = 0;
  bool takes_leased = false;      // extension: the asker has no copy of the only key
  uint32_t string_bytes_max = 0;  // extension: see Tell::withheld; 0: no limit
};
// The replica's state that is needed to validate an equal copy for lease reads.
struct Step {
  Standing standing;
  uint64_t holder = 0;  // the actor to whom the key's vnode is granted here; 0: nobody
  bool holds = false;   // that actor is the sender
};
struct Tell {
  struct Item {
    bool same = false;  // the digest was equal: no record comes along
    Record record;
    uint8_t db = 0;        // the key's database,
    uint64_t flushed = 0;  // and its flush watermark, which also deletes other replicas' versions
  };
  uint64_t id = 0;
  OfKeys<Item> items;  // in the order of the question
  std::optional<Step> step = {};
  bool not_granted = false;  // to Ask::primary: this replica may accept another primary's writes
  uint64_t clock = 0;        // the sender's HLC at the read
  uint64_t fence = 0;        // of its tombstone collection (maintenance/settler.h)
  // The replica's undecided groups that write one of the keys, each once. Large ones are outlines
  // (replica/undecided_groups.h), as in Nack.
  std::vector<Guarded> undecided = {};
  bool is_leased = false;  // extension: read under a lease, so this reply alone is enough
  // Extension: so many records had longer strings than the asker wanted. Then there are no items.
  uint32_t withheld = 0;
};

// Requests a read lease: the right to read validated records locally.
struct LeaseAsk {
  uint64_t id = 0;
  Standing known;      // the grantor's change counters, as last seen
  bool lease = false;  // false: only the invalidations are requested
  uint64_t epoch = 0;  // a request from another epoch gets no lease
};
// A read lease, with the invalidations and watermarks that its holder must apply before using it.
struct Lease {
  uint64_t id = 0;
  Standing standing;
  bool all = false;               // invalidates all vnodes, as the changes cannot be listed
  std::vector<uint32_t> changed;  // vnodes that have changed since LeaseAsk::known
  Decided decided;
  std::vector<uint64_t> flushed;  // watermark of each database
  uint64_t lease_us = 0;          // 0: there is none
  std::vector<uint32_t> closed;   // vnodes that the lease does not cover
};

// Requests grants (Paxos phase 1): the right to write these vnodes with timestamps in [from,
// until). It is unrelated to the prepare phase of transactions.
struct Prepare {
  struct Item {
    uint32_t vnode = 0;
    uint64_t from = 0;
    uint64_t until = 0;
    std::optional<uint64_t> root = {};  // the sender's Merkle root (Stripe::RootOf)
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
    bool same = false;           // the Merkle roots were equal at the time of the grant
  };
  uint64_t id = 0;
  std::vector<Item> items;
};

// An unguarded write or a repair. The replica merges the record by version vectors.
struct Replicate {
  uint64_t id = 0;  // 0: no answer wanted
  std::string key;
  Record record;
  uint64_t as_of = 0;  // the lowest HLC of its sources; rejected if below the fence
  uint64_t of_epoch = 0;
};
// A write to a sloppy quorum. A fallback node stores it for unreachable replicas (replica/hints.h).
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
  std::optional<Standing> standing = {};  // the replica's, when it accepted a guarded write
  // The replica has accepted the write and no longer serves the old value, but has not synced it. A
  // second ack follows the sync.
  bool heard = false;
};
struct Nack {  // the whole write was rejected
  uint64_t id = 0;
  bool holder_is_another = false;
  uint64_t clock = 0;    // the replica's clock: the next dot has to be later
  uint8_t db = 0;        // the key's database,
  uint64_t flushed = 0;  // and the flush watermark of it that the replica knows
  Record record;
  std::vector<Guarded> undecided = {};  // the replica's groups that the write's base lacks
  bool lacks_base = false;  // it cannot apply the delta or marker, and needs the whole value
};

// Announces that a group is committed, by the key and dot of its first write. That also ends the
// groups in `concluded`, even at a replica that rejected this one. An aborted share lists itself
// there.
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

// Tells a participant the outcome of a transaction: commit if `done`, else abort.
struct Verdict {
  std::string decision;
  bool done = false;
};

// Compares Merkle roots (Stripe::RootOf), to validate a whole vnode for lease reads.
struct StepAsk {
  uint64_t id = 0;
  uint32_t vnode = 0;
  uint64_t root = 0;
  uint64_t at_epoch = 0;
};

struct StepTell {
  uint64_t id = 0;
  uint32_t vnode = 0;
  std::optional<Step> step = {};  // set if the roots are equal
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
