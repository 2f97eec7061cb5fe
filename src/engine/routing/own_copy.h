// Answers what needs no other node and no disk, from this node's copy in memory: a read that a
// lease covers or that asks for one replica, and a write where there is no other replica.
//
// Reads of several keys, and compounds that only read, run under the locks of all their stripes.
// They see one moment if a lease covers each key: no write of such a key has been answered or shown
// to anybody without this node, and no lease covers a key while a transaction that writes it may be
// decided. Pages need no lease, as their parents name their hashes.
//
// Owned by its loop.
#ifndef KINDRED_ROUTING_OWN_COPY_H_
#define KINDRED_ROUTING_OWN_COPY_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "loop/held_leases.h"
#include "loop/record_loader.h"
#include "primary/primaries.h"
#include "replica/replica.h"
#include "request/internal_commands.h"
#include "request/job.h"
#include "request/request.h"
#include "request/settings.h"
#include "routing/step_joiner.h"
#include "state/call_maker.h"
#include "state/decisions.h"
#include "state/disk_health.h"
#include "state/event_feed.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

// Whether MSET, MGET, DEL or another command of their kind runs as one, and not key by key.
bool RunsAsOne(const Request& request, KeyRange keys, const ClusterView& view,
               const Settings& settings);

class OwnCopy {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    Primaries& primaries;
    const DiskHealth& disk;
    const CallMaker& calls;
    EventFeed& events;
    RecordLoader& loader;
    HeldLeases& held_leases;
    StepJoiner& step_joiner;
    const Decisions& decisions;
  };
  explicit OwnCopy(const Deps& deps) : deps_(deps) {}

  // False: the request needs the slow path, and the caller must discard what was added to `reply`.
  bool Answer(const Request& request, KeyRange keys, std::string* reply, Submitted* submitted,
              const Turn& turn);

  // The same for a compound. REQUIRES: each of its commands is answered by its handler alone.
  std::optional<JobResult> AnswerCompound(const Request& compound, const Turn& turn);

  // The same for a part of a command on several keys, which has only its own.
  std::optional<JobResult> AnswerPart(const Request& part, const Turn& turn);

  // Only majority reads use leases. Other levels read as many replicas as they ask for.
  bool MayBeLeased(const CommandRow& row, const Consistency& consistency, const Turn& turn) const;
  // Whether a lease covers it. REQUIRES: the stripe's lock.
  bool IsCovered(const Stripe& stripe, CachedRecord& entry, uint32_t vnode, const Turn& turn) const;
  // Whether a read skips the local copy: the log is slow and has not synced it, and there are
  // enough other replicas.
  bool LeavesToOthers(uint64_t sequence, const ReplicaSet& replicas, uint32_t need,
                      const Turn& turn) const;

  // The key's record, if it is cached and committed, and no write of it is known to be in flight.
  // It may be stale. With Detail::kOutline it may lack its value, here and in FindLeased.
  std::optional<Record> DecidedRecord(const std::string& record_key, const Turn& turn,
                                      Detail detail = Detail::kValue);

  // The entry's record, plus the shares that are known to be committed but are not yet applied.
  // Nothing: it has another group. REQUIRES: the stripe's lock.
  std::optional<Record> WithDoneParts(const Stripe& stripe, const CachedRecord& entry) const;

  // The key's entry, if a lease covers it. REQUIRES: the stripe's lock.
  const CachedRecord* FindLeased(Stripe& stripe, std::string_view record_key, uint32_t vnode,
                                 const Turn& turn, Detail detail = Detail::kValue);
  // What a node without a copy is told of the key, if a lease covers it.
  std::optional<Answered> TellLeased(const Ask& ask, uint32_t vnode, const Turn& turn);

  // Whether a lease shows that the key still holds what was `seen` at the time `seen_ms`, and that
  // no transaction keeps it. If not, it may or may not.
  bool IsLeasedAs(const std::string& record_key, const Record& seen, uint64_t seen_ms,
                  const Turn& turn);
  // A majority has nothing newer than the entry, as a lease shows. REQUIRES: the stripe's lock.
  bool IsLeased(const Stripe& stripe, CachedRecord& entry, uint32_t vnode, const Turn& turn) const;

  // A majority has this record. If the own one is the same, a lease may cover it from now on.
  void NoteDecided(const std::string& record_key, const Record& record, const Turn& turn);

  // Whether replicas of this cluster can read under leases at present.
  bool UsesLeases(const Turn& turn) const;
  // See HeldLeases::CoverWhole.
  bool IsLeasedWhole(uint32_t vnode, const Turn& turn) const;
  void WantLeasedWhole(uint32_t vnode, const Turn& turn);

  // Runs a read on a record that others have told, in place of this node's. The result is void if
  // it has `missed` pages, which are this node's. Nothing: it takes more than `fuel_max`.
  std::optional<JobResult> AnswerWith(const Commands& read, const Record& record, uint64_t after,
                                      uint64_t seed, uint64_t fuel_max,
                                      std::vector<std::string>* missed, const Turn& turn);

  // The same without a job. Nothing: it needs pages, or takes long.
  std::optional<JobResult> AnswerWithoutPages(const Request& read, const Record& record,
                                              const Turn& turn);

 private:
  // What an answer rests on.
  enum class Covered : uint8_t { kNot, kByOneCopy, kByLease };

  Covered CoveredBy(const CommandRow& row, const Consistency& consistency, const Turn& turn) const;
  bool AnswerKey(const Request& request, Args args, std::string_view key, Covered covered,
                 ReplyWriter& writer, Submitted* submitted, KeyEvents* misses, const Turn& turn);
  bool IsEnough(Covered covered, const Stripe& stripe, CachedRecord& entry, uint32_t vnode,
                const Turn& turn) const;
  Covered CoveredTogetherBy(const Turn& turn) const;
  bool ReadTogether(const Request& request, std::span<const Request::Command> commands,
                    Covered covered, std::string* reply, Submitted* submitted, const Turn& turn);
  // REQUIRES, for these three: the locks of the keys' stripes.
  bool ReadEachKey(const Request::Command& command, Covered covered, const Call& call,
                   ReplyWriter& writer, Submitted* submitted, const Turn& turn);
  bool ReadManyKeys(const Request::Command& command, Covered covered, const Call& call,
                    ReplyWriter& writer, Submitted* submitted, const Turn& turn);
  // Good until the next look-up. Null: the key is not covered.
  const Record* FindCovered(const Request::Command& command, std::string_view key, Covered covered,
                            Submitted* submitted, const Turn& turn);
  // `call.events` gets the keys that are not there. They are told when the command has been
  // answered, as it may have to begin anew for another key of it.
  void RunRead(const CommandRow& row, const Record& record, Args args, const Call& call,
               ReplyWriter& writer) const;

  const Deps deps_;
  uint64_t last_seed_ = 0;
  std::string record_key_;  // of the key at hand; it keeps its memory
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_OWN_COPY_H_
