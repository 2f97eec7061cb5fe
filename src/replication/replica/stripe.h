// One stripe's data as a replica: the records of its vnodes' keys, the groups of writes that are
// not decided, what it has granted, its flush watermarks and its counts of live keys. A record, its
// expiry entries, its counts and its slot's digest change together, in one batch.
//
// A write that replaces a large record needs only its header. The entry is then an *outline*
// (CachedRecord::is_outline). Only callers that say so get one. For all others the key is not
// cached, and its body is loaded into the same entry.
//
// One object behind one short lock: every method but mutex() needs it held. Nothing here waits.
#ifndef KINDRED_REPLICA_STRIPE_H_
#define KINDRED_REPLICA_STRIPE_H_

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "base/rule.h"
#include "cache/key_counts.h"
#include "cache/record_cache.h"
#include "causal/record.h"
#include "merkle/slot_digests.h"
#include "message/record_messages.h"
#include "message/repair_messages.h"
#include "replica/expiry_column.h"
#include "replica/grants.h"
#include "replica/group_batch.h"
#include "replica/kept_bytes.h"
#include "replica/loads.h"
#include "replica/logged_deltas.h"
#include "replica/record_header.h"
#include "replica/stale_keys.h"
#include "replica/taken_writes.h"
#include "replica/undecided_groups.h"
#include "replica/watched_keys.h"
#include "store/keys.h"
#include "store/store.h"
#include "topology/topology.h"
#include "value/value.h"

namespace kindred {

class KeyFeed;

class Stripe {
 public:
  static constexpr size_t kDatabases = kindred::kDatabases;

  // All of them outlive the stripe.
  Stripe(Store& store, CacheBudget& budget, ExpiryColumn& expiry_column);

  using Mutex = CheckedMutex<Stripe>;
  Mutex& mutex() const { return mutex_; }

  // The entry of a record key; made from the store where that needs no I/O. Null: the record has to
  // be loaded. The pointer is good until the next look-up, longer while it is pinned.
  CachedRecord* Find(std::string_view key);
  // The same, but it may be an outline if the caller takes that. Before the header is read, the
  // caller is asked with null whether it may take any.
  using TakesOutline = absl::FunctionRef<bool(const Record* outline)>;
  CachedRecord* Find(std::string_view key, TakesOutline takes_outline);
  // Find for who only reads it, and at once (RecordCache). Null if it is not at hand.
  CachedRecord* Borrow(std::string_view key);
  CachedRecord* BorrowOutline(std::string_view key);  // or the whole record
  // Borrow, or else Find. But a key that the store lacks gets no place in the cache, nor does one
  // that the cache does not admit.
  CachedRecord* FindToRead(std::string_view key);
  // Find or FindToRead, for a caller that has no entry in hand and no other stripe's lock. It may
  // release the lock while the store reads a file, so that other loops do not wait for that.
  enum class Access : uint8_t { kRead, kWrite, kReplace };  // the last takes any outline
  CachedRecord* FindUnlocking(std::string_view key, Access access);
  // Find for a key whose record is known as it was in the store when `sequence` was durable.
  // Null also if it may have changed since, or `bytes` lack a body that it needs.
  CachedRecord* FindAsOf(uint64_t sequence, const std::string& key, std::string_view bytes);
  void set_key_feed(KeyFeed* feed) { key_feed_ = feed; }  // It outlives the stripe.
  WatchedKeys& watched() { return watched_; }
  TakenWrites& taken_writes() { return taken_writes_; }
  StaleKeys& stale() { return stale_; }
  Loads& loads() { return loads_; }
  AwaitedKeys& awaited() { return cache_.awaited(); }
  // What a load brought. Does nothing if the key has come in meanwhile. False: it is no record.
  bool OnLoaded(const std::string& key, Found found, std::string_view bytes);

