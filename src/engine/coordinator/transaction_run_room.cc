// How a transaction deals with primaries that are at maxmemory, or whose disks are full.
#include <algorithm>
#include <span>
#include <vector>

#include "coordinator/transaction_run.h"
#include "primary/full_disk.h"
#include "request/internal_commands.h"
#include "request/settings.h"
#include "resp/errors.h"

namespace kindred {

namespace {

// So many deleted values are fetched to find out how much a transaction frees.
constexpr size_t kWeighedKeysMax = 16;

bool TakesDiskRoom(const Job& job) { return !job.needs->fits_full_disk; }

}  // namespace

void TransactionRun::NoteRoom(const Turn& turn) {
  const ClusterView& view = *turn.view;
  const bool checks_room = !Sabotaged(deps_.settings.rules.shares_need_room);
  attempt_.needs_room = reads_.KeysOf(
      jobs_, [=](const Job& job) { return checks_room && NeedsRoom(job); }, turn.topology());
  const bool tells = view.peer_version() >= kFreeingVersion && HasDiskTrouble(view, view.members());
  attempt_.takes_disk_room = reads_.KeysOf(
      jobs_, [=](const Job& job) { return !tells || TakesDiskRoom(job); }, turn.topology());
}

// Scripts run again as on a full node, where it depends on their flags and on what they call.
void TransactionRun::OnFull(std::span<const size_t> keys, const Turn& turn) {
  for (const Job& job : jobs_) {
    if (HasAnyKey(job, keys, turn)) job.needs->is_full = true;
  }
  const auto is_refused = [](const Job& job) {
    return job.needs->is_full && job.commands->AddsData();
  };
  Dismiss(is_refused, JobResult::Rejected(kOutOfMemory), turn);
  ExtendDeadline(&terms_.deadline_ms, turn);
  Restart(turn);
}

bool TransactionRun::OnDiskFull(std::span<const size_t> keys, const Turn& turn) {
  if (std::ranges::none_of(jobs_, TakesDiskRoom)) return false;
  std::vector<size_t> deleted = reads_.Where(
      [this](size_t key) { return computation_->changes()[key].what == Change::What::kDelete; });
  deleted.resize(std::min(deleted.size(), kWeighedKeysMax));
  bool lacked_values = false;
  for (const size_t key : deleted) lacked_values = reads_.WantValue(key) || lacked_values;
  const auto is_refused = [&](const Job& job) {
    return TakesDiskRoom(job) && HasAnyKey(job, keys, turn);
  };
  if (!lacked_values && !Dismiss(is_refused, JobResult::Failed({FailureReason::kDiskFull}), turn))
    return false;
  ExtendDeadline(&terms_.deadline_ms, turn);
  Restart(turn);
  return true;
}

}  // namespace kindred
