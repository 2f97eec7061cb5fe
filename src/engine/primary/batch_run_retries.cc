// How a batch keeps a request from running twice (docs/internals/retries.md).
#include <algorithm>
#include <optional>
#include <string>

#include "primary/batch_run.h"

namespace kindred {

// What the history of a retry's keys shows of its earlier attempts.
struct BatchRun::Past {
  std::optional<Outcome> outcome;  // of an earlier attempt
  std::string reply;
  std::optional<Dot> gap;

  void Note(const Attempt& retry, const Completion& completion) {
    if (completion.request != retry.request) return;
    outcome = completion.outcome;
    reply = completion.reply;
  }
};

bool BatchRun::IsToRun(Operation& operation) {
  if (operation.job.attempt.is_retry) return IsRetryToRun(operation);
  if (IsFirstRun(operation)) return true;
  Return(operation, {});
  return false;
}

void BatchRun::Return(Operation& operation, FailureReason why) {
  deps_.replier.Return(operation, {why}, operation.undone, turn_);
}

// Every run of a request, at any node, leaves a dot on each declared key. So this check needs no
// history, and nearly all requests pass it.
bool BatchRun::IsFirstRun(const Operation& operation) {
  const Attempt& attempt = operation.job.attempt;
  if (operation.job.once.sent == 0 || Sabotaged(deps_.node.settings.rules.run_once)) return true;
  if (!attempt.empty()) {
    if (operation.job.sender == kSelf) return true;  // it is retried only when it has ended
    if (deps_.replier.MayFollowRetry(attempt)) return false;
  }
  const auto& keys = operation.job.commands->keys;
  for (size_t i = 0; i < keys.size(); ++i) {
    const size_t place = drafts_.PlaceOf(keys[i], i);
    if (!batch_.base.MayRun(place, operation.job.once.sent, attempt, deps_.node.clock.actor()))
      return false;
  }
  return true;
}

bool BatchRun::IsRetryToRun(Operation& operation) {
  const Rules& rules = deps_.node.settings.rules;
  deps_.replier.OnRetry(operation.job.attempt);
  Past past = PastOf(operation);
  if (past.outcome == Outcome::kUnknown) {
    Return(operation, FailureReason::kLacksHistory);
  } else if (past.outcome.has_value()) {
    Commit(operation, *past.outcome, std::move(past.reply));
    if (Sabotaged(rules.commit_replays)) deps_.replier.AnswerDone(operation, 0, turn_);
  } else if (past.gap.has_value() && !Sabotaged(rules.heed_horizon)) {
    AskForHistory({*past.gap, operation.job.attempt.since});
    Return(operation, FailureReason::kLacksHistory);
  } else {
    return true;
  }
  return false;
}

BatchRun::Past BatchRun::PastOf(const Operation& retry) {
  Past past;
  for (const OperationPtr& earlier : batch_.operations) {
    if (earlier.get() == &retry) break;
    if (earlier->is_recorded && !earlier->answered)
      past.Note(retry.job.attempt, earlier->completion());
  }
  const auto note = [&](const HistoryEntry& entry, std::string_view) {
    for (const Completion& completion : entry.completions) past.Note(retry.job.attempt, completion);
  };
  const auto& keys = retry.job.commands->keys;
  for (size_t i = 0; i < keys.size() && !past.outcome.has_value(); ++i) {
    const Dot head = batch_.base.HeadOf(drafts_.PlaceOf(keys[i], i), deps_.node.settings.rules);
    const Dot end = deps_.node.stripes.history().Walk(head, retry.job.attempt.since, note);
    const bool may_be_fetched = past.gap.has_value() && past.gap->actor != 0;
    if (end.time > retry.job.attempt.since && !may_be_fetched) past.gap = end;
  }
  return past;
}

// The answers are there by the time that the coordinator sends it again.
void BatchRun::AskForHistory(const HistoryAsk& ask) {
  if (ask.version.actor == 0 || std::exchange(asked_for_, ask.version) == ask.version) return;
  for (Peer peer : turn_.view->ReachableOf(batch_.replicas)) {
    if (peer != kSelf) turn_.out->sends.push_back({peer, turn_.loop, ask});
  }
}

void BatchRun::Commit(Operation& operation, Outcome outcome, std::string reply) {
  operation.outcome = outcome;
  operation.reply = std::move(reply);
  operation.events.clear();
  operation.script.reset();
  operation.is_recorded = has_retry_ = true;
}

}  // namespace kindred