  // A hint: a key of the vnode is about to be written.
  void FetchForWrite(uint32_t vnode) const;
  // Shows `next` and logs it. `swept_ms`: see ExpiryColumn::OnChange.
  void Write(CachedRecord& entry, Record next, uint64_t swept_ms = kNever);
  // What one of several keys becomes, which may be of several stripes.
  struct Writing {
    Stripe* stripe = nullptr;
    CachedRecord* entry = nullptr;
    Record next;
  };
  // Takes the records out of `all`. Shows all of it and logs it in one batch, whose sequence it
  // returns: whoever looks, and whoever starts after a crash, finds all or nothing. REQUIRES: the
  // locks of all these stripes, which have one store; each key is there once; there are some.
  static uint64_t WriteAll(std::span<Writing> all);
  // Logs `next` without showing it: a primary's own copy. It lives until it is shown, reverted or
  // overwritten. REQUIRES: CommitLogged follows before anything else is written or the lock is let
  // go
  void Log(CachedRecord& entry, Record* next);
  // Queues what was logged since the last call, as one batch.
  void CommitLogged();
  // False: something else has been written since, or it was reverted.
  bool ShowLogged(CachedRecord& entry);
  // What was logged is not to be: the store gets what is shown.
  void Revert(CachedRecord& entry);

  // --- headers (stripe_headers.cc)

  struct Splitting {
    size_t body_bytes_min = 0;  // see IsLargeRecord
    Rule renew_headers = true;
    Rule delete_bodies = true;
    Rule hide_outlines = true;
    Rule store_no_outlines = true;  // which is up to the callers
  };
  // From now on, large records are written as a header and a body.
  void StartSplitting(const Splitting& splitting) { splitting_ = splitting; }
  // Does that for an older one. False: it is being written, and has to be looked at again.
  bool Split(CachedRecord& entry);
  // FindToRead for a command that looks at no value. A string or a document may lack its payload.
  CachedRecord* FindOutline(std::string_view key);
  // Whether the key's header may become an outline, so that it is worth loading by itself.
  bool WantsHeader(std::string_view key) const { return MayHaveOutline(key) && !cache_.Has(key); }
  // OnLoaded for a header without its body. False: the whole record has to be loaded.
  bool OnHeaderLoaded(std::string_view key, std::string_view bytes);
  // Write, for a large record that is not loaded: `header` is that of the store when `as_of` was
  // durable, after the flushes. False, and nothing is done, if it is whole in the cache, is in use,
  // or may have changed. REQUIRES: `next` is dead
  bool WriteUnloaded(uint64_t as_of, std::string_view key, const RecordHeader& header, Record next);

  // --- groups of writes; `entries` are those of a group's keys, in their order

  // While it is set, changes of groups go into this batch, and get their sequences when that is
  // committed. Keys that it shows must not be written before then (loop/share_pass.h).
  void set_group_batch(GroupBatch* batch) { group_batch_ = batch; }
  GroupBatch* group_batch() const { return group_batch_; }

  // Keeps a group aside, without showing it, and beside it what was kept before: it may yet be
  // dropped, and what it was computed from may be decided, with this replica's copy.
  // `patches`: by item, the parts that its changes were made of, to be logged in their place; may
  // be empty.
  void Keep(std::span<CachedRecord* const> entries, const UndecidedGroup& group,
            std::span<const Change> patches = {});
  // A primary's own group goes into the log only: others are not to hear of it as long as it may
  // turn out that nobody has taken it. After a crash it is kept, as if it had been restored.
  // `sequence`, if not null, gets that of its batch.
  void LogEntry(std::span<CachedRecord* const> entries, const UndecidedGroup& group,
                std::span<const Change> patches, uint64_t* sequence);
  void RestoreGroup(const UndecidedGroup& group) { undecided_.Add(group); }
  // The same for one that was read from the store at the start. Blocks on the disk.
  void RestoreStoredGroup(Guarded group);
  // Shows all of a decided group; it need not have been kept. What it has concluded goes, and what
  // it was computed from if it writes all of its keys. A committed share is durable through its
  // stored copy and its decision, so its readers do not wait for this batch.
  void ShowGroup(std::span<CachedRecord* const> entries, const Guarded& group);
  void DropGroup(const Guarded& group);
  // Those of these names, which are decided without this replica: whoever is primary next learns
  // what became of them from those who have taken that.
  void DropConcluded(const std::vector<Dot>& concluded);
  const UndecidedGroups& undecided() const { return undecided_; }
  // Those that write the entry's key, unless a flush has killed that write, or the record shows it.
  std::vector<UndecidedGroup> UndecidedOf(const CachedRecord& entry) const;
  // Nothing is left to be shown of it: its keys have gone on, or a flush has killed it. Keys that
  // are not in memory leave that open.
  bool IsOver(const Guarded& group);
  // What is shown, and on top of it what is kept: what this replica has last heard of the key.
  Record Latest(const CachedRecord& entry) const;
  uint64_t groups_sequence() const { return groups_sequence_; }  // of the last batch about groups

