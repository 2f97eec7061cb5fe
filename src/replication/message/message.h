// Every message between nodes. Requests travel on the link that the sender opened, answers come
// back on the same link and carry the number of their request; but for Lease, which travels on the
// answering node's own link, in the frame of what that one asks. Byte forms are in message_codec.h.
//
// Keys are record keys (store/keys.h), times are hybrid clock times (base/hybrid_clock.h) unless
// they end in _ms. What is asked of a replica names the epoch of the replica set that it is for
// (quorum/replica_set.h), as `of_epoch`; who knows another one does not answer, nor does he answer
// a node that is no member any more. What replicas are compared by names the epoch of the whole
// topology, as `at_epoch`. How to add one:
// docs/internals/extending.md, "Where to add something".
#ifndef KINDRED_MESSAGE_MESSAGE_H_
#define KINDRED_MESSAGE_MESSAGE_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "causal/record.h"
#include "message/channel_messages.h"
#include "message/disaster_messages.h"
#include "message/range_messages.h"
#include "message/retry_messages.h"
#include "message/snapshot_messages.h"
#include "topology/topology.h"
#include "value/change.h"
#include "value/lookups.h"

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

// --- a key's records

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
  // what is kept aside; since version 27.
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
  bool takes_leased = false;  // extension: the asker has no copy of the only key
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
// write. With it everything is that it has concluded, also for a replica that has refused it.
struct GroupDecided {
  std::string key;
  Dot dot;
  std::vector<Dot> concluded;
};

// Fetches the whole of a group that a replica has outlined; since version 29.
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

// --- whole requests

// A command is run only if no other node has written its keys since it was sent (routing/router.h).
struct Once {
  uint64_t sent = 0;    // a time of the coordinator's clock from before it was sent; 0: to one only
  bool second = false;  // another node has it, too; before version 29
};

// Commands on keys of one slot, for their primary, which runs them as one.
struct Forward {
  struct Command {
    uint8_t db = 0;
    std::vector<std::string> args;
  };
  // A key that a client watches: nothing is done if it has been written since.
  struct Watch {
    std::string key;
    Context seen;
    bool existed = false;
  };
  uint64_t id = 0;
  uint64_t deadline_in_ms = 0;  // from its arrival
  Once once;
  uint8_t protocol = 2;  // RESP version of the reply's bytes
  bool multi = false;    // the reply is an array of the commands' replies
  bool confirm = false;  // a read whose newest version was undecided: make it decided, then answer
  std::string write_level;  // Level::ToString
  bool strict = false;      // no stand-ins
  std::optional<Context> context;
  std::vector<Command> commands;
  std::vector<Watch> watches;
  uint64_t writer = 0;        // a client that does not want to hear of its own changes; 0: another
  std::string decision = {};  // see Guarded
  Attempt attempt = {};       // extension
  bool is_segment = false;    // extension: see Commands
};
enum class Outcome : uint8_t {
  kDone = 0,     // `reply` is the answer
  kRefused = 1,  // nothing was done
  kUnknown = 2,  // it may still take effect
  // Nothing was done here, as another node may have done it; or as this one does not hold the key:
  // then `reply` is the epoch that it goes by, in digits.
  kNotHere = 3,
  kWants = 4,  // nothing was done: a script wants more (`reply`: ScriptWants::Encode)
};
struct Forwarded {
  uint64_t id = 0;
  Outcome outcome = Outcome::kDone;
  std::string reply;  // RESP bytes; an error text if refused or unknown
  // kNotHere: the answering node's; it may do what is sent later. kDone: JobResult::group_time.
  uint64_t clock = 0;
  Lookups lookups = {};      // of the command
  bool is_recorded = false;  // extension: every other attempt gets the same answer
};

// --- many keys

