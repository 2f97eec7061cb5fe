#include "cluster/roster_changes.h"

#include <algorithm>
#include <iterator>
#include <mutex>
#include <set>
#include <utility>

#include "message/broadcast_messages.h"
#include "request/awaited_members.h"
#include "request/error_reply.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "resp/errors.h"
#include "resp/failure_text.h"

namespace kindred {
namespace {

constexpr uint64_t kNoRosterDeadline = UINT64_MAX;
// A large roster has more time, as a large command has.
constexpr size_t kRosterBytesPerMs = 4096;
constexpr uint64_t kRestWhileReservedMs = 5;
constexpr uint64_t kRestAfterFailureMs = 100;

// Empty if all have heard. One whose clock is off is not alive, and may have refused the roster.
std::string ErrorOfUntoldMembers(const Tally<ScriptNewsHeard>& heard, const ClusterView& view) {
  std::set<Peer> untold;
  for (const Peer peer : view.members()) {
    if (peer != kSelf && !view.IsVacant(peer) &&
        !(heard.answers.contains(peer) && view.alive(peer)))
      untold.insert(peer);
  }
  if (untold.empty()) return {};
  return ErrorReply("TRYAGAIN this needs all members; no answer from " + ShortIdsOf(view, untold),
                    2);
}

}  // namespace

RosterChanges::RosterChanges(const Deps& deps) : deps_(deps) {}

uint64_t RosterChanges::Submit(RosterChange change, const Turn& turn) {
  const uint64_t id = deps_.rounds.NewId();
  Submit(id, std::move(change), turn);
  return id;
}

void RosterChanges::Submit(uint64_t id, RosterChange change, const Turn& turn) {
  change.deadline_ms += deps_.roster.snapshot().roster->text().size() / kRosterBytesPerMs;
  waiting_.push_back({id, std::move(change)});
  GoOn(turn);
}

void RosterChanges::Insist(RosterChange change, const Turn& turn) {
  change.deadline_ms = kNoRosterDeadline;
  waiting_.push_back({0, std::move(change)});
  // The founder's users are a new cluster's first roster. It has to be there before any other node
  // is let in, or that would serve without a password for a moment.
  const bool is_first = deps_.seeker.state() == Seeker::State::kFounded &&
                        deps_.roster.snapshot().roster->time() == 0;
  is_first ? ChangeHere(turn) : GoOn(turn);
}

bool RosterChanges::IsOrdered(const ClusterView& view) const {
  return !view.is_alone() && !Sabotaged(deps_.settings.rules.roster_by_majority);
}

// Returns the text of the next roster.
std::string RosterChanges::Edit(const Roster& base, Batch& batch) {
  RosterSections sections{std::string(base.users()), std::string(base.functions()),
                          std::string(base.indexes()), base.suspensions(), base.refuses_writes()};
  for (Pending& pending : batch) {
    pending.reply.clear();
    ReplyWriter reply(&pending.reply, pending.change.protocol);
    pending.is_edited = pending.change.edit(&sections, reply);
    pending.needs_all_members = std::exchange(sections.needs_all_members, false);
  }
  return Roster::Join(sections);
}

void RosterChanges::GoOn(const Turn& turn) {
  if (waiting_.empty() || proposal_deadline_ms_ != 0) return;
  if (!IsOrdered(*turn.view)) return ChangeHere(turn);
  if (turn.now_ms >= rest_until_ms_) Propose(turn);
}

void RosterChanges::ChangeHere(const Turn& turn) {
  Batch batch = std::exchange(waiting_, {});
  while (true) {
    const CurrentRoster::Snapshot base = deps_.roster.snapshot();
    std::string text = Edit(*base.roster, batch);
    if (text == base.roster->text()) break;
    if (deps_.roster.Change(base.generation, std::move(text), turn.now_ms)) break;
  }
  TellAndAnswer(std::move(batch), turn);
}

void RosterChanges::Propose(const Turn& turn) {
  proposed_ = std::exchange(waiting_, {});
  const std::shared_ptr<const Roster> base = deps_.roster.snapshot().roster;
  std::string text = Edit(*base, proposed_);
  std::shared_ptr<Roster> next;
  if (text != base->text()) {
    const uint64_t time = std::max(deps_.clock.Name(turn.now_ms), base->time() + 1);
    next = std::make_shared<Roster>(time, std::move(text));
  }
  const std::string bytes = next == nullptr ? std::string() : next->Encode();
  const uint64_t timeout_ms = deps_.settings.request_timeout_ms + bytes.size() / kRosterBytesPerMs;
  uint64_t ticket = kNoTicket;
  for (const Pending& pending : proposed_) {
    ticket = std::min(ticket, pending.ticket);
    const uint64_t deadline_ms = pending.change.deadline_ms;
    proposal_deadline_ms_ =
        std::max(proposal_deadline_ms_,
                 deadline_ms == kNoRosterDeadline ? turn.now_ms + timeout_ms : deadline_ms);
  }
  const std::string proposal = EncodeProposal(base->version(), ticket);
  const std::string_view args[] = {RosterRow().name, kKeyOfRoster, proposal, bytes};
  const auto then = [this, next](JobResult&& result, const Turn& later) {
    OnProposed(next, result, later);
  };
  Job job{LocateCommand(turn.view->topology(), {&RosterRow(), args, kOwnDatabase}), Consistency(),
          proposal_deadline_ms_, 0, then};
  deps_.router.Send(std::move(job), {.when_durable = true}, turn);
}

void RosterChanges::OnProposed(const std::shared_ptr<Roster>& next, const JobResult& result,
                               const Turn& turn) {
  Batch batch = std::exchange(proposed_, {});
  proposal_deadline_ms_ = 0;
  const std::optional<std::string> later = result.Text();
  Roster stands;
  if (result.outcome == Outcome::kDone && result.reply.starts_with("+OK")) {
    if (next != nullptr) deps_.roster.Take(std::move(*next));
    TellAndAnswer(std::move(batch), turn);
    GoOn(turn);
  } else if (result.outcome == Outcome::kDone && result.reply.starts_with("+WAIT")) {
    rest_until_ms_ = turn.now_ms + kRestWhileReservedMs;
    TryAgain(std::move(batch), turn);
  } else if (later.has_value() && Roster::Decode(*later, &stands) &&
             deps_.clock.Hear(stands.time(), turn.now_ms)) {
    deps_.roster.Take(std::move(stands));
    TryAgain(std::move(batch), turn);
  } else {
    const bool is_error = result.reply.starts_with('-');
    Fail(std::move(batch), is_error ? result : JobResult::Failed(Failure::NoQuorum(0, 1)), turn);
  }
}

void RosterChanges::TryAgain(Batch batch, const Turn& turn) {
  for (Pending& pending : batch) {
    if (pending.ticket == kNoTicket) pending.ticket = deps_.clock.Name(turn.now_ms);
  }
  std::ranges::move(waiting_, std::back_inserter(batch));
  waiting_ = std::move(batch);
  OnTick(turn);
}

void RosterChanges::Fail(Batch batch, const JobResult& result, const Turn& turn) {
  for (Pending& pending : batch) {
    if (pending.id != 0) {
      turn.out->replies.push_back({pending.id, 0, result.reply, {}, result.failure});
    } else if (pending.change.deadline_ms == kNoRosterDeadline) {
      waiting_.push_back(std::move(pending));
      rest_until_ms_ = turn.now_ms + kRestAfterFailureMs;
    }
  }
}

// The roster is also told if the changes left it as it was: somebody else may just have made the
// same change, and not all members may have that yet.
void RosterChanges::TellAndAnswer(Batch batch, const Turn& turn) {
  bool is_edited = false;
  uint64_t deadline_ms = 0;
  for (Pending& pending : batch) {
    if (pending.is_edited && pending.change.on_done) pending.change.on_done(&pending.reply);
    is_edited = is_edited || pending.is_edited;
    if (pending.id != 0) deadline_ms = std::max(deadline_ms, pending.change.deadline_ms);
  }
  // A change that was late to get its turn waits for the members like any other.
  deadline_ms = std::max(deadline_ms, turn.now_ms + deps_.settings.suspect_after_ms);
  const auto answer = [answered = std::make_shared<Batch>(std::move(batch)),
                       after = deps_.store.last_sequence()](const Tally<ScriptNewsHeard>& heard,
                                                            const Turn& later) {
    const std::string error = ErrorOfUntoldMembers(heard, *later.view);
    for (Pending& pending : *answered) {
      if (pending.needs_all_members && !error.empty()) pending.reply = error;
      if (pending.id != 0)
        later.out->replies.push_back({pending.id, after, std::move(pending.reply)});
    }
  };
  if (!is_edited || turn.view->is_alone()) return answer({}, turn);
  ScriptNews news{0, ScriptNews::What::kRoster, {deps_.roster.snapshot().roster->Encode()}};
  if (Sabotaged(deps_.settings.rules.roster_told_first)) deadline_ms = 0;
  deps_.rounds.Begin<ScriptNewsHeard>(
      {.terms = {OtherMembers(*turn.view), deadline_ms, deadline_ms},
       .question = Asking(std::move(news)),
       .then = answer},
      turn);
}

void RosterChanges::OnTick(const Turn& turn) {
  const auto end_late = [&](Batch& batch, uint64_t before_ms, FailureReason reason) {
    std::erase_if(batch, [&](const Pending& pending) {
      if (pending.change.deadline_ms >= before_ms) return false;
      const Failure failure =
          Failure::Counted(reason, 0, static_cast<int>(turn.view->replicas() / 2 + 1));
      if (pending.id != 0)
        turn.out->replies.push_back({pending.id, 0, FailureReply(failure), {}, failure});
      return true;
    });
  };
  end_late(waiting_, turn.now_ms + 1, FailureReason::kNoQuorum);
  // The router answers for those whose deadline is the proposal's.
  end_late(proposed_, std::min(turn.now_ms + 1, proposal_deadline_ms_),
           FailureReason::kWriteTimeout);
  GoOn(turn);
}

void RosterChanges::OnSecond(const Turn& turn) {
  const bool is_idle = waiting_.empty() && proposal_deadline_ms_ == 0;
  if (!is_idle) return;
  if (!HasLapsedSuspension(turn) && (!IsOrdered(*turn.view) || !IsBehindKey(turn))) return;
  RosterChange change;
  change.edit = [time_ms = turn.time_ms](RosterSections* sections, ReplyWriter&) {
    std::erase_if(sections->suspensions, [&](const auto& each) { return each.second < time_ms; });
    return true;
  };
  change.deadline_ms = turn.DeadlineMs(deps_.settings.request_timeout_ms);
  waiting_.push_back({0, std::move(change)});
  GoOn(turn);
}

bool RosterChanges::HasLapsedSuspension(const Turn& turn) const {
  return turn.is_expiry_suspended &&
         std::ranges::any_of(deps_.roster.snapshot().roster->suspensions(),
                             [&](const auto& each) { return each.second < turn.time_ms; });
}

// Whether this node's own copy of the key has a later roster than the node.
bool RosterChanges::IsBehindKey(const Turn& turn) {
  std::string key;
  const uint32_t vnode = LocateKey(turn.view->topology(), kKeyOfRoster, kOwnDatabase, &key);
  if (!turn.view->IsReplica(vnode) || deps_.loader.IsLoading(key)) return false;
  const uint64_t known = deps_.roster.snapshot().roster->time();
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const CachedRecord* entry = deps_.loader.FindOrDefer(stripe, key, [this] {
    return RecordLoader::Deferred([this](const Turn& later) { OnSecond(later); });
  });
  const Version* newest = entry == nullptr ? nullptr : Newest(entry->record);
  return newest != nullptr && RosterTimeInKey(newest->payload) > known;
}

}  // namespace kindred
