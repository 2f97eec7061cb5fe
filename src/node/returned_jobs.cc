#include "node/returned_jobs.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"

namespace kindred {

std::vector<uint64_t> ReturnedJobs::Before(uint64_t id, const Commands& commands) const {
  std::vector<uint64_t> before;
  const auto is_shared = [&](const std::string& key) { return commands.Has(key); };
  for (const auto& [its_id, job] : jobs_) {
    if (its_id >= id || !keeps_order_) break;
    if (std::ranges::any_of(job.commands->keys, is_shared)) before.push_back(its_id);
  }
  return before;
}

std::vector<uint64_t> ReturnedJobs::Ready(std::span<const Commands* const> on_their_way,
                                          uint64_t epoch) const {
  absl::flat_hash_set<std::string_view> taken;
  const auto take = [&](const Commands& commands) {
    if (keeps_order_) taken.insert(commands.keys.begin(), commands.keys.end());
  };
  const auto is_taken = [&](const std::string& key) { return taken.contains(key); };
  for (const Commands* commands : on_their_way) take(*commands);
  std::vector<uint64_t> ready;
  for (const auto& [id, job] : jobs_) {
    const bool waits =
        job.outdated_epoch == epoch || std::ranges::any_of(job.commands->keys, is_taken);
    waits ? take(*job.commands) : ready.push_back(id);
  }
  return ready;
}

}  // namespace kindred
