// Finalizing an upgrade. Until then a node stores nothing that the previous release cannot open.
//
// The finalized data format only rises, so it needs no vote. The node that gets KINDRED FINALIZE
// checks on its own links that all members run this release, and stores the format. It then goes
// with the answer to every heartbeat, and each member stores it, too. A node that went back in the
// meantime is refused at the handshake, and can be upgraded again.
//
// A new node (ClusterState::is_new) uses the new format at once, and stores it when it founds a
// cluster. If it joins a cluster instead, it has no keys, and takes that cluster's format.
#include <set>
#include <string>

#include "base/upgrade.h"
#include "cluster/members.h"
#include "fmt/format.h"
#include "request/awaited_members.h"

namespace kindred {

ClusterVersion Members::VersionToTell(const ClusterView& view) const {
  return {view.peer_version(), deps_.cluster.finalized_format()};
}

void Members::OnClusterVersion(Peer from, const ClusterVersion& message) {
  deps_.cluster.OnClusterVersion(from, message.version);
  deps_.cluster.OnFinalizedFormat(from, message.finalized_format);
}

std::string Members::Finalize(const Turn& turn) {
  if (deps_.cluster.data_format() >= kFormatAfterFinalize) return {};
  if (std::string why = WhyNotToFinalize(*turn.view); !why.empty()) return why;
  deps_.cluster.Finalize();
  TellMembers(VersionToTell(*turn.view), turn);
  return {};
}

// The cluster's version does not do: it remembers members that are down, which may have gone back.
std::string Members::WhyNotToFinalize(const ClusterView& view) const {
  const Rules& rules = deps_.settings.rules;
  std::set<Peer> down, old;
  for (size_t i = 0; i < view.members().size(); ++i) {
    const Peer peer = view.PeerOfNode(i);
    if (view.IsVacant(peer)) continue;
    const bool is_up = view.link_up(peer) && view.alive(peer) && !view.has_disk_trouble(peer);
    if (!is_up && !Sabotaged(rules.finalize_all_up)) {
      down.insert(peer);
    } else if (!deps_.cluster.IsUpgraded(view.topology().nodes()[i].id) &&
               !Sabotaged(rules.finalize_all_upgraded)) {
      old.insert(peer);
    }
  }
  if (down.empty() && old.empty()) return {};
  std::string why = "all members have to be up and run this release";
  if (!old.empty()) why += fmt::format("; not upgraded: {}", ShortIdsOf(view, old));
  if (!down.empty()) why += fmt::format("; down or unhealthy: {}", ShortIdsOf(view, down));
  return why;
}

}  // namespace kindred
