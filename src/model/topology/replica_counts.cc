#include "topology/replica_counts.h"

namespace kindred {

ReplicaCounts::ReplicaCounts(const std::vector<uint16_t>& domains,
                             const std::vector<uint32_t>& shares)
    : domains_(domains),
      shares_(shares),
      counts_(domains.size()),
      wanting_(*std::ranges::max_element(domains) + size_t{1}) {
  for (size_t node = 0; node < counts_.size(); ++node) Set(static_cast<uint16_t>(node), 0);
}

void ReplicaCounts::Set(uint16_t node, uint32_t count) {
  std::set<Want>& wanting = wanting_[domains_[node]];
  if (!wanting.empty()) most_wanting_.erase(*wanting.begin());
  wanting.erase({Surplus(node), node});
  counts_[node] = count;
  if (Surplus(node) < 0) wanting.emplace(Surplus(node), node);
  if (!wanting.empty()) most_wanting_.insert(*wanting.begin());
}

}  // namespace kindred
