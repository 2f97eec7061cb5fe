#include "clients/slot_maps.h"

#include <algorithm>

#include "base/hash.h"
#include "clients/cluster_replies.h"

namespace kindred {
namespace {

constexpr size_t kFetchesKept = 32;
constexpr uint64_t kJustFetchedMs = 1000;

bool HasGainedSlots(const SlotMap& before, const SlotMap& after) {
  for (uint32_t vnode = 0; vnode < std::min(before.nodes.size(), after.nodes.size()); ++vnode) {
    if (after.IsOwn(vnode) && !before.IsOwn(vnode)) return true;
  }
  return false;
}

}  // namespace

SlotMap::Address SlotMap::AddressOf(const NodeInfo& node) {
  return Hash64(node.host, uint64_t{node.cluster_port} << 16 | node.tls_cluster_port);
}

SlotMap::SlotMap(const ClusterView& view, uint64_t its_number, bool is_delayed)
    : number(its_number) {
  std::vector<Address> addresses;
  size_t alive = 0;
  for (const NodeInfo& node : view.topology().nodes()) {
    const Peer peer = view.PeerOfNode(addresses.size());
    addresses.push_back(AddressOf(node));
    if (peer == kSelf) self = addresses.back();
    if (view.alive(peer)) ++alive;
  }
  has_majority = 2 * alive > addresses.size();
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    nodes.push_back(addresses[is_delayed ? DelayedMasterOf(view, vnode) : MasterOf(view, vnode)]);
    if (IsOwn(vnode)) ++own_vnodes;
  }
  masters = nodes;
  std::ranges::sort(masters);
  masters.erase(std::unique(masters.begin(), masters.end()), masters.end());
}

bool SlotMap::HasMaster(Address node) const { return std::ranges::binary_search(masters, node); }

std::shared_ptr<const SlotMaps::History> SlotMaps::Update(const ClusterView& view) {
  std::lock_guard lock(mutex_);
  if (history_ != nullptr && view.version() <= history_->view_version) return history_;
  History next{view.version(), view.epoch()};
  if (!view.topology().nodes().empty()) {
    if (history_ != nullptr) next.maps = history_->maps;
    const auto awaits_clients = [&](Peer peer) { return view.sync_state(peer).awaits_clients; };
    if (std::ranges::any_of(view.members(), awaits_clients))
      next.delayed = std::make_shared<const SlotMap>(view, ++last_number_, /*is_delayed=*/true);
    auto map = std::make_shared<const SlotMap>(view, ++last_number_);
    if (history_ != nullptr && !next.maps.empty()) {
      const bool takes_over =
          next.epoch == history_->epoch && HasGainedSlots(*next.maps.back(), *map);
      next.takeovers = history_->takeovers + (takes_over ? 1 : 0);
    }
    if (next.maps.empty() || next.maps.back()->nodes != map->nodes) {
      std::erase_if(next.maps, [&map](const auto& old) {
        return old->nodes.size() != map->nodes.size() || old->nodes == map->nodes;
      });
      if (next.maps.size() == kMapsMax) next.maps.erase(next.maps.begin());
      next.maps.push_back(std::move(map));
    }
  }
  history_ = std::make_shared<const History>(std::move(next));
  return history_;
}

void SlotMaps::NoteFetch(std::string_view host, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (fetches_.size() == kFetchesKept) fetches_.pop_front();
  fetches_.emplace_back(host, now_ms);
}

bool SlotMaps::WasJustFetched(std::string_view host, uint64_t now_ms) const {
  std::lock_guard lock(mutex_);
  return std::ranges::any_of(fetches_, [&](const auto& fetch) {
    return fetch.first == host && now_ms <= fetch.second + kJustFetchedMs;
  });
}

}  // namespace kindred
