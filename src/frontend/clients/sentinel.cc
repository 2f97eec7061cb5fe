#include "clients/sentinel.h"

#include <algorithm>

#include "fmt/format.h"

namespace kindred {
namespace {

// A member behind a broken link counts, as the other nodes would name it.
bool IsReached(const ClusterView& view, Peer peer) {
  return view.alive(peer) || view.IsRelayed(peer);
}

bool ReachesMajorityOfMembers(const ClusterView& view) {
  const auto reached =
      std::ranges::count_if(view.members(), [&](Peer peer) { return IsReached(view, peer); });
  return 2 * static_cast<size_t>(reached) > view.members().size();
}

}  // namespace

bool Sentinel::IsUp(const ClusterView& view, size_t node) const {
  return PortOf(view.topology().nodes()[node]) != 0 && IsReached(view, view.PeerOfNode(node));
}

std::optional<size_t> Sentinel::Update(const ClusterView& view, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  NoteAvailableLocked(view, now_ms);
  const std::optional<size_t> master = ChooseLocked(view, now_ms);
  PublishDownLocked(view);
  if (!master.has_value()) return std::nullopt;
  const Address next = AddressOf(view.topology().nodes()[*master]);
  if (master_.has_value() && *master_ != next) PublishSwitchLocked(view, next);
  master_ = next;
  return master;
}

std::optional<ShownRole> Sentinel::OwnRole(const ClusterView& view,
                                           std::optional<size_t> master) const {
  if (!master.has_value()) return std::nullopt;
  const auto& nodes = view.topology().nodes();
  ShownRole role;
  if (view.PeerOfNode(*master) != kSelf) {
    role.master = ShownRole::Address{nodes[*master].host, PortOf(nodes[*master])};
    return role;
  }
  for (size_t i = 0; i < view.members().size(); ++i) {
    if (i != *master && IsUp(view, i)) role.replicas.push_back({nodes[i].host, PortOf(nodes[i])});
  }
  return role;
}

void Sentinel::PublishLocked(std::string channel, std::string message) {
  subscribers_.DeliverOnSentinelPort(
      {.channel = std::move(channel), .message = std::move(message)});
}

std::string Sentinel::InstanceLocked(const Address& address) const {
  const std::string master = fmt::format("{} {} {}", name_, master_->first, master_->second);
  if (address == master_) return "master " + master;
  return fmt::format("slave {0}:{1} {0} {1} @ {2}", address.first, address.second, master);
}

void Sentinel::PublishDownLocked(const ClusterView& view) {
  const std::map<Address, bool> before = std::exchange(is_up_, {});
  for (size_t i = 0; i < view.members().size(); ++i) {
    const Address address = AddressOf(view.topology().nodes()[i]);
    const bool is_up = is_up_[address] = IsUp(view, i);
    if (!master_.has_value() || address.second == 0) continue;
    const auto known = before.find(address);
    if (known == before.end()) PublishLocked("+slave", InstanceLocked(address));
    const bool was_up = known == before.end() || known->second;
    if (is_up != was_up) PublishLocked(is_up ? "-sdown" : "+sdown", InstanceLocked(address));
  }
}

// Some clients, such as node-redis, ask again only after the events around +switch-master.
void Sentinel::PublishSwitchLocked(const ClusterView& view, const Address& next) {
  const std::string old = InstanceLocked(*master_);
  if (const auto known = is_up_.find(*master_); known != is_up_.end() && !known->second)
    PublishLocked("+odown", fmt::format("{0} #quorum {1}/{1}", old, view.members().size() / 2 + 1));
  PublishLocked("+try-failover", old);
  PublishLocked("+promoted-slave", InstanceLocked(next));
  PublishLocked("+failover-end", old);
  PublishLocked("+switch-master", fmt::format("{} {} {} {} {}", name_, master_->first,
                                              master_->second, next.first, next.second));
  master_ = next;
  for (const auto& [address, is_up] : is_up_) {
    if (address == next || address.second == 0) continue;
    PublishLocked("+slave", InstanceLocked(address));
    if (!is_up) PublishLocked("+sdown", InstanceLocked(address));
  }
}

// A node that is about to stop refuses writes, so its clients are moved before it closes them.
void Sentinel::NoteAvailableLocked(const ClusterView& view, uint64_t now_ms) {
  std::map<std::string, uint64_t> available;
  for (size_t i = 0; i < view.members().size(); ++i) {
    const Peer peer = view.PeerOfNode(i);
    const NodeInfo& node = view.topology().nodes()[i];
    if (!IsUp(view, i) || view.refuses_writes(peer) || node.is_leaving) continue;
    // A node that has just started sees itself as the others do: as the newcomer.
    const bool was_there_before = !master_.has_value() && peer != kSelf;
    const auto known = settled_at_ms_.find(node.id);
    available[node.id] = known != settled_at_ms_.end() ? known->second
                         : was_there_before            ? 0
                                                       : now_ms + kSettleMs;
  }
  settled_at_ms_ = std::move(available);
}

std::optional<size_t> Sentinel::ChooseLocked(const ClusterView& view, uint64_t now_ms) const {
  if (!ReachesMajorityOfMembers(view)) return std::nullopt;
  enum Rank : uint8_t { kSettled, kAvailable, kUp, kDown };
  std::pair<Rank, size_t> best{kDown, 0};
  for (size_t i = 0; i < view.members().size(); ++i) {
    if (!IsUp(view, i)) continue;
    const auto found = settled_at_ms_.find(view.topology().nodes()[i].id);
    const Rank rank = found == settled_at_ms_.end() ? kUp
                      : found->second <= now_ms     ? kSettled
                                                    : kAvailable;
    best = std::min(best, {rank, i});
  }
  if (best.first == kDown) return std::nullopt;
  return best.second;
}

}  // namespace kindred
