#include "node/optimistic_run.h"

#include <algorithm>
#include <utility>

#include "channels/change_feed.h"
#include "node/internal_commands.h"
#include "node/locate.h"
#include "node/node.h"
#include "resp/errors.h"
#include "store/keys.h"

namespace kindred {
namespace {

// Who has found so often that others have changed the keys has them held for it.
constexpr uint32_t kHoldsAfter = 3;

// A key has changed, or the part has given way to an earlier transaction.
bool IsOvertaken(const JobResult& result) {
  return result.outcome == Outcome::kDone && (result.reply == "*-1\r\n" || result.reply == "_\r\n");
}

// Of a vnode whose primary is this node, if that is found soon.
std::string NewDecision(Shared& shared, Dot since, const Turn& turn) {
  const uint64_t until_ms = turn.time_ms + shared.settings().decide_ms;
  std::string record_key;
  for (int i = 0; i < 32; ++i) {
    const uint64_t time = shared.clock().Name(turn.now_ms);
    const uint32_t vnode = LocateKey(turn.view->topology(), NameOfDecision(until_ms, since, time),
                                     kOwnDatabase, &record_key);
    if (turn.view->PrimaryOf(vnode) == kSelf) break;
  }
  return record_key;
}

}  // namespace

OptimisticRun::OptimisticRun(Node& node, Waits& waits, Router& router, Job job, bool is_slow)
    : node_(node),
      shared_(node.shared()),
      waits_(waits),
      router_(router),
      job_(std::move(job)),
      is_slow_(is_slow) {}

template <typename CommandsOf>
void OptimisticRun::AskAll(size_t count, const CommandsOf& commands_of, Router::How how,
                           OnAnswer on_answer, const Turn& turn) {
  const uint64_t round = ++round_;
  open_ = count;
  for (size_t i = 0; i < count && round == round_; ++i) {  // one may fail at once
    auto hear = [self = shared_from_this(), round, i, on_answer](JobResult&& result,
                                                                 const Turn& then) {
      if (round != self->round_) return;
      self->after_ = std::max(self->after_, result.after);
      ((*self).*on_answer)(i, std::move(result), then);
    };
    router_.Send(job_.Part(commands_of(i), std::move(hear)), how, turn);
  }
}

// A key that a transaction has, this one waits for here, while it has none itself.
void OptimisticRun::Read(const Turn& turn) {
  const auto& keys = job_.commands->keys;
  seen_.assign(keys.size(), {});
  if (keys.empty()) return Compute(turn);
  const auto read = [&](size_t i) {
    return CommandOnRecord(node_.topology(), RecordRow(), keys[i]);
  };
  AskAll(keys.size(), read, {}, &OptimisticRun::OnRead, turn);
}

void OptimisticRun::OnRead(size_t key, JobResult&& result, const Turn& turn) {
  if (result.outcome != Outcome::kDone || !RecordOfReply(result.reply, &seen_[key])) {
    return End({Outcome::kRefused, 0, std::move(result.reply)}, turn);
  }
  if (--open_ == 0) tries_ < kHoldsAfter ? Compute(turn) : Hold(turn);
}

void OptimisticRun::Hold(const Turn& turn) {
  PlanParts(turn);
  const auto hold = [&](size_t part) { return parts_.HoldOf(part, decision_, turn); };
  AskAll(parts_.size(), hold, {}, &OptimisticRun::OnHeld, turn);
}

void OptimisticRun::OnHeld(size_t part, JobResult&& result, const Turn& turn) {
  if (IsOvertaken(result)) return BeginAnew(turn);
  if (result.outcome != Outcome::kDone || !parts_.ReadHeld(part, result.reply, seen_)) {
    return End({Outcome::kRefused, 0, std::move(result.reply)}, turn);
  }
  if (--open_ == 0) Compute(turn);
}

void OptimisticRun::Compute(const Turn& turn) {
  // Each key was read by itself: it is as if all had been read at one moment if all are the same
  // when they are read once more. For that the commands need not run again.
  if (!seen_.empty() && seen_ == seen_before_) return EndDone(turn);
  computation_ = std::make_shared<Computation>(shared_, job_.commands, turn);
  if (!is_slow_) {
    computation_->Run(seen_);
    return OnComputed(turn);
  }
  const auto go_on = [self = shared_from_this()](const Turn& then) {
    // What it took is not counted: others are asked only now.
    self->job_.deadline_ms = then.now_ms + self->shared_.settings().request_timeout_ms;
    self->OnComputed(then);
  };
  computation_->RunBeside(seen_, waits_, go_on, turn);
}

void OptimisticRun::OnComputed(const Turn& turn) {
  const Rules& rules = shared_.settings().rules;
  const ScriptWants& wants = computation_->wants();
  if (!wants.empty()) return End({Outcome::kWants, 0, wants.Encode()}, turn);
  if (!computation_->writes()) {
    if (computation_->was_killed() || seen_.size() < 2 || !rules.look_twice) return EndDone(turn);
    seen_before_ = seen_;
    return decision_.empty() ? BeginAnew(turn) : Hold(turn);
  }
  seen_before_.clear();
  PlanParts(turn);
  const auto write = [&](size_t part) {
    return parts_.WriteOf(part, decision_, seen_, computation_->changes(), rules, turn);
  };
  AskAll(parts_.size(), write, {.when_durable = !decision_.empty()}, &OptimisticRun::OnKept, turn);
}

// A part is kept; or, where it is the only one, written.
void OptimisticRun::OnKept(size_t, JobResult&& result, const Turn& turn) {
  if (IsOvertaken(result)) return BeginAnew(turn);
  if (result.outcome != Outcome::kDone) {
    if (decision_.empty()) return End({result.outcome, after_, std::move(result.reply)}, turn);
    return End(job_.Error(Outcome::kRefused, NoQuorumRefused(0, job_.WriteNeed(*turn.view))), turn);
  }
  if (result.reply.starts_with('-')) {
    return End({Outcome::kRefused, after_, std::move(result.reply)}, turn);
  }
  if (--open_ > 0) return;
  if (decision_.empty()) return EndDone(turn);
  const auto decide = [&](size_t) {
    return CommandOnRecord(node_.topology(), DecideRow(), decision_, "done");
  };
  AskAll(1, decide, {.when_durable = true}, &OptimisticRun::OnDecided, turn);
}

void OptimisticRun::OnDecided(size_t, JobResult&& result, const Turn& turn) {
  const Rules& rules = shared_.settings().rules;
  if (const std::optional<std::string> stands = result.Text()) {
    if (*stands != "done" && rules.heed_decision) return BeginAnew(turn);
    TellVerdict(true, turn);
    return EndDone(turn);
  }
  const int need = job_.WriteNeed(*turn.view);
  if (result.outcome == Outcome::kRefused || !rules.drop_before_asked) {
    return End(job_.Error(Outcome::kRefused, NoQuorumRefused(0, need)), turn);
  }
  // "Done" may stand there, or come to stand there: who keeps the parts finds out.
  decision_.clear();
  End(job_.Error(Outcome::kUnknown, NoQuorumUnknown(0, need)), turn);
}

void OptimisticRun::PlanParts(const Turn& turn) {
  if (!decision_.empty()) return;  // they are held
  parts_ = TransactionParts(job_.commands, node_.topology());
  if (since_.time == 0) since_ = {shared_.actor(), shared_.clock().Name(turn.now_ms)};
  if (tries_ >= kHoldsAfter || parts_.size() > 1) decision_ = NewDecision(shared_, since_, turn);
}

void OptimisticRun::TellVerdict(bool done, const Turn& turn) {
  if (decision_.empty()) return;
  const Verdict verdict{std::exchange(decision_, {}), done};
  for (Peer peer : turn.view->members()) {
    if (peer == kSelf || !turn.view->link_up(peer)) continue;
    turn.out->sends.push_back({peer, node_.loop(), verdict});
  }
  node_.OnVerdict(verdict, turn);
}

void OptimisticRun::BeginAnew(const Turn& turn) {
  TellVerdict(false, turn);
  if (++tries_ < Computation::kTriesMax) return Read(turn);
  End(job_.Error(Outcome::kRefused, Computation::kRestless), turn);
}

void OptimisticRun::EndDone(const Turn& turn) {
  JobResult result = computation_->End(after_, node_.loop(), turn);
  TellNotifications(shared_.channels(), computation_->events(), node_.topology().databases(),
                    node_.loop(), turn.out);
  End(std::move(result), turn);
}

void OptimisticRun::End(JobResult&& result, const Turn& turn) {
  ++round_;
  TellVerdict(false, turn);
  job_.then(std::move(result), turn);
}

}  // namespace kindred