// A page of the live keys of one database, from `from` (a record key) up to the last slot.
struct ScanAsk {
  uint64_t id = 0;
  uint8_t db = 0;
  std::string from;   // inclusive
  std::string until;  // exclusive
  uint32_t entries_max = 0;
};
struct ScanTell {
  uint64_t id = 0;
  struct Item {
    std::string key;  // record key
    Record record;    // without payloads
  };
  std::vector<Item> items;  // all of a key are to be merged
  std::string next;         // where the next page begins; empty: the range is done
};
// Live keys of each of the given vnodes in all databases.
struct CountAsk {
  uint64_t id = 0;
  std::vector<uint32_t> vnodes;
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
// Raises the flush watermark of databases; answered with what the replica's clock was before.
struct Flush {
  uint64_t id = 0;
  uint16_t dbs = 0;  // bit set
  uint64_t time = 0;
};
struct Flushed {
  uint64_t id = 0;
  uint64_t clock = 0;
};

// --- what replicas hold (repair/anti_entropy.h)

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

// --- letting go (maintenance/settler.h)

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

// --- eviction (maintenance/evictor.h)

// How much these keys are worth to those who use them through the asked replica (KeyUses), which
// counts from now on what the asker goes by.
struct UseAsk {
  uint64_t id = 0;
  bool by_frequency = false;
  std::vector<std::string> keys;
};
struct UseTell {
  uint64_t id = 0;
  std::vector<uint32_t> worth;  // by key
};

// --- nodes

// Which version of the roster (membership/roster.h) somebody has: the larger one is the later.
struct RosterVersion {
  uint64_t time = 0;    // 0: the first, which every node begins with
  uint64_t digest = 0;  // of the text, as two nodes may have named the same time
  auto operator<=>(const RosterVersion&) const = default;
};

// What a node tells of its clocks (membership/cluster_clock.h).
struct Clocks {
  uint64_t asked_ms = 0;  // by the asker's steady time, which the answer repeats
  uint64_t wall_ms = 0;   // the teller's wall clock
  uint64_t time_ms = 0;   // what it takes the cluster's time for; 0: it has not compared its clock
  bool operator==(const Clocks&) const = default;
};

// Both sides of a link tell the same.
template <bool kIsAnswer>
struct BasicHeartbeat {
  uint64_t id = 0;
  uint64_t epoch = 0;
  uint64_t clock = 0;
  Decided decided;
  std::vector<uint64_t> flushed;        // watermark of each database
  std::optional<RosterVersion> roster;  // of a member that has more than the first
  uint64_t addresses = 0;               // Topology::AddressDigest
  Clocks clocks = {};
  bool refuses_writes = false;  // the disk of who tells it
  uint64_t parts_from_ms = 0;   // it keeps no part of an earlier transaction (state/decisions.h)
};
using Heartbeat = BasicHeartbeat<false>;
using HeartbeatSeen = BasicHeartbeat<true>;

// --- gossip (membership/gossip.h)

// Which digest of a node: the later one is right.
struct NodeVersion {
  uint64_t node = 0;        // NumberOfNode(its id)
  uint64_t generation = 0;  // when its process started, by its hybrid clock
  uint64_t heartbeat = 0;   // how often it has told of itself since

  bool IsLaterThan(const NodeVersion& other) const {
    return generation != other.generation ? generation > other.generation
                                          : heartbeat > other.heartbeat;
  }
  bool operator==(const NodeVersion&) const = default;
};
// What a node tells of itself.
struct NodeDigest {
  NodeVersion version;
  uint64_t epoch = 0;
  uint64_t keys = 0;             // of the vnodes whose primary it is
  uint64_t oldest_hint_ms = 0;   // when it took that, by the cluster's time; 0: it has none
  uint64_t oldest_floor_ms = 0;  // since when it has kept what is dead; 0: nothing holds that back
  bool refuses_writes = false;
  bool is_filling = false;  // it does not count yet

