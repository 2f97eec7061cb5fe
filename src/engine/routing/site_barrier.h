// Holds back the reply to an atomic batch at LOCAL_QUORUM until a majority of this site shows it.
//
// A replica keeps a group hidden until its primary, which may be in another site, says that it is
// committed. Local reads and writes ignore hidden groups, or they would wait for that site. So the
// writer waits instead: its coordinator polls the site's replicas about one key of each group.
//
// The write is committed whatever happens here. So the reply also leaves at the deadline, and when
// too few replicas are alive.
#ifndef KINDRED_ROUTING_SITE_BARRIER_H_
#define KINDRED_ROUTING_SITE_BARRIER_H_

#include <cstdint>
#include <span>
#include <string>

#include "loop/rounds.h"
#include "request/turn.h"

namespace kindred {

struct SiteGroup {
  std::string key;    // any of its record keys
  uint64_t time = 0;  // of its first dot
};

// `then` may be called at once. No stripe's lock is held.
void AwaitSite(Rounds& rounds, std::span<const SiteGroup> groups, uint64_t deadline_ms,
               const Waits::Then& then, const Turn& turn);

}  // namespace kindred

#endif  // KINDRED_ROUTING_SITE_BARRIER_H_
