// Many nodes that gossip, in one process and virtual time, over links that lose messages. A link is
// TCP, which loses none; a lost one stands for one that comes too late to be of use.
#ifndef KINDRED_TESTS_SIM_GOSSIP_WORLD_H_
#define KINDRED_TESTS_SIM_GOSSIP_WORLD_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/random.h"
#include "membership/gossip.h"

namespace kindred {

class GossipWorld {
 public:
  GossipWorld(size_t nodes, double loss, uint64_t seed) : random_(seed), loss_(loss) {
    for (uint64_t node = 1; node <= nodes; ++node) {
      members_.push_back(node);
      nodes_.emplace_back(node, 1);
      next_ms_.push_back(now_ms_ + random_.Below(Gossip::kRoundMs));
    }
    epochs_.assign(nodes, 1);
    is_up_.assign(nodes, true);
  }

  // Each node has its rounds at moments of its own.
  void Run(uint64_t ms) {
    for (const uint64_t end_ms = now_ms_ + ms; now_ms_ < end_ms; now_ms_ += kTickMs) {
      for (size_t i = 0; i < nodes_.size(); ++i) {
        if (now_ms_ < next_ms_[i]) continue;
        next_ms_[i] += Gossip::kRoundMs;
        if (is_up_[i]) Round(i);
      }
    }
  }

  void Crash(size_t node) { is_up_[node] = false; }
  void SetEpoch(size_t node, uint64_t epoch) { epochs_[node] = epoch; }

  // How many living nodes go by this epoch for the node, or take it for dead.
  size_t CountKnowing(size_t node, uint64_t epoch) const {
    return Count([&](const Gossip& gossip) { return Of(gossip, node).digest.epoch == epoch; });
  }
  size_t CountBurying(size_t node) const {
    return Count([&](const Gossip& gossip) { return Of(gossip, node).is_dead(now_ms_); });
  }

 private:
  static constexpr uint64_t kTickMs = 20;

  const Gossip::Known& Of(const Gossip& gossip, size_t node) const {
    return gossip.nodes().at(members_[node]);
  }
  template <typename Is>
  size_t Count(const Is& is) const {
    size_t count = 0;
    for (size_t i = 0; i < nodes_.size(); ++i) count += is_up_[i] && is(nodes_[i]) ? 1 : 0;
    return count;
  }

  void Round(size_t i) {
    nodes_[i].Tell({.version = {}, .epoch = epochs_[i]}, members_, now_ms_);
    std::vector<size_t> asked;
    while (asked.size() < std::min(Gossip::kPeers, nodes_.size() - 1)) {
      const size_t other = random_.Below(nodes_.size());
      if (other == i || std::ranges::find(asked, other) != asked.end()) continue;
      asked.push_back(other);
      if (is_up_[other]) Compare(nodes_[i], nodes_[other]);
    }
  }
  // Any of the three messages may be lost.
  void Compare(Gossip& one, Gossip& other) {
    const GossipAsk ask = one.Ask();
    if (other.nodes().empty() || random_.Chance(loss_)) return;
    const GossipTell tell = other.OnAsk(ask);
    if (random_.Chance(loss_)) return;
    const GossipTell answer = one.OnTell(tell, now_ms_);
    if (!random_.Chance(loss_)) other.OnTell(answer, now_ms_);
  }

  Random random_;
  const double loss_;
  uint64_t now_ms_ = 1'000'000;
  std::vector<uint64_t> members_;
  std::vector<Gossip> nodes_;
  std::vector<uint64_t> next_ms_;  // when each has its next round
  std::vector<uint64_t> epochs_;
  std::vector<bool> is_up_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_GOSSIP_WORLD_H_
