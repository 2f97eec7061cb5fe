#include "coordinator/transaction_starter.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "coordinator/optimistic_run.h"

namespace kindred {
namespace {

// One overtaken part makes the whole run begin anew, which is the likelier the more keys it has.
constexpr size_t kSharingJobKeysMax = 8;
constexpr size_t kSharedRunKeysMax = 64;

}  // namespace

TransactionStarter::TransactionStarter(const CoordinatorParts& parts) : parts_(parts) {}

void TransactionStarter::Start(std::vector<Job> jobs, const Turn& turn) {
  if (jobs.size() > 1 || !MayShare(jobs.front(), turn)) return Run(std::move(jobs), turn);
  waiting_.push_back(std::move(jobs.front()));
}

void TransactionStarter::EndTurn(const Turn& turn) {
  std::vector<Job> run;
  size_t keys = 0;
  for (Job& each : std::exchange(waiting_, {})) {
    const bool fits = run.empty() || (keys + KeyCountOf(each) <= kSharedRunKeysMax &&
                                      MayRunTogether(run.front(), each));
    if (!fits) {
      Run(std::exchange(run, {}), turn);
      keys = 0;
    }
    keys += KeyCountOf(each);
    run.push_back(std::move(each));
  }
  if (!run.empty()) Run(std::move(run), turn);
}

bool TransactionStarter::MayShare(const Job& job, const Turn& turn) const {
  const Commands& commands = *job.commands;
  const auto is_contended = [&](const std::string& key) {
    return contended_.Has(key, turn.now_ms);
  };
  const auto responds = [&](Peer peer) { return peer == kSelf || turn.view->responds(peer); };
  return !commands.keys.empty() && KeyCountOf(job) <= kSharingJobKeysMax &&
         job.needs->keys.empty() && !OptimisticRun::IsHeavy(job) && commands.MayWrite() &&
         !commands.ReadRecords() && std::ranges::none_of(commands.keys, is_contended) &&
         std::ranges::all_of(turn.view->members(), responds);
}

void TransactionStarter::Run(std::vector<Job> jobs, const Turn& turn) {
  std::make_shared<OptimisticRun>(parts_, contended_, std::move(jobs), turn)->Start(turn);
}

}  // namespace kindred
