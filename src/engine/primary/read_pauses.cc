#include "primary/read_pauses.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "request/part.h"

namespace kindred {

namespace {

// No pause lasts longer, and no write waits longer for readers. An overloaded node adds to that.
constexpr uint64_t kReadPauseMs = 50;
constexpr uint64_t kReadPauseMsMax = 300;
constexpr uint64_t kAnyReader = UINT64_MAX;
// Of one stripe, as each write searches them. Further readers take locks.
constexpr size_t kPausedKeysMax = 512;

uint64_t EndOfPause(const TimeoutExtension& extension, const Turn& turn) {
  return turn.now_ms + std::min(kReadPauseMs + extension.MoreMs(turn.now_ms), kReadPauseMsMax);
}

bool HasAnyOf(const Share& share, std::span<CachedRecord* const> entries) {
  return std::ranges::any_of(entries, [&share](const CachedRecord* entry) {
    return std::ranges::find(share.keys, entry->key(), &Share::Key::key) != share.keys.end();
  });
}

bool BatchMayWrite(const Operations& operations) {
  return std::ranges::any_of(
      operations, [](const OperationPtr& each) { return each->job.commands->MayWrite(); });
}

}  // namespace

ReadPauses::Paused ReadPauses::Pause(ReadPause pause, const Turn& turn) {
  SLOW_CHECK(deps_.stripe.mutex().IsHeld());
  size_t keys = pause.share->keys.size();
  for (const ReadPause& each : pauses_) keys += each.share->keys.size();
  const Paused paused = keys > kPausedKeysMax ? Paused::kRefused : StateOf(pause);
  if (paused == Paused::kRefused) return paused;
  if (paused == Paused::kNow) pause.request = 0;
  pause.until_ms = EndOfPause(deps_.timeout_extension, turn);
  pauses_.push_back(std::move(pause));
  return paused;
}

bool ReadPauses::Expire(uint64_t ticket) {
  SLOW_CHECK(deps_.stripe.mutex().IsHeld());
  if (std::ranges::count(pauses_, ticket, &ReadPause::ticket) == 0) return false;
  for (ReadPause& each : pauses_) {
    if (each.ticket == ticket) each.until_ms = 0;
  }
  return true;
}

// A reader does not wait for a transaction, whose other shares may be queued behind paused writes.
ReadPauses::Paused ReadPauses::StateOf(const ReadPause& pause) {
  const Rules& rules = deps_.rules;
  bool waits = false, meets_transaction = false;
  for (const Share::Key& key : pause.share->keys) {
    CachedRecord* const entry = deps_.stripe.BorrowOutline(key.key);
    if (entry == nullptr || entry->pins == 0) continue;
    for (const UndecidedGroup& group : deps_.stripe.UndecidedOf(*entry))
      meets_transaction = meets_transaction || !group->decision.empty();
    waits = waits || entry->is_claimed;
    for (const OperationBatch* batch : deps_.locks.HoldersOf({{entry}})) {
      const bool is_first = batch->state != BatchState::kPaused ||
                            batch->operations.front()->last_reader < pause.ticket ||
                            Sabotaged(rules.readers_in_order);
      waits = waits || (is_first && BatchMayWrite(batch->operations));
    }
  }
  if (meets_transaction && !Sabotaged(rules.readers_give_way)) return Paused::kRefused;
  return waits ? Paused::kLater : Paused::kNow;
}

bool ReadPauses::IsPaused(std::span<CachedRecord* const> entries, uint64_t last_reader) const {
  return std::ranges::any_of(pauses_, [&](const ReadPause& each) {
    return each.ticket <= last_reader && HasAnyOf(*each.share, entries);
  });
}

bool ReadPauses::IsOver(uint64_t pause_until_ms, const Turn& turn) const {
  return pause_until_ms <= (Sabotaged(deps_.rules.pauses_end) ? 0 : turn.now_ms);
}

bool ReadPauses::AwaitsReaders(OperationBatch& batch, const Turn& turn) {
  Operation& first = *batch.operations.front();
  if (pauses_.empty() || !first.concludes.empty() || !first.job.commands->decision.empty() ||
      first.job.commands->ReadRecords() || !BatchMayWrite(batch.operations))
    return false;
  if (first.last_reader == 0 && IsPaused(batch.base.entries())) {
    first.last_reader = kAnyReader;
    first.paused_until_ms = EndOfPause(deps_.timeout_extension, turn);
  }
  if (IsOver(first.paused_until_ms, turn) || !IsPaused(batch.base.entries(), first.last_reader))
    return false;
  batch.state = BatchState::kPaused;
  paused_batches_.push_back(batch.number);
  return true;
}

// A read that runs as a job has to queue behind the paused writes.
void ReadPauses::MakeWayFor(const Operation& operation) {
  const Commands& commands = *operation.job.commands;
  if (paused_batches_.empty() || !commands.decision.empty() || !commands.ReadRecords()) return;
  for (OperationBatch* batch : deps_.locks.HoldersOf(operation.entries))
    batch->operations.front()->paused_until_ms = 0;
}

// The writes return to the front of their queues, so that those behind them join their batch.
void ReadPauses::EndExpired(const Turn& turn) {
  std::erase_if(paused_batches_,
                [this](uint64_t number) { return deps_.locks.Find(number) == nullptr; });
  for (const uint64_t number : paused_batches_) {
    const OperationBatch& batch = deps_.locks.At(number);
    uint64_t& last_reader = batch.operations.front()->last_reader;
    if (last_reader != kAnyReader || Sabotaged(deps_.rules.writes_between_reads)) continue;
    uint64_t latest = 0;
    bool has_one_ended = false;
    for (const ReadPause& each : pauses_) {
      if (!HasAnyOf(*each.share, batch.base.entries())) continue;
      latest = std::max(latest, each.ticket);
      has_one_ended = has_one_ended || IsOver(each.until_ms, turn);
    }
    if (has_one_ended) last_reader = latest;
  }
  std::erase_if(pauses_, [&](const ReadPause& each) {
    if (!IsOver(each.until_ms, turn)) return false;
    if (each.request != 0)
      turn.out->handovers.push_back({each.loop, each.request, Outcome::kRefused, 0, {}});
    return true;
  });
  std::erase_if(paused_batches_, [&](uint64_t number) {
    OperationBatch& batch = deps_.locks.At(number);
    const Operation& first = *batch.operations.front();
    if (!IsOver(first.paused_until_ms, turn) && IsPaused(batch.base.entries(), first.last_reader))
      return false;
    std::for_each(batch.operations.rbegin(), batch.operations.rend(),
                  [this](const OperationPtr& each) {
                    if (!each->answered) deps_.locks.EnqueueFirst(each);
                  });
    deps_.tracker.End(batch);
    return true;
  });
}

void ReadPauses::AnswerReaders(const Turn& turn) {
  for (ReadPause& each : pauses_) {
    const Paused paused = each.request == 0 ? Paused::kLater : StateOf(each);
    if (paused == Paused::kLater) continue;
    const Outcome outcome = paused == Paused::kNow ? Outcome::kDone : Outcome::kRefused;
    turn.out->handovers.push_back({each.loop, std::exchange(each.request, 0), outcome, 0, {}});
  }
}

}  // namespace kindred
