// An acyclic graph of transactions that knows, for each pair, whether one precedes the other. An
// edge that would close a cycle is refused, and the cycle is told. A value: a search copies it to
// try an edge. Any thread may use it.
#ifndef KINDRED_TESTS_SIM_DEPENDENCY_GRAPH_H_
#define KINDRED_TESTS_SIM_DEPENDENCY_GRAPH_H_

#include <cstddef>
#include <cstdint>
#include <vector>

namespace kindred {

class DependencyGraph {
 public:
  struct Edge {
    size_t from = 0;
    size_t to = 0;
    const char* kind = "";  // a literal
  };

  explicit DependencyGraph(size_t size)
      : size_(size), words_((size + 63) / 64), successors_(size * words_) {}

  bool Precedes(size_t from, size_t to) const {
    return (successors_[from * words_ + to / 64] >> (to % 64) & 1) != 0;
  }
  bool ClosesCycle(const Edge& edge) const {
    return edge.from == edge.to || Precedes(edge.to, edge.from);
  }
  // False: it closes a cycle, and is not added.
  bool Add(const Edge& edge);
  // A short cycle that begins with the edge. REQUIRES: ClosesCycle(edge)
  std::vector<Edge> CycleOf(const Edge& edge) const;

 private:
  size_t size_;
  size_t words_;
  std::vector<uint64_t> successors_;  // the transitive closure: a row of bits for each transaction
  std::vector<Edge> edges_;           // those that did not follow from earlier ones
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_DEPENDENCY_GRAPH_H_