  // Nobody else holds these keys. Then nobody has to hear of what is dead, and it goes from the
  // store.
  void SetAlone(bool is_alone);

  // --- letting go of what all replicas hold (maintenance/settler.h)

  // The keys whose records have come to hold more than they need, since the last call.
  std::vector<std::string> TakeToSettle() { return std::exchange(to_settle_, {}); }
  // A record is dead, or remembers actors for nothing.
  static bool HoldsTooMuch(const Record& record);
  // The digest of the entry's record, if that is durable, nobody is about to change it, and there
  // is something to let go of.
  std::optional<uint64_t> DigestToSettle(const CachedRecord& entry) const;
  // REQUIRES: all replicas hold these records, and told so before `fence`.
  void Settle(std::span<CachedRecord* const> entries, uint32_t vnode, uint64_t fence);
  // What another replica of the vnode keeps to, this one does as well: it may have promised the
  // same before it lost its disk.
  void Heed(uint32_t vnode, const DigestTell::Promises& promises);
  // What this one keeps to.
  DigestTell::Promises PromisesOf(uint32_t vnode, const Topology& topology) const;
  // What was named, or gathered, before this time is not taken any more.
  uint64_t fence() const { return fence_; }
  void RestoreFence(uint64_t fence);
  // Writes of the key up to this time may have left no trace: they were collected or flushed.
  uint64_t ForgottenUpTo(std::string_view key) const;
  static constexpr char kFencePrefix[] = "fence/";

  // The trees that have lost their owner or have detached pages since the last call, by
  // TreePrefixOf, each with about its number of pages (maintenance/reaper.h).
  using TreesToReap = std::map<std::string, uint64_t>;
  TreesToReap TakeTreesToReap() { return std::exchange(trees_to_reap_, {}); }
  // By how much records have grown and shrunk since the last call. A large record counts for a few
  // kilobytes, as it is no more work to remove (maintenance/garbage_throttle.h).
  struct Turnover {
    int64_t added_bytes = 0;
    int64_t freed_bytes = 0;
  };
  Turnover TakeTurnover() { return std::exchange(turnover_, {}); }

  // Whether it has ever stored a collection, or the directory had one at the start.
  bool has_collections() const { return format_ >= kFormatOfCollections; }
  // Of the data directory, as far as this stripe knows (store/keys.h).
  void RestoreFormat(char format) { format_ = format; }
  // Whether a merge has become due since the last call (maintenance/sweeper.h).
  bool TakeHasMergesDue() { return std::exchange(has_merges_due_, false); }

  // Turns expired versions into tombstones. True if there were any.
  bool BuryExpired(CachedRecord& entry, uint64_t now_ms, uint64_t swept_ms = kNever);
  // An expiry entry that no version stands behind any more.
  void DropExpiryEntry(std::string_view key);

  Grants& grants() { return grants_; }
  const Grants& grants() const { return grants_; }
  Grants::Answer OnPrepare(uint32_t vnode, uint64_t actor, uint64_t from, uint64_t until);
  uint64_t grants_sequence() const { return grants_sequence_; }  // of the last batch with a grant

  // Versions of `db` up to `time` are dead from now on. Returns the batch's sequence, 0 if nothing
  // changed.
  uint64_t Flush(uint8_t db, uint64_t time);
  uint64_t flushed(uint8_t db) const { return flushed_[db]; }
  // Frees what the store still has of records of which a flush has left nothing, as they were when
  // `as_of` was durable.
  void DropFlushed(uint64_t as_of, std::span<const Entry* const> stored);
  void RestoreFlushed(uint8_t db, uint64_t time) { flushed_[db] = time; }

