// What an input is handled with: the time, the loop's snapshot of the cluster, and where the
// consequences go.
//
// A value on the stack of one loop.
#ifndef KINDRED_REQUEST_TURN_H_
#define KINDRED_REQUEST_TURN_H_

#include <cstdint>

#include "message/outbox.h"
#include "request/cluster_view.h"

namespace kindred {

struct Turn {
  uint64_t now_ms = 0;      // steady, for deadlines: when the loop's turn began
  uint64_t arrived_ms = 0;  // the same clock, read after the input has arrived
  uint64_t time_ms = 0;     // the cluster's at `arrived_ms`
  // A clock of this process that cannot be set; read after what is being handled has arrived.
  uint64_t steady_us = 0;
  const ClusterView* view = nullptr;
  Outbox* out = nullptr;
  uint32_t loop = 0;
  uint64_t timeout_ms = 0;           // `request-timeout-ms`, which may change while the node runs
  bool is_expiry_suspended = false;  // see ExpirySuspensions (membership/roster.h)
  bool are_clients_paused = false;   // then nothing is removed for its expiry, or evicted

  // The time by which keys and fields expire.
  uint64_t expiry_ms() const { return is_expiry_suspended ? 0 : time_ms; }
  // Of a request that begins now, and may have to go to other sites.
  uint64_t DeadlineMs(uint64_t limit_ms) const {
    return now_ms + limit_ms + view->extra_timeout_ms();
  }
  // At once if that is this loop.
  void RunOn(uint32_t its_loop, std::function<void(const Turn&)> run) const;
  // By which keys are located.
  const Topology& topology() const { return view->topology(); }
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_TURN_H_
