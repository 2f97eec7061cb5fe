#include "routing/returned_jobs.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"

namespace kindred {

bool ReturnedJobs::Remove(uint64_t id) {
  const auto removed = jobs_.extract(id);
  return !removed.empty() && by_connection_.erase({removed.mapped().job->connection, id}) != 0;
}

std::vector<uint64_t> ReturnedJobs::Before(uint64_t id, const Job& job, size_t most) const {
  std::vector<uint64_t> before;
  const auto is_shared = [&](const std::string& key) { return job.commands->Has(key); };
  const auto end = by_connection_.lower_bound({job.connection, id});
  for (auto each = by_connection_.lower_bound({job.connection, 0}); each != end; ++each) {
    if (before.size() == most || !keeps_order_) break;
    if (std::ranges::any_of(jobs_.at(each->second).job->commands->keys, is_shared))
      before.push_back(each->second);
  }
  return before;
}

std::vector<uint64_t> ReturnedJobs::Ready(std::span<const Job* const> on_their_way, uint64_t epoch,
                                          uint64_t now_ms) const {
  absl::flat_hash_set<std::pair<uint64_t, std::string_view>> taken;  // by connection and key
  const auto take = [&](const Job& job) {
    if (!keeps_order_) return;
    for (std::string_view key : job.commands->keys) taken.insert({job.connection, key});
  };
  for (const Job* job : on_their_way) take(*job);
  std::vector<uint64_t> ready;
  for (const auto& [id, returned] : jobs_) {
    const Job& job = *returned.job;
    const auto is_taken = [&](std::string_view key) {
      return taken.contains(std::pair(job.connection, key));
    };
    const bool waits = returned.outdated_epoch == epoch || now_ms < returned.due_ms ||
                       std::ranges::any_of(job.commands->keys, is_taken);
    waits ? take(job) : ready.push_back(id);
  }
  return ready;
}

}  // namespace kindred
