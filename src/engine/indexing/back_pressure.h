// Slows down whatever marks keys faster than an indexer clears them, by the flags of IndexBacklog.
// Repairs and cleanups pause first. If that is not enough, the node tells all members, and they
// leave their clients' writes of indexed keys in the sockets. Nothing is refused.
//
// A node whose indexer or disk is stuck holds up no client.
//
// Owned by the Indexer.
#ifndef KINDRED_INDEXING_BACK_PRESSURE_H_
#define KINDRED_INDEXING_BACK_PRESSURE_H_

#include <cstdint>
#include <map>

#include "indexing/indexes.h"
#include "message/search_messages.h"
#include "request/turn.h"

namespace kindred {

class BackPressure {
 public:
  struct Progress {
    size_t step_keys = 0;  // that the indexer takes at a time
    bool is_stuck = false;
    bool is_built = true;  // all indexes are
  };

  // Both outlive it.
  BackPressure(IndexBacklog& backlog, Indexes::Counters& counters)
      : backlog_(backlog), counters_(counters) {}

  void OnNews(Peer from, const IndexerNews& news, uint64_t now_ms);
  void OnTick(const Progress& progress, const Turn& turn);

 private:
  void Tell(bool is_behind, const Turn& turn);

  IndexBacklog& backlog_;
  Indexes::Counters& counters_;
  std::map<Peer, uint64_t> behind_until_ms_;  // with this node
  uint64_t tick_ms_ = 0;
  uint64_t background_ms_ = 0;  // when that was last let go on
};

}  // namespace kindred

#endif  // KINDRED_INDEXING_BACK_PRESSURE_H_
