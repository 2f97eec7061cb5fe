#include "membership/peer_versions.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "message/message_version.h"
#include "topology/vacancy.h"

namespace kindred {
namespace {

constexpr uint8_t kPeerVersionsFormat = 1;

}  // namespace

bool PeerVersions::Set(std::string_view node_id, uint8_t version) {
  linked_.emplace(node_id);
  told_[std::string(node_id)] = version;
  return std::exchange(by_node_[std::string(node_id)], version) != version;
}

bool PeerVersions::Raise(const Topology& topology, uint8_t version) {
  bool is_new = false;
  for (const NodeInfo& node : topology.nodes()) {
    if (linked_.contains(node.id) || by_node_[node.id] >= version) continue;
    by_node_[node.id] = version;
    is_new = true;
  }
  return is_new;
}

uint8_t PeerVersions::Lowest(const Topology& topology, std::string_view self_id,
                             uint8_t oldest) const {
  uint8_t lowest = kMessageVersion;
  for (const NodeInfo& node : topology.nodes()) {
    if (node.id == self_id || IsVacancy(node)) continue;
    const auto found = by_node_.find(node.id);
    lowest = std::min(lowest, found == by_node_.end() ? oldest : std::max(oldest, found->second));
  }
  return lowest;
}

uint8_t PeerVersions::ToldBy(std::string_view node_id) const {
  const auto found = told_.find(node_id);
  return found == told_.end() ? uint8_t{0} : found->second;
}

std::string PeerVersions::Encode(const Topology& topology) const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kPeerVersionsFormat);
  for (const auto& [id, version] : by_node_) {
    if (!topology.IndexOf(id).has_value()) continue;
    out.Bytes(id);
    out.U8(version);
  }
  return bytes;
}

PeerVersions PeerVersions::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.U8() != kPeerVersionsFormat) return {};
  PeerVersions versions;
  while (in.ok() && in.remaining() > 0) {
    const std::string_view id = in.Bytes();
    versions.by_node_[std::string(id)] = in.U8();
  }
  return in.ok() ? versions : PeerVersions();
}

void PeerVersions::OnLinkDown(const std::string& node_id) { linked_.erase(node_id); }

}  // namespace kindred
