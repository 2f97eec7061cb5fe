// Selects the candidates for eviction (maintenance/evictor.h).
//
// LRU and LFU: if nearly all keys of a stripe are cached, it ranks them all and keeps the lowest
// fraction, which the settings give. Otherwise uncached keys go first, and are sampled by reading a
// few consecutive records from the disk. Records are ordered by hash, so neighbours are a random
// sample.
//
// The random and TTL policies also read from the disk: any keys, or those that expire next.
//
// Owned by loop 0's Evictor.
#ifndef KINDRED_MAINTENANCE_VICTIMS_H_
#define KINDRED_MAINTENANCE_VICTIMS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cache/key_uses.h"
#include "loop/paced_walk.h"
#include "loop/waits.h"
#include "request/operation.h"
#include "state/eviction.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

// How uses are counted for that, if at all.
KeyUses::By CountedBy(EvictionSettings::By by);

class Victims {
 public:
  using By = EvictionSettings::By;
  struct Key {
    std::string record_key;
    size_t bytes = 0;
    uint32_t worth = 0;  // KeyUses::WorthOf
  };

  // All of them outlive it.
  struct Deps {
    Store& store;
    Stripes& stripes;
    FlushWatermarks& flushes;
    Waits& waits;
  };
  // `on_page` is called when a page has been looked at.
  Victims(const Deps& deps, Waits::Then on_page);

  void Set(const EvictionSettings& settings);
  bool GoesByUse() const { return settings_.by == By::kTime || settings_.by == By::kFrequency; }

  // True: there are some at hand. Else they are looked for on the disk, and `on_page` tells.
  bool Find(size_t wanted, const Turn& turn);
  // At most so many, those that are worth least first.
  std::vector<Key> Take(size_t count, const Turn& turn);
  // The last time that it looked everywhere there was none; until it is told to look again.
  bool finds_nothing() const { return finds_nothing_; }
  void LookAgain() { finds_nothing_ = false; }

  size_t mean_bytes() const { return mean_bytes_; }  // of the keys that it has seen last
  // What a key is worth to this node; 0 also where that is not counted in this way.
  uint32_t WorthOf(const std::string& record_key, By by, const Turn& turn) const;
  // Others have used it: from now on it is worth as much here.
  void Heed(const std::string& record_key, uint32_t worth, const Turn& turn);

 private:
  bool FindInMemory(const Turn& turn);
  bool FindInStripe(Stripe& stripe, const Turn& turn);
  void ReadPage(size_t wanted, const Turn& turn);
  void LookAt(std::string_view record_key, const std::string& bytes, const Turn& turn);
  void Choose(const Turn& turn);
  void OnScanned(const Page& page, const Turn& turn);

  const Deps deps_;
  EvictionSettings settings_;
  std::vector<Key> at_hand_;  // the next one last
  uint64_t found_ms_ = 0;
  size_t mean_bytes_ = 100;

  uint32_t next_stripe_ = 0;
  uint64_t on_disk_until_ms_ = 0;  // too little is in memory

  std::vector<Key> seen_;  // on the disk, since the last choice
  std::string next_key_;   // where the next page begins
  uint64_t from_start_ms_ = 0;
  uint64_t rest_until_ms_ = 0;
  PacedWalk pages_;
  bool has_found_ = false;  // one, since the first page
  bool finds_nothing_ = false;
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_VICTIMS_H_
