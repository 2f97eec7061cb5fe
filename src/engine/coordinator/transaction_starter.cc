#include "coordinator/transaction_starter.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "request/settings.h"
#include "routing/contended_keys.h"

namespace kindred {
namespace {

// One conflict restarts the whole run, which is the likelier the more keys it has.
constexpr size_t kSharingJobWeightMax = 32;
constexpr size_t kSharedRunWeightMax = 256;
// In flight. Two runs always fit.
constexpr size_t kDiscoveredKeysInFlightMax = 1024;

// A key that is read counts more than one that is only overwritten, which seldom conflicts.
size_t WeightOf(const Job& job) {
  const bool is_blind =
      job.commands->watches.empty() && std::ranges::all_of(job.commands->list, Overwrites);
  return KeyCountOf(job) * (is_blind ? 1 : 4);
}

}  // namespace

TransactionStarter::TransactionStarter(const Deps& deps) : deps_(deps) {}

void TransactionStarter::Start(std::vector<Job> jobs, const Turn& turn) {
  if (jobs.size() > 1 || !MayShare(jobs.front(), turn)) return Run(std::move(jobs), turn);
  waiting_.push_back(std::move(jobs.front()));
}

bool TransactionStarter::HasRoom() const {
  size_t runs = 0, keys = 0;
  for (const auto& each : admitted_) {
    const Ticket ticket = each.lock();
    if (ticket == nullptr) continue;
    ++runs;
    keys += *ticket;
  }
  return runs < 2 || keys < kDiscoveredKeysInFlightMax ||
         Sabotaged(deps_.settings.rules.admit_discovered);
}

bool TransactionStarter::Admit(const Ticket& ticket, Waits::Then then) {
  std::erase_if(admitted_, [](const auto& each) { return each.expired(); });
  if (for_room_.empty() && HasRoom()) {
    admitted_.push_back(ticket);
    return true;
  }
  for_room_.emplace_back(ticket, std::move(then));
  return false;
}

void TransactionStarter::EndTurn(const Turn& turn) {
  while (!for_room_.empty() && HasRoom()) {
    const auto [ticket, then] = std::move(for_room_.front());
    for_room_.pop_front();
    admitted_.push_back(ticket);
    then(turn);
  }
  std::vector<Job> run;
  size_t weight = 0;
  for (Job& each : std::exchange(waiting_, {})) {
    const bool fits = run.empty() || (weight + WeightOf(each) <= kSharedRunWeightMax &&
                                      MayRunTogether(run.front(), each));
    if (!fits) {
      Run(std::exchange(run, {}), turn);
      weight = 0;
    }
    weight += WeightOf(each);
    run.push_back(std::move(each));
  }
  if (!run.empty()) Run(std::move(run), turn);
}

bool TransactionStarter::MayShare(const Job& job, const Turn& turn) const {
  const Commands& commands = *job.commands;
  const auto is_contended = [&](const std::string& key) {
    return deps_.contended.Has(key, turn.now_ms);
  };
  const auto has_majority = [&view = *turn.view](const std::string& key) {
    const ReplicaSet& replicas = view.ReplicasOf(view.VnodeOfRecordKey(key));
    return replicas.IsMajority(view.AliveOf(replicas));
  };
  return !commands.keys.empty() && WeightOf(job) <= kSharingJobWeightMax &&
         job.needs->keys.empty() && !RunsAlone(job) && commands.MayWrite() &&
         !commands.ReadRecords() && std::ranges::none_of(commands.keys, is_contended) &&
         (turn.view->are_all_alive() || std::ranges::all_of(commands.keys, has_majority));
}

void TransactionStarter::Run(std::vector<Job> jobs, const Turn& turn) {
  const auto admit = [this](const Ticket& ticket, Waits::Then then) {
    return Admit(ticket, std::move(then));
  };
  std::make_shared<TransactionRun>(deps_.transaction_run, admit, std::move(jobs), turn)
      ->Start(turn);
}

}  // namespace kindred
