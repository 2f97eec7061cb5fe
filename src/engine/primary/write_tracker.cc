#include "primary/write_tracker.h"

#include <algorithm>

#include "base/check.h"
#include "proposer/round.h"

namespace kindred {

void WriteTracker::BeginRound(OperationBatch& batch, BatchState state, const Turn& turn) {
  EndRound(batch);
  batch.state = state;
  batch.round = RoundOf(stripe_index_, ++last_round_);
  batch.round_ms = turn.now_ms;
  batch.lacks_group = false;
  const bool is_new = rounds_.emplace(batch.round, &batch).second;
  CHECK(is_new);
}

void WriteTracker::EndRound(OperationBatch& batch) {
  if (batch.round != 0) rounds_.erase(batch.round);
  batch.round = 0;
}

OperationBatch* WriteTracker::OfRound(uint64_t round, BatchState state) {
  const auto found = rounds_.find(round);
  return found == rounds_.end() || found->second->state != state ? nullptr : found->second;
}

void WriteTracker::ScheduleTick(OperationBatch& batch, uint64_t at_ms) {
  if (at_ms >= batch.due_ms) return;
  timers_.erase({batch.due_ms, batch.number});
  timers_.emplace(at_ms, batch.number);
  batch.due_ms = at_ms;
}

void WriteTracker::ScheduleTick(PendingWrite& write, uint64_t at_ms) {
  write.batch != nullptr ? ScheduleTick(*write.batch, at_ms) : writes_.SetDue(write, at_ms);
}

std::vector<uint64_t> WriteTracker::TakeDue(uint64_t now_ms) {
  std::vector<uint64_t> due;
  for (; !timers_.empty() && timers_.begin()->first <= now_ms; timers_.erase(timers_.begin()))
    locks_.At(due.emplace_back(timers_.begin()->second)).due_ms = UINT64_MAX;
  std::ranges::sort(due);
  return due;
}

void WriteTracker::OnLocalWrite(uint64_t deadline_ms) {
  local_until_ms_ = std::max(local_until_ms_, deadline_ms);
}

bool WriteTracker::MayHoldUpLocal(const Turn& turn) const {
  return turn.now_ms < local_until_ms_ && !Sabotaged(rules_.yield_to_local);
}

void WriteTracker::End(OperationBatch& batch) {
  CHECK(batch.write == nullptr || batch.write->batch == &batch);
  EndRound(batch);
  if (batch.write != nullptr) writes_.Remove(*batch.write);
  timers_.erase({batch.due_ms, batch.number});
  awaiting_conclusion_.erase(batch.number);
  awaiting_group_.erase(batch.number);
  locks_.Release(batch);
}

void WriteTracker::EndWithoutQuorum(OperationBatch& batch, Outcome outcome, const Turn& turn) {
  for (const OperationPtr& operation : batch.operations) {
    if (!operation->answered) replier_.AnswerNoQuorum(*operation, outcome, batch.got(), turn);
  }
  End(batch);
}

void WriteTracker::EndFastWrite(PendingWrite& write, const Turn& turn) {
  CHECK(write.batch == nullptr);
  if (!write.command.answered)
    replier_.AnswerNoQuorum(write.command, Outcome::kUnknown, write.tally().total(), turn);
  for (CachedRecord* entry : write.entries()) locks_.Unclaim(entry);
  writes_.Remove(write);
}

}  // namespace kindred
