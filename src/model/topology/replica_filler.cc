#include "topology/replica_filler.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <utility>

#include "base/check.h"

namespace kindred {

ReplicaFiller::ReplicaFiller(const AssignmentInput& input, const std::vector<uint16_t>& pins,
                             uint64_t* looks)
    : input_(input),
      pins_(pins),
      domain_count_(*std::ranges::max_element(input.domains) + size_t{1}),
      sets_(input.now.size()),
      counts_(input.domains, input.shares.replicas),
      looks_(looks) {}

Assignment ReplicaFiller::Fill() {
  KeepWhatMayStay();
  MoveDirectly();
  DropSurplus();
  for (uint32_t vnode : input_.order) {
    while (sets_[vnode].size() < input_.replicas_per_vnode) FillOpen(vnode);
  }
  return std::move(sets_);
}

void ReplicaFiller::KeepWhatMayStay() {
  std::vector<uint32_t> with_choice;
  for (uint32_t vnode = 0; vnode < sets_.size(); ++vnode) {
    if (!pins_.empty()) Add(vnode, pins_[vnode]);
    if (!Keep(vnode, input_.now[vnode])) with_choice.push_back(vnode);
  }
  // The second time it is known what the others have chosen.
  for (int round = 0; round < 2; ++round) {
    for (uint32_t vnode : with_choice) ChooseWhoStays(vnode);
  }
}

// Where not all of a vnode's replicas may stay, as there are too many or two in one domain, those
// do who lack most.
void ReplicaFiller::ChooseWhoStays(uint32_t vnode) {
  while (!sets_[vnode].empty() && !Pinned(vnode, sets_[vnode].back())) {
    Remove(vnode, sets_[vnode].back());
  }
  std::vector<uint16_t> nodes = input_.now[vnode];
  std::ranges::stable_sort(nodes, {}, [this](uint16_t node) { return counts_.Surplus(node); });
  for (uint16_t node : nodes) {
    const bool has_room = sets_[vnode].size() < input_.replicas_per_vnode;
    if (has_room && !HasDomain(vnode, input_.domains[node])) Add(vnode, node);
  }
}

// All of them, or none if that would be too many, or two in one domain.
bool ReplicaFiller::Keep(uint32_t vnode, const std::vector<uint16_t>& nodes) {
  const std::vector<uint16_t> before = sets_[vnode];
  for (uint16_t node : nodes) {
    if (Pinned(vnode, node)) continue;
    if (sets_[vnode].size() == input_.replicas_per_vnode ||
        HasDomain(vnode, input_.domains[node])) {
      while (sets_[vnode].size() > before.size()) Remove(vnode, sets_[vnode].back());
      return false;
    }
    Add(vnode, node);
  }
  return true;
}

// Lets each vnode hand replicas of nodes that have too many to nodes that have too few, the largest
// surplus first.
void ReplicaFiller::MoveDirectly() {
  const auto surplus = [this](uint16_t node) { return counts_.Surplus(node); };
  for (uint32_t vnode : input_.order) {
    std::vector<uint16_t> nodes = sets_[vnode];
    std::ranges::stable_sort(nodes, std::ranges::greater(), surplus);
    for (uint16_t node : nodes) {
      if (surplus(node) <= 0 || Pinned(vnode, node)) continue;
      const std::optional<uint16_t> taker = counts_.MostWanting([&](uint16_t domain) {
        return domain == input_.domains[node] || !HasDomain(vnode, domain);
      });
      if (!taker) continue;
      Remove(vnode, node);
      Add(vnode, *taker);
    }
  }
}

void ReplicaFiller::DropSurplus() {
  for (uint32_t vnode : input_.order) {
    for (uint16_t node : std::vector<uint16_t>(sets_[vnode])) {
      if (counts_.Surplus(node) > 0 && !Pinned(vnode, node)) Remove(vnode, node);
    }
  }
}

// Gives `vnode` one replica more, by the shortest chain: somebody on it adds a node that has too
// few, and each one before takes over a replica from the one after.
void ReplicaFiller::FillOpen(uint32_t vnode) {
  if (std::optional<uint16_t> direct = MostWanting(vnode)) return Add(vnode, *direct);
  if (FillByChain(vnode, Steps::kFree) || FillByChain(vnode, Steps::kAll)) return;
  // Shares that ComputeShares returns can always be met.
  CHECK(false && "no chain");
}

bool ReplicaFiller::FillByChain(uint32_t vnode, Steps allowed) {
  Search search{.allowed = allowed, .queue = {vnode}, .steps = {}, .untried = {}};
  search.steps.resize(sets_.size());
  search.untried.resize(domain_count_);
  std::iota(search.untried.begin(), search.untried.end(), uint16_t{0});
  for (size_t next = 0; next < search.queue.size(); ++next) {
    const std::optional<uint32_t> last = Visit(search.queue[next], &search);
    if (last) HandOn(*last, search.steps);
    if (last) return true;
  }
  return false;
}

// Appends to the queue the vnodes that could hand a replica to `from`, up to one that can add a
// node: that one is returned. Those of one domain are found once: who finds them later could not
// use them any better.
std::optional<uint32_t> ReplicaFiller::Visit(uint32_t from, Search* search) {
  std::vector<bool> useful(domain_count_);
  const size_t found = std::erase_if(search->untried, [&](uint16_t domain) {
    useful[domain] = !HasDomain(from, domain);
    return useful[domain];
  });
  if (found == 0) return std::nullopt;
  for (uint32_t vnode : input_.order) {
    ++*looks_;
    if (vnode == search->queue.front() || search->steps[vnode]) continue;
    const auto node = std::ranges::find_if(sets_[vnode], [&](uint16_t candidate) {
      return useful[input_.domains[candidate]] && !Pinned(vnode, candidate) &&
             (search->allowed == Steps::kAll || !Had(vnode, candidate) || Had(from, candidate));
    });
    if (node == sets_[vnode].end()) continue;
    search->steps[vnode] = Step{.to = from, .node = *node};
    if (MostWanting(vnode)) return vnode;
    search->queue.push_back(vnode);
  }
  return std::nullopt;
}

void ReplicaFiller::HandOn(uint32_t last, const std::vector<std::optional<Step>>& steps) {
  uint16_t gained = *MostWanting(last);
  for (; steps[last]; last = steps[last]->to) {
    Remove(last, steps[last]->node);
    Add(last, std::exchange(gained, steps[last]->node));
  }
  Add(last, gained);
}

bool ReplicaFiller::HasDomain(uint32_t vnode, uint16_t domain) const {
  ++*looks_;
  return std::ranges::any_of(sets_[vnode],
                             [&](uint16_t node) { return input_.domains[node] == domain; });
}

// The node that lacks most and may join the vnode's replicas.
std::optional<uint16_t> ReplicaFiller::MostWanting(uint32_t vnode) const {
  return counts_.MostWanting([&](uint16_t domain) { return !HasDomain(vnode, domain); });
}

void ReplicaFiller::Add(uint32_t vnode, uint16_t node) {
  sets_[vnode].push_back(node);
  counts_.Add(node);
}

void ReplicaFiller::Remove(uint32_t vnode, uint16_t node) {
  std::erase(sets_[vnode], node);
  counts_.Remove(node);
}

}  // namespace kindred