  bool operator==(const NodeDigest&) const = default;
};
struct GossipAsk {
  std::vector<NodeVersion> known;  // to the asker
};
// The answer to it, and what is said to that.
struct GossipTell {
  std::vector<NodeDigest> news;   // that the other has not
  std::vector<uint64_t> missing;  // nodes of which it has later ones
};

// What a primary tells with its traffic.
struct DecidedNews {
  Decided decided;
};
struct TopologyAsk {
  uint64_t id = 0;
};
struct TopologyTell {
  uint64_t id = 0;
  std::string topology;  // Topology::Encode
};
// A node that wants to become a member asks any member.
struct JoinAsk {
  uint64_t id = 0;
  NodeInfo node;
  std::string replaces = {};  // whose place it wants: the beginning of an id; empty: see members.h
  uint8_t version = 0;        // extension: of the joiner's peer protocol; 0: it may be older
};
// The answer to it, and to a ChangeAsk.
struct JoinTell {
  uint64_t id = 0;
  std::string error;  // empty: `topology` has the node as a member
  std::string topology;
  std::string roster;  // the cluster's, which takes the place of the node's own
};
// A client wants the whole cluster to be otherwise; asks the member that runs joins.
struct ChangeAsk {
  uint64_t id = 0;
  std::vector<std::string> words;  // state/requested_change.h
};
// The sender has done what the epoch asks of it: it has got all that it is to hold when data has
// moved, or has looked for keys that a change of patterns displaces (cluster/displaced_keys.h).
struct Filled {
  uint64_t epoch = 0;
  std::string displaced = {};  // the record key of the first one that it has; empty: it has none
};
// Nodes that look for a cluster found one (membership/topology_paxos.h). It asks for a promise; or,
// with a topology, to accept that as the first one.
struct FoundAsk {
  uint64_t ballot = 0;
  std::string topology;  // Topology::Encode
};
struct FoundTell {
  uint64_t ballot = 0;  // of the ask
  // It looks for none: `topology` is its own. The rest is nothing, but `accepted` is 1 if the
  // node has survived a forced recovery.
  bool is_member = false;
  uint64_t promised = 0;  // the highest ballot that the node has promised, or accepted
  uint64_t accepted = 0;  // the ballot of the topology that it has accepted; 0: none
  std::string topology;
  NodeInfo node;
};
// The same for the successor of a topology (cluster/successor_vote.h); since version 29.
struct SuccessorAsk {
  FoundAsk ask;
  uint64_t at_epoch = 0;
};
struct SuccessorTell {
  FoundTell tell;
  uint64_t at_epoch = 0;
};
// What the member that runs joins has the others do before it installs the next topology. If one is
// replaced they suspend their leases, and tell whether they reach that one. Else writes wait, and
// the answer does until those are over that have begun.
struct Freeze {
  uint64_t id = 0;
  std::string gone = {};  // the id of the one who is replaced
  bool pauses = false;
};
struct Frozen {
  uint64_t id = 0;
  uint64_t epoch = 0;
  bool reaches = false;  // the one who is said to be gone
};
struct Install {
  uint64_t id = 0;
  std::string topology;
};
struct Installed {
  uint64_t id = 0;
  uint64_t epoch = 0;  // the epoch that the node has now
};

// Before a change by which the node gets vnodes: whether it has freed those that it gave up earlier
// (maintenance/cleaner.h). Since version 27.
struct CleanAsk {
  uint64_t id = 0;
};
struct CleanTell {
  uint64_t id = 0;
  uint64_t clean_epoch = 0;  // it has nothing of vnodes that it does not hold by this one
};
// Asks a member for its roster, which is later than ours; and the roster, which nodes of version 22
// also send unasked.
struct RosterAsk {
  uint64_t id = 0;
};
struct RosterTell {
  uint64_t id = 0;
  std::string roster;  // Roster::Encode
};
// What a client has said of scripts: that it has loaded some, that all are to be forgotten, that
// one that does not end is to be stopped; or has changed of the users or the functions (then the
// text is the roster).
struct ScriptNews {
  enum class What : uint8_t { kLoaded = 0, kFlushed = 1, kKilled = 2, kRoster = 3 };
  uint64_t id = 0;
  What what = What::kLoaded;
  std::vector<std::string> texts;
};
struct ScriptNewsHeard {
  uint64_t id = 0;
  bool killed = false;
};

// --- partial partitions (membership/broken_links.h); since version 27

// The link that `from` dials to `to` is down, or far slower than the way through a third node.
// Nodes are named by NumberOfNode.
struct BrokenLink {
  uint64_t from = 0;
  uint64_t to = 0;
  bool refuses_writes = false;  // `to` does, which `from` cannot hear itself

  auto operator<=>(const BrokenLink&) const = default;
};

// What a node knows of links. It replaces the node's last report.
struct LinkReport {
  struct SlowPeer {
    uint64_t node = 0;
    uint64_t round_trip_ms = 0;

    bool operator==(const SlowPeer&) const = default;
  };
  std::vector<SlowPeer> slow;       // members that the sender reaches slowly, or not at all
  std::vector<BrokenLink> bridged;  // the sender reaches both ends, or is `from`
  std::vector<BrokenLink> heard;    // its peers do

