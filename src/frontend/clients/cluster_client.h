#ifndef KINDRED_CLIENTS_CLUSTER_CLIENT_H_
#define KINDRED_CLIENTS_CLUSTER_CLIENT_H_

// What a node knows of the client behind one connection to the cluster port, and what it does for a
// client whose slot map is out of date.
//
// Redirections. Cluster-aware clients read a new map only after a MOVED, but other clients use this
// port too and would take MOVED for an error. No command tells the two apart: most libraries read
// the map on a connection of its own, and anybody may call CLUSTER SLOTS. Their keys do. If all
// recent keys of a connection belonged to this node in one earlier map, more of them than chance
// explains (clients/recent_slots.h), its client routes by that map, and a key that has moved since
// is answered with MOVED. Every other command is served. A node that has left the cluster is about
// to close the connection, so it redirects without counting the keys.
//
// Returns. A client that has lost a node connects to it again with a backoff, and some queue their
// commands meanwhile. So MOVED does not name a node that has just returned
// (SyncState::awaits_clients). Lettuce also reads the map by itself, so it gets the delayed one.
//
// Scans. SCAN and KEYS cannot be redirected, and a client sends them only to the masters that it
// knows. So on a connection that was open before the map changed they also cover the slots of
// masters that its client may not know. Where that is uncertain a key is listed twice rather than
// not at all.
//
// Owned by its Session.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "clients/recent_slots.h"
#include "clients/slot_maps.h"
#include "command/row.h"

namespace kindred {

class ClusterClient {
 public:
  // `maps` outlives it. `address` is the client's HOST:PORT.
  ClusterClient(SlotMaps& maps, const ClusterView& view, std::string_view address);

  // What the client has sent.
  void OnClusterSlots(const ClusterView& view, uint64_t now_ms);
  void OnClusterInfo();
  void OnCommandTable(uint64_t now_ms);  // COMMAND without arguments
  void OnLibraryName(std::string_view name);
  void set_readonly(bool readonly) { readonly_ = readonly; }

  bool reads_delayed_map() const { return library_.starts_with("lettuce"); }
  bool needs_replicas() const { return library_.starts_with("lettuce"); }
  bool HasUsedLately(uint16_t slot) const { return recent_.Has(slot); }

  // A command whose first key is in `slot`.
  struct Keyed {
    uint16_t slot = 0;
    bool pipelined = false;
    bool tls = false;
    bool may_redirect = true;
  };
  // The node that it is redirected to, as an index into the view's nodes; nothing if it is served.
  std::optional<uint16_t> Route(const ClusterView& view, const Keyed& command, uint64_t now_ms);

  // By vnode, whether a keyspace command covers it even if this node is not its primary. Empty if
  // there are none.
  std::vector<bool> ExtraVnodes(const ClusterView& view, const CommandRow& row, Args args,
                                uint64_t now_ms);

  // By slot, whether this node's file of `redis-cli --cluster backup` holds it. That reads one node
  // after the other, so it includes what has moved away since the client connected.
  std::vector<bool> SlotsOfBackup(const ClusterView& view);

 private:
  void Follow(const ClusterView& view);
  void HoldDelayedMap();
  const SlotMap& current() const { return *history_->maps.back(); }
  bool HasOldMap(uint32_t vnode) const;
  bool MayRouteByMap() const;
  bool RoutesBy(const SlotMap& map) const;
  bool HasDropped(const SlotMap& map) const;
  bool KnowsMaster(const SlotMap& map, SlotMap::Address node) const;
  std::vector<bool> VnodesOfUnknownMasters(const ClusterView& view);
  void KeepScanning(const ClusterView& view, bool begins, uint64_t now_ms,
                    std::vector<bool>* vnodes);

  SlotMaps& maps_;
  const std::string host_;
  std::shared_ptr<const SlotMaps::History> history_;
  uint64_t view_version_ = 0;

  // The maps that the client may hold, oldest first: that of when it connected or last read the map
  // here, and later ones, which it may have read elsewhere.
  std::vector<std::shared_ptr<const SlotMap>> held_;
  std::vector<SlotMap::Address> told_;  // The masters that MOVED has named since.
  RecentSlots recent_;
  absl::flat_hash_map<uint16_t, uint64_t> redirected_ms_;  // By slot, since the map changed.
  uint32_t stale_keys_ = 0;                                // Likewise.
  bool is_stale_ = false;  // The last key that had moved showed that it holds an old map.

  // Libraries open connections when they first need them, so the only one that is as old as the map
  // may be the one that they have set themselves up with. That one covers all unknown masters.
  bool is_main_ = false;
  bool has_read_map_ = false;
  bool has_read_commands_ = false;
  bool is_cluster_library_ = false;  // Its handshake has shown that.
  bool ignores_redirections_ = false;
  bool readonly_ = false;
  std::string library_;  // CLIENT SETINFO LIB-NAME, in lower case.

  std::vector<bool> scanned_;  // The vnodes that the last SCAN began with,
  uint64_t scanned_ms_ = 0;    // and when it last went on.
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_CLUSTER_CLIENT_H_