  // What the store holds of each slot, as far as it has been counted.
  SlotDigests& digests() { return digests_; }
  // All that it holds of these slots, as one number. Nothing: they have not been counted, or it
  // keeps groups of them aside.
  std::optional<uint64_t> RootOf(std::pair<uint16_t, uint16_t> slots);
  // As SlotDigests::CountedUpTo. What is dead is to be settled.
  void CountedUpTo(uint64_t number, uint16_t slot, const std::string& next);
  // Ends such a count, which also sets the slot's numbers of live keys right. False: the slot
  // had a digest, and that was wrong.
  bool EndCount(uint64_t number, uint16_t slot);

  // Those of the store, which has a primary's own copies before they are committed.
  const Counts& counts() const { return counts_.by_slot(); }
  const KeyCounts& key_counts() const { return counts_; }
  // What these copies add to counts(). Clients are told the numbers without it.
  Counts UncommittedCounts() const;
  bool has_uncommitted() const { return !uncommitted_.empty(); }
  void RestoreCounts(const CountChange& change) { counts_.Apply(change); }

  // How much data it keeps, as far as that has been counted.
  KeptBytes& kept() { return kept_; }

  const RecordCache& cache() const { return cache_; }
  uint64_t found_at_hand() const { return found_at_hand_; }  // look-ups that met a record there
  // How often a write has left a key with more versions than it had, and with more than one.
  uint64_t siblings_added() const { return siblings_added_; }
  // Gives way to other stripes, a little; where nothing is read or written nothing else does.
  void TrimCache() { cache_.Trim(store_.durable(), nullptr); }
  // Takes a record out of the cache, unless it is in use or was written after `sequence`.
  // REQUIRES: that is durable
  void Uncache(std::string_view key, uint64_t sequence) { cache_.Drop(key, sequence); }
  Store& store() { return store_; }

 private:
  bool IsWhole(const CachedRecord& entry) const {
    return !entry.is_outline || Sabotaged(splitting_.hide_outlines);
  }
  // Reads the whole record, if that needs no I/O. `outline`: the key's entry, if it has one.
  CachedRecord* ReadWhole(std::string_view key, CachedRecord* outline);
  // Puts what the store has into the cache, which has at most the key's `outline`. Null: it has to
  // be loaded, or is no record.
  CachedRecord* Cache(std::string_view key, Found found, std::string_view bytes,
                      CachedRecord* outline = nullptr);
  // The same for a key that the cache lacks, and what Store::GetHeader has found.
  CachedRecord* CacheHeader(std::string_view key, Found found, std::string_view bytes);
  // Cache, if the cache admits it; else it is only lent. REQUIRES: the cache lacks the key
  CachedRecord* Lend(std::string_view key, Found found, std::string_view bytes);
  // Adds that the store's record of the entry becomes `after`. `delta`, if any, makes its value
  // of the stored one.
  void AddTo(Batch* batch, CachedRecord& entry, const Record& after, const Change* delta = nullptr,
             uint64_t swept_ms = kNever);
  // Its part in the columns `records` and `bodies`.
  void StoreRecord(CachedRecord& entry, const Record& before, const Record& after,
                   const Change* delta, Batch* batch);
  void DeleteRecord(CachedRecord& entry, const Record& before, Batch* batch);
  void DeleteBody(CachedRecord& entry, const Record& before, Batch* batch);
  bool MayHaveOutline(std::string_view key) const {
    return splitting_.body_bytes_min != 0 && FlaggedDbOf(key) < kDatabases;
  }
  CachedRecord* CacheOutline(std::string_view key, const RecordHeader& header);
  void RaiseFormat(char format, Batch* batch);
  void ChangeDigest(uint16_t slot, std::string_view key, const Record& before, const Record& after,
                    Batch* batch);
  void NoteCollections(std::string_view key, const Record& before, const Record& after,
                       Batch* batch);
  void NoteTreesToReap(std::string_view key, const Record& before, const Record& after);
  void NoteTurnover(size_t before_bytes, size_t after_bytes);
  void MarkStale(const CachedRecord& entry, const Record& after, Batch* batch);
  void ForgetDigests();
  void Shown(CachedRecord& entry, Record&& next, uint64_t sequence);
  void LogWhole(std::string_view key, Batch* batch);
  // Calls `change` with the batch that is set, or else with one that is committed at once.
  void ChangeGroup(const Guarded& group, absl::FunctionRef<void(GroupBatch&)> change);
  void AddShown(std::span<CachedRecord* const> entries, const Guarded& group, GroupBatch& batch);
  void ForgetEarlier(const Guarded& group, GroupBatch& batch);
  void Forget(const Guarded& group, GroupBatch& batch);
  void RaiseFence(uint32_t vnode, uint64_t fence, Batch* batch);
  // What is left of a record after its database's flushes. Invariant: every entry has been through
  // all of them.
  void Normalize(CachedRecord& entry);

