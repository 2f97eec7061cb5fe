#include "membership/gossip.h"

#include <algorithm>
#include <charconv>

namespace kindred {

Gossip::Gossip(uint64_t self, uint64_t generation) : self_(self), generation_(generation) {}

uint64_t NumberOfNode(std::string_view id) {
  uint64_t number = 0;
  const std::string_view first = id.substr(0, 16);  // ids are hexadecimal
  std::from_chars(first.data(), first.data() + first.size(), number, 16);
  return number;
}

void Gossip::Tell(NodeDigest own, std::span<const uint64_t> members, uint64_t now_ms) {
  std::erase_if(nodes_,
                [&](const auto& each) { return !std::ranges::binary_search(members, each.first); });
  for (const uint64_t node : members) {
    const NodeDigest unknown{.version = {.node = node}};
    nodes_.try_emplace(node, Known{unknown, ArrivalTimes(kRoundMs, now_ms)});
  }
  own.version = {self_, generation_, ++heartbeat_};
  Learn(own, now_ms);
}

GossipAsk Gossip::Ask() const {
  GossipAsk ask;
  for (const auto& [node, known] : nodes_) ask.known.push_back(known.digest.version);
  return ask;
}

// Both lists are sorted by node; a list that is not costs its sender news, and nothing else.
GossipTell Gossip::OnAsk(const GossipAsk& ask) const {
  GossipTell tell;
  auto theirs = ask.known.begin();
  for (const auto& [node, known] : nodes_) {
    const NodeVersion& mine = known.digest.version;
    while (theirs != ask.known.end() && theirs->node < node) ++theirs;
    const bool has = theirs != ask.known.end() && theirs->node == node;
    const NodeVersion their = has ? *theirs : NodeVersion{.node = node};
    if (mine.IsLaterThan(their)) tell.news.push_back(known.digest);
    if (their.IsLaterThan(mine)) tell.missing.push_back(node);
  }
  return tell;
}

GossipTell Gossip::OnTell(const GossipTell& tell, uint64_t now_ms) {
  for (const NodeDigest& digest : tell.news) Learn(digest, now_ms);
  GossipTell answer;
  for (const uint64_t node : tell.missing) {
    const auto found = nodes_.find(node);
    if (found != nodes_.end()) answer.news.push_back(found->second.digest);
  }
  return answer;
}

// Digests of non-members are ignored. Of this node nobody has a later digest than itself.
void Gossip::Learn(const NodeDigest& digest, uint64_t now_ms) {
  const auto found = nodes_.find(digest.version.node);
  if (found == nodes_.end() || !digest.version.IsLaterThan(found->second.digest.version)) return;
  Known& known = found->second;
  const bool is_back = digest.version.generation != known.digest.version.generation;
  known.digest = digest;
  if (is_back) {
    known.heartbeats = ArrivalTimes(kRoundMs, now_ms);
  } else {
    known.heartbeats.OnHeartbeat(now_ms);
  }
}

}  // namespace kindred
