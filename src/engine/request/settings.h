// The numbers that the core works with. The server's configuration table sets them; the simulator
// draws some of them.
#ifndef KINDRED_REQUEST_SETTINGS_H_
#define KINDRED_REQUEST_SETTINGS_H_

#include <cstddef>
#include <cstdint>

#include "message/message_version.h"
#include "request/rules.h"
#include "value/pages.h"

namespace kindred {

struct Settings {
  uint32_t stripes = 32;  // a flush holds all their locks, of which ThreadSanitizer follows 64
  uint32_t loops = 1;
  size_t cache_bytes = 256u << 20;           // for all stripes together
  size_t key_uses_bytes_max = 80u << 20;     // cache/key_uses.h
  size_t missed_keys_bytes_max = 32u << 20;  // replica/missed_writes.h
  size_t value_bytes_max = 512u << 20;
  uint32_t databases = 16;
  uint64_t request_timeout_ms = 1000;
  uint64_t request_timeouts_max = 30;  // while its replicas respond (routing/request_timeouts.h)
  // So long a transaction on keys of several vnodes can be done, and is left to its coordinator.
  uint64_t decide_ms = 60'000;
  uint64_t doubt_ms = 300;
  uint64_t hedge_ms_min = 10;   // a hedge is never sent sooner
  uint64_t hedge_ms_max = 100;  // nor later
  uint64_t heartbeat_ms = 250;
  uint64_t suspect_after_ms = 600;  // of silence on a link
  uint64_t grant_ms = 2000;         // how far ahead guarded times are asked for, at most,
  uint64_t grant_first_ms = 100;    // and after a take-over
  uint64_t grant_tenure_ms = 100;   // so long a vnode is left to a node that took it from us
  uint64_t lease_ms = 0;            // that readers' leases last; 0: there are none
  uint64_t anti_entropy_ms = 0;     // how often replicas are compared; 0: never
  // So long a record has been dead before it goes; 0: it stays. Longer than any request takes.
  uint64_t settle_after_ms = 0;
  uint64_t settle_rest_ms = 1000;  // so far its fence stays behind, for copies that are under way
  // What this node keeps for replicas that are away (replica/hints.h): so much, 0: no node stands
  // in for another; so long, if a replica has it as well; and so fast it is delivered.
  uint64_t hint_bytes_max = 0;
  uint64_t hint_window_ms = uint64_t{3} * 3600 * 1000;
  uint64_t hint_rate_bytes = 10u << 20;
  // Range streams (maintenance/range_stream.h): what a node takes over in a second, and the size of
  // a frame. A comparison begins one for a page that lacks at least so many keys.
  uint64_t move_rate_bytes = 50u << 20;
  uint32_t frame_entries_max = 512;
  uint32_t streamed_keys_min = 32;
  uint64_t scrub_ms = 0;  // in which all data is read once (maintenance/scrubber.h); 0: never
  uint64_t mark_ms = 0;   // how often the disk is marked (rollback/rollback_guard.h); 0: never
  uint64_t max_clock_drift_ms = 60000;
  // From this size on a record gets a header, once the upgrade is finalized; 0: none does.
  size_t body_bytes_min = 0;
  // Reads and transactions avoid fetching a longer string from another node.
  uint32_t fetched_string_bytes_max = 64u << 10;
  size_t page_bytes = 2048;                   // of collections (tree/tree.h)
  uint64_t loop_fuel_max = 65'536;            // of a command on collections (request/long_run.h)
  size_t unstaged_pages_max = 4096;           // of a copy (coordinator/staged_run.h)
  size_t pruned_pages_max = kPrunedPagesMax;  // by one write (tree/detached.h)
  uint64_t reap_every_ms = 3'600'000;         // how often the reaper looks at all slots
  uint32_t batch_ops_max = 512;               // operations that travel as one write
  uint32_t waiting_ops_max = 10000;           // operations that wait for one key; more go back
  uint32_t expiry_range_min = 64;  // adjacent entries that the sweeper deletes as one range
  bool active_expiry = true;       // the sweeper runs
  // What a member is taken to speak until a link has told. Nodes in one process need not tell.
  uint8_t unknown_peer_version = kMessageVersion;
  Rules rules;
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_SETTINGS_H_
