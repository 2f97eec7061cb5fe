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
  if (!master.has_value()) return std::nullopt;
  const NodeInfo& node = view.topology().nodes()[*master];
  const std::string old = std::exchange(address_, fmt::format("{} {}", node.host, PortOf(node)));
  if (!old.empty() && old != address_) {
    subscribers_.DeliverOnSentinelPort(
        {.channel = "+switch-master", .message = fmt::format("{} {} {}", name_, old, address_)});
  }
  return master;
}

// A node that is about to stop refuses writes, so its clients are moved before it closes them.
void Sentinel::NoteAvailableLocked(const ClusterView& view, uint64_t now_ms) {
  std::map<std::string, uint64_t> available;
  for (size_t i = 0; i < view.members().size(); ++i) {
    const Peer peer = view.PeerOfNode(i);
    const NodeInfo& node = view.topology().nodes()[i];
    if (!IsUp(view, i) || view.refuses_writes(peer) || node.is_leaving) continue;
    // A node that has just started sees itself as the others do: as the newcomer.
    const bool was_there_before = address_.empty() && peer != kSelf;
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