  bool empty() const { return slow.empty() && bridged.empty() && heard.empty(); }
  bool operator==(const LinkReport&) const = default;
};

// To be passed on to the node `to`, to which the sender's link is broken. So is the answer, back.
// A read whose `to` is the receiver itself is run by that node as if a client had sent it: at
// LOCAL_QUORUM if that is its `write_level`, else at QUORUM.
template <typename Inner>
struct Relayed {
  uint64_t to = 0;  // NumberOfNode
  Inner message;
};

// --- repair and removal; since version 27

// The sender has many keys left that the receiver has missed, and is mending them. A comparison
// would only find the same keys, at the cost of reading their slots (maintenance/catch_up.h).
struct CatchingUp {};

// By the sender's `remove-dead-after` this member is to be removed (cluster/dead_node_remover.h).
struct RemovalVote {
  std::string node;  // its id
  uint64_t epoch = 0;
};

// --- whole vnodes in step (routing/step_joiner.h); since version 27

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

// --- the writes of a turn (message/write_bundle.h); since version 27

// Each is taken or refused by itself, as if they had come one after the other.
struct Writes {
  std::vector<Guarded> writes;
};

// An Ack for each of the ids.
struct Acks {
  std::vector<uint64_t> ids;
  std::optional<Standing> standing = {};
  bool heard = false;
};

// --- CLIENT LIST and KINDRED REPORT (cluster/news_broadcast.h); since version 27

struct ReportAsk {
  uint64_t id = 0;
  std::string question;  // see Shared::report
};

struct ReportTell {
  uint64_t id = 0;
  std::string text;
};

// All members speak at least this version of the peer protocol (membership/peer_versions.h). It
// goes with the answer to a heartbeat; since version 29.
struct ClusterVersion {
  uint8_t version = 0;
};

using AnyMessage =
    std::variant<Ask, Tell, Prepare, Prepared, Guarded, Replicate, Ack, Nack, Forward, Forwarded,
                 ScanAsk, ScanTell, CountAsk, CountTell, Flush, Flushed, Heartbeat, HeartbeatSeen,
                 DecidedNews, TopologyAsk, TopologyTell, JoinAsk, JoinTell, Freeze, Frozen, Install,
                 Installed, RosterAsk, RosterTell, LeaseAsk, Lease, GroupDecided, DigestAsk,
                 DigestTell, RangeAsk, RangeTell, SettleAsk, SettleTell, Settle, Audience,
                 AudienceSeen, Publish, Published, ScriptNews, ScriptNewsHeard, KeysChanged, UseAsk,
                 UseTell, FoundAsk, FoundTell, Verdict, ChangeAsk, Filled, Hint, GossipAsk,
                 GossipTell, CleanAsk, CleanTell, LinkReport, Relayed<Forward>, Relayed<Verdict>,
                 CatchingUp, RemovalVote, StepAsk, StepTell, Writes, Acks, ReportAsk, ReportTell,
                 SnapshotFreeze, SnapshotRead, SnapshotTell, SnapshotKeep, ClusterVersion, GroupAsk,
                 GroupTell, HistoryAsk, HistoryTell, RangeRead, RangeFrame, MarkNews, SuccessorAsk,
                 SuccessorTell, GiveUpAsk, GiveUpTell>;

template <typename T, typename Variant>
inline constexpr bool kIsAlternative = false;
template <typename T, typename... Ts>
inline constexpr bool kIsAlternative<T, std::variant<Ts...>> = (std::is_same_v<T, Ts> || ...);
template <typename T>
concept IsMessage = kIsAlternative<std::remove_cvref_t<T>, AnyMessage>;

// One of these. What copies, moves and destroys any of them is compiled once, in message.cc: in
// every file that has a message it would be half of the work.
class Message : public AnyMessage {
 public:
  Message();
  template <IsMessage Kind>
  Message(Kind&& kind)
      : AnyMessage(std::in_place_type<std::remove_cvref_t<Kind>>, std::forward<Kind>(kind)) {}
  Message(const Message&);
  Message(Message&&) noexcept;
  Message& operator=(const Message&);
  Message& operator=(Message&&) noexcept;
  ~Message();
};

}  // namespace kindred

#endif  // KINDRED_MESSAGE_MESSAGE_H_
