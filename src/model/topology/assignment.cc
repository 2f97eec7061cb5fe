#include "topology/assignment.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/check.h"
#include "topology/replica_filler.h"

namespace kindred {

namespace {

constexpr uint16_t kNobody = UINT16_MAX;

// Chooses the first among the replicas of each vnode, kNobody where the shares do not allow any.
// Who was first stays first where possible.
class FirstChooser {
 public:
  FirstChooser(const AssignmentInput& input, const Assignment& sets, uint64_t* looks)
      : input_(input),
        sets_(sets),
        places_(sets.size()),
        firsts_(sets.size(), kNobody),
        led_(input.domains.size()),
        looks_(looks) {
    for (uint32_t place = 0; place < sets.size(); ++place) places_[input.order[place]] = place;
  }

  std::vector<uint16_t> Choose() {
    for (uint32_t vnode : input_.order) KeepFirst(vnode);
    for (uint32_t vnode : input_.order) {
      const std::optional<uint16_t> node = WantingOf(vnode);
      if (firsts_[vnode] == kNobody && node) SetFirst(vnode, *node);
    }
    for (uint32_t vnode : input_.order) {
      if (firsts_[vnode] == kNobody) FillByChain(vnode);
    }
    return std::move(firsts_);
  }

 private:
  bool Wanting(uint16_t node) const { return led_[node].size() < input_.shares.firsts[node]; }

  std::optional<uint16_t> WantingOf(uint32_t vnode) {
    ++*looks_;
    const auto node = std::ranges::find_if(sets_[vnode], [&](uint16_t n) { return Wanting(n); });
    return node == sets_[vnode].end() ? std::nullopt : std::optional(*node);
  }

  void SetFirst(uint32_t vnode, uint16_t node) {
    if (firsts_[vnode] != kNobody) led_[firsts_[vnode]].erase(places_[vnode]);
    firsts_[vnode] = node;
    led_[node].insert(places_[vnode]);
  }

  void KeepFirst(uint32_t vnode) {
    if (input_.now[vnode].empty()) return;
    uint16_t first = input_.now[vnode].front();
    if (Wanting(first) && std::ranges::count(sets_[vnode], first) > 0) SetFirst(vnode, first);
  }

  // The shortest chain from the vnode to a node with too few: each vnode on it takes as its first
  // the one that the next vnode gives up. What a node is first for is looked at once.
  void FillByChain(uint32_t vnode) {
    std::vector<uint32_t> takers(sets_.size());
    std::vector<bool> tried(led_.size());
    std::vector<uint32_t> queue = {vnode};
    for (size_t next = 0; next < queue.size(); ++next) {
      for (uint16_t node : sets_[queue[next]]) {
        if (tried[node]) continue;
        tried[node] = true;
        for (uint32_t place : led_[node]) {
          const uint32_t other = input_.order[place];
          takers[other] = queue[next];
          if (WantingOf(other)) return HandOn(vnode, other, takers);
          queue.push_back(other);
        }
      }
    }
  }

  void HandOn(uint32_t vnode, uint32_t last, const std::vector<uint32_t>& takers) {
    uint16_t node = *WantingOf(last);
    for (; last != vnode; last = takers[last]) {
      const uint16_t given_up = firsts_[last];
      SetFirst(last, node);
      node = given_up;
    }
    SetFirst(vnode, node);
  }

  const AssignmentInput& input_;
  const Assignment& sets_;
  std::vector<uint32_t> places_;  // of each vnode in the input's order
  std::vector<uint16_t> firsts_;
  std::vector<std::set<uint32_t>> led_;  // of each node: the places of those that it is first for
  uint64_t* looks_;
};

// Deals the vnodes without a first to the nodes with too few, replicas of theirs or not.
void DealRest(const AssignmentInput& input, std::vector<uint16_t>* firsts) {
  std::vector<uint32_t> counts(input.domains.size());
  for (uint16_t first : *firsts) {
    if (first != kNobody) ++counts[first];
  }
  uint16_t node = 0;
  for (uint32_t vnode : input.order) {
    if ((*firsts)[vnode] != kNobody) continue;
    while (counts[node] >= input.shares.firsts[node]) ++node;
    (*firsts)[vnode] = node;
    ++counts[node];
  }
}

}  // namespace

Assignment Assign(const AssignmentInput& input, uint64_t* looks) {
  uint64_t unused = 0;
  uint64_t& sum = looks == nullptr ? unused : *looks;
  Assignment sets = ReplicaFiller(input, {}, &sum).Fill();
  std::vector<uint16_t> firsts = FirstChooser(input, sets, &sum).Choose();
  if (std::ranges::count(firsts, kNobody) > 0) {
    // The sets that moved least have no choice of firsts that fits. The other way round there
    // always is one: firsts by the shares, and then the other replicas around them.
    DealRest(input, &firsts);
    AssignmentInput around = input;
    around.now = std::move(sets);
    return ReplicaFiller(around, firsts, &sum).Fill();
  }
  for (uint32_t vnode = 0; vnode < sets.size(); ++vnode) {
    auto first = std::ranges::find(sets[vnode], firsts[vnode]);
    CHECK(first != sets[vnode].end());
    std::iter_swap(sets[vnode].begin(), first);
  }
  return sets;
}

}  // namespace kindred
