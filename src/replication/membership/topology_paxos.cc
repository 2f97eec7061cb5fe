#include "membership/topology_paxos.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "topology/planner.h"

namespace kindred {
namespace {

constexpr uint8_t kFoundingFormat = 1;

// Its lower half names the node: the first eight digits of its id, as those of its actors.
uint64_t BallotAfter(uint64_t highest, const std::string& node_id) {
  uint32_t prefix = 0;
  std::from_chars(node_id.data(), node_id.data() + std::min<size_t>(node_id.size(), 8), prefix, 16);
  return ((highest >> 32) + 1) << 32 | prefix;
}

}  // namespace

std::string TopologyPaxos::Vote::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kFoundingFormat);
  out.U64(promised);
  out.U64(accepted);
  out.Bytes(topology);
  return bytes;
}

bool TopologyPaxos::Vote::Decode(std::string_view bytes, Vote* vote) {
  ByteReader in(bytes);
  const bool known = in.U8() == kFoundingFormat;
  vote->promised = in.U64();
  vote->accepted = in.U64();
  vote->topology = std::string(in.Bytes());
  return known && in.AtEnd();
}

TopologyPaxos::TopologyPaxos(const NodeInfo& self, const Topology& alone, Vote vote)
    : self_(self), alone_(alone), vote_(std::move(vote)) {}

FoundTell TopologyPaxos::OnAsk(const FoundAsk& ask) {
  if (ask.ballot >= vote_.promised) {
    vote_.promised = ask.ballot;
    if (!ask.topology.empty()) {
      vote_.accepted = ask.ballot;
      vote_.topology = ask.topology;
    }
  }
  return {ask.ballot, false, vote_.promised, vote_.accepted, vote_.topology, self_};
}

FoundAsk TopologyPaxos::Begin() {
  asked_ = {BallotAfter(std::max(highest_, vote_.promised), self_.id), ""};
  told_.clear();
  return asked_;
}

FoundAsk TopologyPaxos::Propose(const Topology& wanted) {
  wanted_ = wanted.Encode();
  return Begin();
}

std::optional<FoundAsk> TopologyPaxos::OnTell(const FoundTell& tell, size_t nodes) {
  highest_ = std::max(highest_, tell.promised);
  const bool proposes = !asked_.topology.empty();
  const uint64_t agreed = proposes ? tell.accepted : tell.promised;
  if (tell.ballot != asked_.ballot || agreed != asked_.ballot) return std::nullopt;
  told_[tell.node.id] = tell;
  if (told_.size() * 2 <= nodes) return std::nullopt;
  if (proposes) {
    const auto topology = Topology::Decode(asked_.topology);
    if (topology.ok()) chosen_ = *topology;
    asked_ = {};
    return std::nullopt;
  }
  asked_.topology = Proposal();
  told_.clear();
  return asked_;
}

// Of the acceptors that have promised.
std::string TopologyPaxos::Proposal() const {
  const auto latest =
      std::ranges::max_element(told_, {}, [](const auto& each) { return each.second.accepted; });
  if (latest->second.accepted != 0) return latest->second.topology;
  if (!wanted_.empty()) return wanted_;
  Topology topology = alone_;
  for (const auto& [id, tell] : told_) {
    if (id == self_.id) continue;
    // One whose own description will not do may join later, and is told why not.
    if (auto next = PlanJoin(topology, tell.node); next.ok()) topology = *std::move(next);
  }
  return topology.Encode();
}

}  // namespace kindred
