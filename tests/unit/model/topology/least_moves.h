#ifndef KINDRED_TESTS_UNIT_TOPOLOGY_LEAST_MOVES_H_
#define KINDRED_TESTS_UNIT_TOPOLOGY_LEAST_MOVES_H_

// The least that a change of the topology can move, found slowly and surely: what the planner's
// quick search is measured against.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "tests/unit/model/topology/balance.h"
#include "topology/topology.h"

namespace kindred {

// A flow of least cost through a net of pipes, found path by path.
class CheapestFlow {
 public:
  explicit CheapestFlow(size_t points) : pipes_of_(points) {}

  size_t AddPoint() { return pipes_of_.emplace_back(), pipes_of_.size() - 1; }

  void AddPipe(size_t from, size_t to, uint32_t room, int cost) {
    pipes_of_[from].push_back(pipes_.size());
    pipes_.push_back({.to = to, .room = room, .cost = cost});
    pipes_of_[to].push_back(pipes_.size());
    pipes_.push_back({.to = from, .room = 0, .cost = -cost});  // takes back what has flowed
  }

  // Of as much as can flow.
  int Cost(size_t from, size_t to) {
    int cost = 0;
    for (FindPaths(from); path_cost_[to] < kNever; FindPaths(from)) {
      cost += path_cost_[to];
      for (size_t point = to; point != from; point = pipes_[came_by_[point] ^ 1].to) {
        --pipes_[came_by_[point]].room;
        ++pipes_[came_by_[point] ^ 1].room;
      }
    }
    return cost;
  }

 private:
  static constexpr int kNever = 1'000'000;
  struct Pipe {
    size_t to;
    uint32_t room;
    int cost;
  };

  // The cheapest path to each point; costs may be negative.
  void FindPaths(size_t from) {
    path_cost_.assign(pipes_of_.size(), kNever);
    came_by_.assign(pipes_of_.size(), 0);
    path_cost_[from] = 0;
    for (std::deque<size_t> queue = {from}; !queue.empty(); queue.pop_front()) {
      const size_t point = queue.front();
      for (size_t i : pipes_of_[point]) {
        const Pipe& pipe = pipes_[i];
        if (pipe.room == 0 || path_cost_[point] + pipe.cost >= path_cost_[pipe.to]) continue;
        path_cost_[pipe.to] = path_cost_[point] + pipe.cost;
        came_by_[pipe.to] = i;
        queue.push_back(pipe.to);
      }
    }
  }

  std::vector<Pipe> pipes_;  // each with the one that takes back beside it
  std::vector<std::vector<size_t>> pipes_of_;
  std::vector<int> path_cost_;
  std::vector<size_t> came_by_;
};

// By which every node can have as many replicas as it has in `to`.
inline int LeastMoves(const Topology& from, const Topology& to) {
  const size_t nodes = to.nodes().size(), source = nodes, sink = nodes + 1;
  const std::vector<uint32_t> counts = CountsOf(to).replicas;
  const bool by_zone = ZonesDecide(to);
  CheapestFlow flow(nodes + 2);
  for (size_t node = 0; node < nodes; ++node) flow.AddPipe(node, sink, counts[node], 0);
  for (uint32_t vnode = 0; vnode < to.vnode_count(); ++vnode) {
    const size_t replicas = flow.AddPoint();
    flow.AddPipe(source, replicas, to.replicas_per_vnode(), 0);
    std::map<std::string, size_t> domains;
    for (size_t node = 0; node < nodes; ++node) {
      const NodeInfo& info = to.nodes()[node];
      const std::string& name = by_zone ? info.zone : info.id;
      if (!domains.contains(name)) {
        domains[name] = flow.AddPoint();
        flow.AddPipe(replicas, domains[name], 1, 0);
      }
      const auto old = from.IndexOf(info.id);
      const bool had = old && std::ranges::count(from.ReplicasOf(vnode), *old) > 0;
      flow.AddPipe(domains[name], node, 1, had ? 0 : 1);
    }
  }
  return flow.Cost(source, sink);
}

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_TOPOLOGY_LEAST_MOVES_H_
