#include "clients/cluster_client.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "absl/strings/ascii.h"
#include "clients/cluster_replies.h"

namespace kindred {
namespace {

// The evidence that a client routes by a map. The logarithm of the number of its keys is added, as
// a connection that lives long has many chances to seem so by accident.
constexpr double kRoutesBits = 28;
// The evidence that it no longer does.
constexpr double kDroppedBits = 16;
// redis-py before version 5 names no library. Its other connections serve so many keys that have
// moved, so that the main one redirects first, and thereby knows what the client has learned.
constexpr uint32_t kStaleKeysServed = 8;
// A client that still sends a slot here so long after its MOVED does not follow redirections.
constexpr uint64_t kIgnoredAfterMs = 2000;
// A scan that has not gone on for so long is taken to be over.
constexpr uint64_t kScanPauseMs = 60'000;

// These follow MOVED for each command of a pipeline. Others, such as ioredis and Jedis, give the
// error to the application, so only their single commands are redirected.
bool RetriesPipelines(std::string_view library) {
  return library.starts_with("redis-py") || library.starts_with("node-redis") ||
         library.starts_with("go-redis") || library.starts_with("lettuce");
}

uint32_t VnodeIn(const SlotMap& map, uint16_t slot) {
  return slot * static_cast<uint32_t>(map.nodes.size()) / kSlots;
}

}  // namespace

ClusterClient::ClusterClient(SlotMaps& maps, const ClusterView& view, std::string_view address)
    : maps_(maps),
      host_(address.substr(0, address.rfind(':'))),
      history_(maps.Update(view)),
      view_version_(view.version()) {
  if (!history_->maps.empty()) held_.push_back(history_->maps.back());
}

void ClusterClient::Follow(const ClusterView& view) {
  if (view.version() == view_version_) return;
  view_version_ = view.version();
  const uint64_t last = history_->maps.empty() ? 0 : current().number;
  history_ = maps_.Update(view);
  HoldDelayedMap();
  if (history_->maps.empty() || current().number == last) return;
  for (const auto& map : history_->maps) {
    if (map->number > last && map->has_majority) held_.push_back(map);
    if (held_.size() > SlotMaps::kMapsMax) held_.erase(held_.begin() + 1);
  }
  std::erase_if(held_,
                [&](const auto& map) { return map->nodes.size() != current().nodes.size(); });
  std::erase_if(told_, [&](SlotMap::Address node) { return !current().HasMaster(node); });
  recent_.Renew();
  redirected_ms_.clear();
  stale_keys_ = 0;
  is_stale_ = false;
}

void ClusterClient::HoldDelayedMap() {
  const auto& delayed = history_->delayed;
  if (delayed == nullptr || !reads_delayed_map()) return;
  if (std::ranges::any_of(held_, [&](const auto& map) { return map->nodes == delayed->nodes; }))
    return;
  held_.push_back(delayed);
  if (held_.size() > SlotMaps::kMapsMax) held_.erase(held_.begin() + 1);
}

// --- handshakes

void ClusterClient::OnClusterSlots(const ClusterView& view, uint64_t now_ms) {
  Follow(view);
  maps_.NoteFetch(host_, now_ms);
  is_main_ = has_read_map_ = true;
  told_.clear();
  held_.clear();
  if (!history_->maps.empty()) held_.push_back(history_->maps.back());
}

// The ready check of ioredis's cluster client.
void ClusterClient::OnClusterInfo() { is_main_ = is_main_ || library_.starts_with("ioredis"); }

// redis-py reads the map, and then the command table on a new connection. That identifies it where
// keys cannot: at a node that owns all slots. So does a READONLY before it.
void ClusterClient::OnCommandTable(uint64_t now_ms) {
  if (recent_.added() > 0 || has_read_map_) return;
  is_main_ = has_read_commands_ = true;
  const bool owns_all = !history_->maps.empty() && current().masters.size() == 1;
  is_cluster_library_ = readonly_ || (owns_all && maps_.WasJustFetched(host_, now_ms));
}

void ClusterClient::OnLibraryName(std::string_view name) {
  library_ = absl::AsciiStrToLower(std::string(name));
  HoldDelayedMap();
}

// --- redirections

std::optional<uint16_t> ClusterClient::Route(const ClusterView& view, const Keyed& command,
                                             uint64_t now_ms) {
  Follow(view);
  if (history_->maps.empty() || history_->view_version != view_version_) return {};
  const bool is_new = recent_.Add(command.slot);
  const SlotMap& map = current();
  const uint32_t vnode = VnodeIn(map, command.slot);
  if (map.IsOwn(vnode) || ignores_redirections_ || !command.may_redirect) return {};

  if (const auto before = redirected_ms_.find(command.slot); before != redirected_ms_.end()) {
    // To serve it would let it overtake the command that the client is about to send again.
    ignores_redirections_ = now_ms > before->second + kIgnoredAfterMs;
    if (ignores_redirections_) return {};
    return MasterOf(view, vnode);
  }
  if (command.pipelined && !has_read_commands_ && !RetriesPipelines(library_)) return {};
  if (view.has_left()) {
    if (!MayRouteByMap()) return {};
  } else {
    if (view.sync_state(view.PrimaryOf(vnode)).awaits_clients) return {};
    if ((!is_new && !is_stale_) || !HasOldMap(vnode)) return {};
    is_stale_ = true;
    if (library_.empty() && !is_main_ && ++stale_keys_ <= kStaleKeysServed) return {};
  }

  const uint16_t target = MasterOf(view, vnode);
  const NodeInfo& node = view.topology().nodes()[target];
  if ((command.tls ? node.tls_cluster_port : node.cluster_port) == 0) return {};
  if (std::ranges::count(told_, map.nodes[vnode]) == 0) {
    told_.push_back(map.nodes[vnode]);
  }
  redirected_ms_[command.slot] = now_ms;
  return target;
}

// Whether the client has sent a key of the vnode here because an earlier map says so.
bool ClusterClient::HasOldMap(uint32_t vnode) const {
  const auto sends_here = [&](const auto& map) { return map->IsOwn(vnode); };
  // redis-py 4 reads from a slot's nodes in turn, with one counter for all slots of a master. MOVED
  // leaves the slot with fewer nodes than that master's others, and it would fail with an
  // IndexError. Such a client knows both nodes, so serving it costs only a hop.
  const auto has_both = [&](const auto& map) {
    return sends_here(map) && map->HasMaster(current().nodes[vnode]);
  };
  if (readonly_ && library_.empty() && std::ranges::any_of(history_->maps, has_both)) return false;
  if (is_cluster_library_ && std::ranges::any_of(held_, sends_here)) return true;
  return std::ranges::any_of(history_->maps,
                             [&](const auto& map) { return sends_here(map) && RoutesBy(*map); });
}

// Nothing speaks against it: its latest keys belonged to this node in the last map that gave it
// any.
bool ClusterClient::MayRouteByMap() const {
  constexpr size_t kEnoughSlots = 20;
  const auto& maps = history_->maps;
  const auto last =
      std::find_if(maps.rbegin(), maps.rend(), [](const auto& map) { return map->own_vnodes > 0; });
  if (last == maps.rend()) return false;
  const auto was_own = [&map = **last](uint16_t slot) { return map.IsOwn(VnodeIn(map, slot)); };
  const RecentSlots::Run run = recent_.LatestRun(was_own, was_own);
  return run.whole || run.slots >= kEnoughSlots;
}

bool ClusterClient::RoutesBy(const SlotMap& map) const {
  if (map.own_vnodes == 0 || map.own_vnodes == map.nodes.size()) return false;
  const RecentSlots::Run run =
      recent_.LatestRun([&](uint16_t slot) { return map.IsOwn(VnodeIn(map, slot)); },
                        [&](uint16_t slot) { return current().IsOwn(VnodeIn(map, slot)); });
  // A client that sends only keys that have moved has picked them for another reason.
  if (!run.shuffled || 8 * run.counted < run.slots) return false;
  const double bits_per_slot = std::log2(static_cast<double>(map.nodes.size()) / map.own_vnodes);
  return static_cast<double>(run.slots) * bits_per_slot >=
         kRoutesBits + static_cast<double>(std::bit_width(recent_.added()));
}

// --- scans

// Whether the client has stopped sending the keys that this node had in `map` and has no more.
bool ClusterClient::HasDropped(const SlotMap& map) const {
  const auto is_kept = [&](uint32_t vnode) { return map.IsOwn(vnode) && current().IsOwn(vnode); };
  uint32_t kept = 0;
  for (uint32_t vnode = 0; vnode < map.nodes.size(); ++vnode) kept += is_kept(vnode) ? 1 : 0;
  if (kept == 0) return false;
  const RecentSlots::Run run =
      recent_.LatestRun([&](uint16_t slot) { return current().IsOwn(VnodeIn(map, slot)); },
                        [&](uint16_t slot) { return is_kept(VnodeIn(map, slot)); });
  const double bits_per_slot = std::log2(static_cast<double>(map.own_vnodes) / kept);
  return run.shuffled && static_cast<double>(run.counted) * bits_per_slot >= kDroppedBits;
}

bool ClusterClient::KnowsMaster(const SlotMap& map, SlotMap::Address node) const {
  return map.HasMaster(node) || std::ranges::count(told_, node) > 0;
}

std::vector<bool> ClusterClient::VnodesOfUnknownMasters(const ClusterView& view) {
  // Without a library's name it is redis-py before version 5, whose main connection does this for
  // all, or no cluster client.
  if (library_.empty() && !is_main_) return {};
  const auto lacks_master = [&](const SlotMap& map) {
    return !std::ranges::all_of(current().masters,
                                [&](SlotMap::Address node) { return KnowsMaster(map, node); });
  };
  std::erase_if(held_, [&](const auto& map) { return lacks_master(*map) && HasDropped(*map); });
  std::vector<bool> vnodes;
  for (const auto& map : held_) {
    if (lacks_master(*map)) {
      vnodes.resize(map->nodes.size());
      for (uint32_t vnode = 0; vnode < vnodes.size(); ++vnode) {
        const NodeInfo& primary = view.topology().nodes()[view.NodeIndexOf(view.PrimaryOf(vnode))];
        const bool covers = is_main_ || map->IsOwn(vnode);
        if (covers && !KnowsMaster(*map, SlotMap::AddressOf(primary))) vnodes[vnode] = true;
      }
    }
    if (library_.empty()) break;  // It reads every later map on this connection.
  }
  return vnodes;
}

// A scan goes on through the vnodes that it began with, even if they get another primary meanwhile.
void ClusterClient::KeepScanning(const ClusterView& view, bool begins, uint64_t now_ms,
                                 std::vector<bool>* vnodes) {
  vnodes->resize(view.topology().vnode_count());
  if (begins || scanned_.size() != vnodes->size() || now_ms > scanned_ms_ + kScanPauseMs) {
    scanned_ = *vnodes;
    for (uint32_t vnode = 0; vnode < scanned_.size(); ++vnode) {
      if (view.PrimaryOf(vnode) == kSelf && !view.has_left()) scanned_[vnode] = true;
    }
  }
  scanned_ms_ = now_ms;
  for (size_t vnode = 0; vnode < scanned_.size(); ++vnode) {
    if (scanned_[vnode]) (*vnodes)[vnode] = true;
  }
}

std::vector<bool> ClusterClient::SlotsOfBackup(const ClusterView& view) {
  Follow(view);
  if (history_->maps.empty()) return {};
  std::vector<bool> slots(kSlots);
  for (uint16_t slot = 0; slot < kSlots; ++slot) {
    const auto is_own = [slot](const auto& map) { return map->IsOwn(VnodeIn(*map, slot)); };
    slots[slot] = is_own(history_->maps.back()) || std::ranges::any_of(held_, is_own);
  }
  return slots;
}

std::vector<bool> ClusterClient::ExtraVnodes(const ClusterView& view, const CommandRow& row,
                                             Args args, uint64_t now_ms) {
  // A count must not have a key twice, so it is extended only where the client's map is certain.
  const bool counts = row.name == "dbsize" && has_read_commands_ && library_.empty();
  if (row.name != "scan" && row.name != "keys" && !counts) return {};
  Follow(view);
  if (history_->maps.empty() || current().nodes.size() != view.topology().vnode_count()) return {};
  std::vector<bool> vnodes = VnodesOfUnknownMasters(view);
  if (row.name == "scan") KeepScanning(view, args[1] == "0", now_ms, &vnodes);
  return vnodes;
}

}  // namespace kindred
