#include "primary/replier.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "channels/change_feed.h"
#include "primary/full_disk.h"
#include "request/error_reply.h"
#include "resp/errors.h"
#include "resp/failure_text.h"

namespace kindred {
namespace {

// Whether a local read at the operation's coordinator could still miss the write, and waiting
// helps.
bool IsOnItsWayToSite(const Operation& operation, const WriteTally& tally,
                      const ClusterView& view) {
  if (!operation.awaits_site || tally.AllAnswered()) return false;
  const auto site = view.ReplicasInSiteOf(operation.job.sender, operation.job.commands->vnode);
  return site.has_value() && !site->IsMajority(tally.took()) &&
         site->IsMajority(view.AliveOf(*site));
}

// Such as a script, or a read that has waited for many pages. A share of a transaction is logged.
bool NeedsNoLog(const Commands& commands) {
  return commands.decision.empty() && commands.part == nullptr && !commands.list.empty() &&
         OnlyReads(commands);
}

}  // namespace

bool Replier::IsLate(const PendingReply& operation, const Turn& turn) const {
  return operation.deadline_ms + deps_.timeout_extension.MoreMs(turn.now_ms) <= turn.now_ms;
}

Failure Replier::FailureOfStart(const Operation& operation, const Turn& turn) const {
  const Commands& commands = *operation.job.commands;
  const Failure failure = FailureOfWriting(deps_.cluster, deps_.disk, commands, turn);
  // In a cluster, another node becomes the primary.
  if (failure.reason == FailureReason::kDiskFailed && turn.view->is_alone() && NeedsNoLog(commands))
    return {};
  if (failure || !deps_.disk.full() || MayFitFullDisk(commands, operation.entries)) return failure;
  return {FailureReason::kDiskFull};
}

bool Replier::WouldStart(const Operation& operation, const Turn& turn) const {
  return !IsLate(operation, turn) && !FailureOfStart(operation, turn);
}

bool Replier::MayStart(Operation& operation, const Turn& turn) {
  if (IsLate(operation, turn)) {
    AnswerNoQuorum(operation, Outcome::kRefused, 0, turn);
  } else if (const Failure failure = FailureOfStart(operation, turn)) {
    Refuse(operation, failure, turn);
  } else if (const std::string& decision = operation.job.commands->decision;
             !decision.empty() && deps_.decisions.Find(decision).has_value()) {
    // The part comes too late: others of its transaction have failed.
    AnswerNil(operation, turn);
  }
  return !operation.answered;
}

bool Replier::Prepare(Operation& operation, SharedDrafts& drafts, SharedDrafts::How how,
                      const Turn& turn, const ScriptContext::Guesser& guess, PageSource* pages) {
  operation.reply.clear();
  operation.lookups = {};
  operation.events.clear();
  Call call = deps_.calls.Make(0, &operation.lookups, turn);
  call.events = deps_.events.ListenTo(&operation.events);
  if (operation.job.commands->MayComeBack()) {
    operation.script = std::make_unique<ScriptContext>();
    operation.script->scripts = &deps_.scripts;
    operation.script->guess = guess;
  }
  call.script = operation.script.get();
  call.pages = pages;
  return drafts.Run(*operation.job.commands, call, how, &operation.reply);
}

void Replier::AnswerNil(Operation& operation, const Turn& turn) {
  std::string reply;
  ReplyWriter(&reply, operation.job.commands->protocol).NilArray();
  Answer(operation, Outcome::kDone, std::move(reply), 0, turn);
}

Failure FailureOfWriting(const ClusterState& cluster, const DiskHealth& disk,
                         const Commands& commands, const Turn& turn) {
  SLOW_CHECK(commands.keys.empty() || !Stripe::Mutex::IsNoneHeld());
  const auto is_displaced = [&](const std::string& key) { return cluster.IsDisplaced(key); };
  const bool is_located = commands.IsLocatedBy(turn.view->topology());
  if (!is_located || std::ranges::any_of(commands.keys, is_displaced))
    return {FailureReason::kTopologyChanging};
  if (disk.failed()) return {FailureReason::kDiskFailed};
  return {};
}

void Replier::AnswerReady(const Operations& operations, const WriteTally& tally, uint64_t sequence,
                          const Turn& turn) {
  for (const OperationPtr& operation : operations) {
    if (!IsOnItsWayToSite(*operation, tally, *turn.view))
      AnswerIfReady(*operation, tally, sequence, turn);
  }
}

// Where the own log is slow, another replica's ack may come sooner than its sync.
void Replier::AnswerIfReady(PendingReply& operation, const WriteTally& tally, uint64_t sequence,
                            const Turn& turn) {
  if (operation.answered || !tally.Suffices(operation.need)) return;
  const uint64_t after = tally.OthersSuffice(operation.need) ? 0 : sequence;
  const bool may_come_sooner =
      deps_.disk.log_is_slow(turn.now_ms) && after > deps_.store.durable() && !tally.AllAnswered();
  if (!may_come_sooner) AnswerDone(operation, after, turn);
}

void Replier::AnswerDone(PendingReply& operation, uint64_t after, const Turn& turn) {
  HandOver(operation, operation.outcome, std::move(operation.reply), after, turn);
}

void Replier::Answer(PendingReply& operation, Outcome outcome, std::string bytes, uint64_t after,
                     const Turn& turn, const Failure& failure) {
  operation.is_recorded = false;
  HandOver(operation, outcome, std::move(bytes), after, turn, failure);
}

void Replier::HandOver(PendingReply& operation, Outcome outcome, std::string bytes, uint64_t after,
                       const Turn& turn, const Failure& failure) {
  CHECK(!operation.answered);
  // Invariant 4: a write is reported as not applied only when a crash cannot restore it.
  CHECK(outcome != Outcome::kRefused || !failure || !MayComeBack(operation.undone));
  operation.answered = true;
  if (operation.request == 0) return;
  if (operation.script != nullptr && outcome == Outcome::kDone) {
    deps_.events.OnScriptEnded(*operation.script, operation.loop, turn.out);
  }
  TellEvents(operation, outcome, turn);
  turn.out->handovers.push_back(
      {operation.loop, operation.request, outcome, after, std::move(bytes), operation.lookups,
       outcome == Outcome::kDone ? operation.group_time : 0, operation.is_recorded, failure});
}

// A write of unknown outcome is not published as done, but it invalidates clients' caches.
void Replier::TellEvents(const PendingReply& operation, Outcome outcome, const Turn& turn) {
  if (operation.events.empty()) return;
  const uint32_t lane = deps_.stripes.LaneOf(stripe_);
  if (outcome == Outcome::kDone) {
    deps_.events.TellEvents(operation.events, operation.writer, lane, turn.out);
  } else if (outcome == Outcome::kUnknown) {
    TellChangedKeys(deps_.channels, operation.events, operation.writer, lane, turn.out);
    deps_.events.TellEventsOfUnknown(operation.events, lane, turn);
  }
}

// A rejected write is undone in the local log. Until the undo is synced, a crash can restore the
// write, and a later base could include it.
bool Replier::MayComeBack(uint64_t undone) const { return undone > deps_.store.durable(); }

void Replier::Refuse(PendingReply& operation, const Failure& failure, const Turn& turn) {
  if (MayComeBack(operation.undone)) return AnswerNoQuorum(operation, Outcome::kUnknown, 0, turn);
  Answer(operation, Outcome::kRefused, FailureReply(failure), 0, turn, failure);
}

void Replier::RefuseForRoom(PendingReply& operation, const Turn& turn) {
  operation.events.clear();
  Refuse(operation, {FailureReason::kDiskFull}, turn);
}

void Replier::Reject(PendingReply& operation, std::string_view error, const Turn& turn) {
  if (MayComeBack(operation.undone)) return AnswerNoQuorum(operation, Outcome::kUnknown, 0, turn);
  Answer(operation, Outcome::kRefused, ErrorReply(error, 2), 0, turn, {FailureReason::kRejected});
}

void Replier::Return(PendingReply& operation, const Failure& why, uint64_t after,
                     const Turn& turn) {
  Answer(operation, Outcome::kNotHere, {}, after, turn, why);
}

void Replier::AnswerNoQuorum(PendingReply& operation, Outcome outcome, uint32_t got,
                             const Turn& turn) {
  CHECK(outcome != Outcome::kDone);
  if (outcome == Outcome::kRefused && MayComeBack(operation.undone)) outcome = Outcome::kUnknown;
  const int had = static_cast<int>(got), need = static_cast<int>(operation.need);
  const Failure failure = operation.confirm              ? Failure::ReadTimeout(had, need)
                          : outcome == Outcome::kRefused ? Failure::NoQuorum(had, need)
                                                         : Failure::WriteTimeout(had, need);
  Answer(operation, outcome, FailureReply(failure), 0, turn, failure);
}

}  // namespace kindred
