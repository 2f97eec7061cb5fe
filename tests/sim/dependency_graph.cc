#include "tests/sim/dependency_graph.h"

#include <deque>

#include "base/check.h"

namespace kindred {

bool DependencyGraph::Add(const Edge& edge) {
  if (ClosesCycle(edge)) return false;
  if (Precedes(edge.from, edge.to)) return true;
  edges_.push_back(edge);
  for (size_t each = 0; each < size_; ++each) {
    if (each != edge.from && !Precedes(each, edge.from)) continue;
    if (Precedes(each, edge.to)) continue;  // and so all that follows that
    for (size_t word = 0; word < words_; ++word)
      successors_[each * words_ + word] |= successors_[edge.to * words_ + word];
    successors_[each * words_ + edge.to / 64] |= uint64_t{1} << (edge.to % 64);
  }
  return true;
}

// A breadth-first search, backwards from the start of the edge.
std::vector<DependencyGraph::Edge> DependencyGraph::CycleOf(const Edge& edge) const {
  CHECK(ClosesCycle(edge));
  std::vector<const Edge*> next(size_);
  for (std::deque<size_t> reached = {edge.from}; !reached.empty(); reached.pop_front()) {
    for (const Edge& each : edges_) {
      if (each.to != reached.front() || next[each.from] != nullptr) continue;
      next[each.from] = &each;
      reached.push_back(each.from);
    }
  }
  std::vector<Edge> cycle = {edge};
  while (cycle.back().to != edge.from) cycle.push_back(*next[cycle.back().to]);
  return cycle;
}

}  // namespace kindred
