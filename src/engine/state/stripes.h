// This node's records, divided into stripes by vnode, and the memory that their caches share.
//
// Any thread. The set is constant; each stripe has its own lock.
#ifndef KINDRED_STATE_STRIPES_H_
#define KINDRED_STATE_STRIPES_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "cache/key_feed.h"
#include "history/write_history.h"
#include "replica/stripe.h"
#include "request/settings.h"
#include "state/identity.h"
#include "store/store.h"

namespace kindred {

class Stripes {
 public:
  // Restores what `identity` has of them. `store` outlives it.
  Stripes(const Settings& settings, Store& store, const Identity& identity);

  uint32_t size() const { return size_; }
  uint32_t IndexOf(uint32_t vnode) const { return vnode % size_; }
  Stripe& operator[](uint32_t index) { return *stripes_[index]; }
  Stripe& OfVnode(uint32_t vnode) { return *stripes_[IndexOf(vnode)]; }
  CacheBudget& cache_budget() { return cache_budget_; }
  ExpiryColumn& expiry_column() { return expiry_column_; }
  Store& store() { return store_; }
  PartRecords& part_records() { return part_records_; }
  WriteHistory& history() { return history_; }
  KeyFeed& key_feed() { return key_feed_; }
  IndexBacklog& index_backlog() { return index_backlog_; }

  // Which loop's links carry the writes of a stripe, its grants and its repairs. Writes to a key
  // may come from any loop, and would overtake each other on the links of several.
  uint32_t LaneOf(uint32_t stripe) const { return stripe % loops_; }
  uint32_t LaneOfVnode(uint32_t vnode) const { return LaneOf(IndexOf(vnode)); }
  uint32_t lanes() const { return loops_; }

  // The data of all of them, as far as it has been counted (maintenance/kept_counter.h).
  uint64_t KeptBytes() const;

  // How many slots may have large records without headers (maintenance/splitter.h).
  uint32_t slots_to_split() const { return slots_to_split_; }
  void set_slots_to_split(uint32_t slots) { slots_to_split_ = slots; }

  // What follows REQUIRES: no stripe's lock is held.

  // Live keys of these vnodes, each named once, by database, without this primary's writes in
  // flight.
  std::vector<Counts::Number> CountKeys(const Topology& topology,
                                        const std::vector<uint32_t>& vnodes);
  // Whether this node has the only copy of each record.
  void SetAlone(bool is_alone);
  // From now on records of `body_bytes_min` get headers.
  void StartSplitting(const Settings& settings);
  // Soon others compare what they hold with this node. If it has no records it need not count its
  // slots for that one after the other.
  void KnowThatAllIsEmpty(const Topology& topology);

 private:
  void RestoreKept(const KeptTotals& totals);

  const uint32_t size_;
  const uint32_t loops_;
  Store& store_;
  CacheBudget cache_budget_;
  ExpiryColumn expiry_column_;
  PartRecords part_records_;
  WriteHistory history_;
  IndexBacklog index_backlog_;
  KeyFeed key_feed_;
  std::atomic<uint32_t> slots_to_split_{kSlots};
  std::vector<std::unique_ptr<Stripe>> stripes_;
};

}  // namespace kindred

#endif  // KINDRED_STATE_STRIPES_H_
