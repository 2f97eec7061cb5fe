#ifndef KINDRED_TOPOLOGY_REPLICA_COUNTS_H_
#define KINDRED_TOPOLOGY_REPLICA_COUNTS_H_

// The number of replicas that each node has been assigned so far, and its deficit. The planner asks
// for the largest deficit at every vnode, so that is found without scanning all nodes. Plain data
// with one owner.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace kindred {

class ReplicaCounts {
 public:
  // Of each node: its domain, as in SharesInput, and how many replicas it shall have. Both outlive
  // the counts, which begin at 0.
  ReplicaCounts(const std::vector<uint16_t>& domains, const std::vector<uint32_t>& shares);

  void Add(uint16_t node) { Set(node, counts_[node] + 1); }
  void Remove(uint16_t node) { Set(node, counts_[node] - 1); }
  // How many it has above its share; below 0 if it lacks some.
  int64_t Surplus(uint16_t node) const { return int64_t{counts_[node]} - int64_t{shares_[node]}; }

  // The node that lacks most, the first one of several, among those whose domain will do. Looks at
  // one node of each domain that will not.
  template <typename WillDo>
  std::optional<uint16_t> MostWanting(WillDo will_do) const {
    const auto found = std::ranges::find_if(
        most_wanting_, [&](const Want& want) { return will_do(domains_[want.second]); });
    return found == most_wanting_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  using Want = std::pair<int64_t, uint16_t>;  // the surplus, below 0, and the node

  void Set(uint16_t node, uint32_t count);

  const std::vector<uint16_t>& domains_;
  const std::vector<uint32_t>& shares_;
  std::vector<uint32_t> counts_;
  std::vector<std::set<Want>> wanting_;  // of each domain
  std::set<Want> most_wanting_;          // the first one of each domain that has any
};

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_REPLICA_COUNTS_H_