  mutable Mutex mutex_;
  Store& store_;
  ExpiryColumn& expiry_column_;
  RecordCache cache_;
  CachedRecord uncached_{std::string_view()};  // what FindToRead lends for such a key
  bool was_absent_ = false;  // the key that FindUnlocking has last asked the store for
  Loads loads_;
  WatchedKeys watched_;
  KeyFeed* key_feed_ = nullptr;
  TakenWrites taken_writes_;
  uint64_t found_at_hand_ = 0;
  uint64_t siblings_added_ = 0;
  Grants grants_;
  uint64_t grants_sequence_ = 0;
  UndecidedGroups undecided_;
  LoggedDeltas logged_deltas_;
  PlacesInParts places_in_parts_;
  GroupBatch* group_batch_ = nullptr;
  uint64_t groups_sequence_ = 0;
  uint64_t kept_sequence_ = 0;                      // of the last batch that has logged a group
  std::array<uint64_t, kDatabases + 1> flushed_{};  // the own one's stays 0
  KeyCounts counts_;
  Batch to_log_;
  std::vector<CachedRecord*> logging_;  // the entries of that
  // Those whose `logged` may count otherwise than their record. It keeps them in place.
  absl::flat_hash_set<const CachedRecord*> uncommitted_;
  SlotDigests digests_;
  KeptBytes kept_;
  std::vector<std::string> to_settle_;
  TreesToReap trees_to_reap_;
  Turnover turnover_;
  char format_ = kFormatOfStrings;
  bool has_merges_due_ = false;
  uint64_t fence_ = 0;
  // The latest dot that was let go of, by a hash of its key; and a bound for all that this process
  // has not seen go.
  std::array<uint64_t, 256> collected_{};
  uint64_t collected_unseen_ = 0;
  bool is_alone_ = false;
  Splitting splitting_;
  StaleKeys stale_;
};

// With which the record keys of all pages of its tree begin, and a key behind all of them.
std::string_view TreePrefixOf(std::string_view page_key);
std::string BehindTree(std::string_view prefix);

// About what a record and its key take in the store; 0: it is dead.
size_t StoredBytesOf(std::string_view record_key, const Record& record);
// What they count for where the data that may be kept is bounded. Pages count with their owner, so
// those that await the reaper count as freed.
size_t KeptBytesOf(std::string_view record_key, const Record& record);
size_t KeptBytesOf(std::string_view record_key, const RecordHeader& header);
size_t KeptBytesOf(const CachedRecord& entry);  // as it is stored

// Of a record and its key, for the digests of slots. It is the same where the same versions are, be
// they buried or not. 0: there is no record.
uint64_t HashOf(std::string_view record_key, const Record& record);
// The same with what counts of it.
SlotDigests::Item DigestItemOf(std::string_view record_key, const Record& record);

// It is a new value or a deletion, and so owes nothing to the value before it.
inline bool IsWholeChange(const Change& change) {
  return change.what == Change::What::kPut || change.what == Change::What::kDelete;
}

// What an item makes of a record.
Record Applied(const Record& record, const Guarded::Item& item);
// Whether that has nothing of the record's versions, so that an outline will do. Null: of any
// record that the item's base covers.
bool ReplacesWhole(const Guarded::Item& item, const Record* record);
// Applied, but it may take the item's value away. REQUIRES: it is no marker
Record TakeApplied(const Record& record, Guarded::Item& item);

// The record that a guarded write makes: it replaces what its base has seen, but for the siblings
// that it keeps. REQUIRES: it is no marker, and the change no part.
Record RecordOf(Guarded::Item item);

}  // namespace kindred

#endif  // KINDRED_REPLICA_STRIPE_H_
