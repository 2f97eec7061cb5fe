// Whether a write finds room under maxmemory at this moment, and how long one that finds none waits
// before it is refused.
//
// The evictor looks once a tick (state/eviction.h), which is too late for a client that deletes
// keys and writes at once. So the stripes' totals are added up for each write that could be
// refused. Even these lag in three ways, which RoomWait covers: a DEL is answered when a majority
// has it, and this node may be the replica that gets it last; replicas apply a transaction after it
// is answered; and an expired key counts until it is swept.
//
// RoomNow: any thread. A RoomWait is owned by whoever runs one stream of commands.
#ifndef KINDRED_STATE_ROOM_H_
#define KINDRED_STATE_ROOM_H_

#include <cstdint>
#include <string>
#include <vector>

#include "state/eviction.h"
#include "state/stripes.h"

namespace kindred {

Eviction::Room RoomNow(const Eviction& eviction, const Stripes& stripes);

class RoomWait {
 public:
  // A write finds no room. True: it is to ask again with the next tick. False: it is refused.
  bool Waits(Eviction& eviction, Stripes& stripes, bool is_alone, uint64_t now_ms);
  // A write has found room, or may have made some.
  void Reset() {
    is_waiting_ = false;
    refusals_ = 0;
  }
  bool is_waiting() const { return is_waiting_; }
  bool has_refused() const { return refusals_ > 0; }  // since the last Reset

 private:
  // The first write of an undecided group.
  struct Prepared {
    uint32_t stripe = 0;
    std::string key;
    Dot dot;
  };

  void FindPrepared(Stripes& stripes);
  void DropDecided(Stripes& stripes);

  std::vector<Prepared> prepared_;  // since the wait began
  bool is_waiting_ = false;
  bool awaits_sweep_ = false;
  uint32_t refusals_ = 0;  // in a row
  uint64_t since_ms_ = 0;
  uint64_t until_ms_ = 0;
  uint64_t kept_bytes_ = 0;        // at the last look
  uint64_t trusted_until_ms_ = 0;  // so long the last refusal stands for further ones
};

}  // namespace kindred

#endif  // KINDRED_STATE_ROOM_H_
