#include "coordinator/optimistic_run.h"

#include <algorithm>
#include <utility>

#include "channels/change_feed.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "resp/errors.h"
#include "store/keys.h"

namespace kindred {
namespace {

// Who has found so often that others have changed the keys has them held for it.
constexpr uint32_t kHoldsAfter = 3;
// For its parts a large transaction has one request timeout, and another for each so many keys;
// more with each try. If its coordinator dies, its keys wait for so long.
constexpr uint64_t kKeysPerTimeout = 10'000;
constexpr uint64_t kPartsMsMax = 300'000;

// A key has changed, or the part has given way to an earlier transaction.
bool IsOvertaken(const JobResult& result) {
  return result.outcome == Outcome::kDone && (result.reply == "*-1\r\n" || result.reply == "_\r\n");
}

// Of a vnode whose primary is this node, if that is found soon.
std::string NewDecision(const CoordinatorParts& parts, Dot since, uint64_t extra_ms,
                        const Turn& turn) {
  const uint64_t until_ms = turn.time_ms + parts.settings.decide_ms + extra_ms;
  std::string record_key;
  for (int i = 0; i < 32; ++i) {
    const uint64_t time = parts.clock.Name(turn.now_ms);
    const uint32_t vnode = LocateKey(turn.view->topology(), NameOfDecision(until_ms, since, time),
                                     kOwnDatabase, &record_key);
    if (turn.view->PrimaryOf(vnode) == kSelf) break;
  }
  return record_key;
}

}  // namespace

OptimisticRun::OptimisticRun(const CoordinatorParts& parts, Job job, Computation::Terms terms)
    : parts_(parts), job_(std::move(job)), terms_(std::move(terms)) {}

void OptimisticRun::AskAll(size_t count, FanOut::CommandsOf commands_of, Router::How how,
                           OnAnswer on_answer, const Turn& turn) {
  open_ = count;
  auto hear = [self = shared_from_this(), round = ++round_, on_answer](
                  size_t index, JobResult&& result, const Turn& then) {
    if (round != self->round_) return false;
    self->after_ = std::max(self->after_, result.after);
    ((*self).*on_answer)(index, std::move(result), then);
    return round == self->round_;
  };
  // Keys are held until the deadline of the job that holds them; and with very many keys this turn
  // may itself have taken longer than a request timeout.
  FanOut::Plan plan{.jobs = count,
                    .keys = seen_.size(),
                    .how = how,
                    .job_ms = is_large() ? parts_.settings.request_timeout_ms + ExtraMs() : 0,
                    .commands_of = std::move(commands_of),
                    .on_answer = std::move(hear)};
  std::make_shared<FanOut>(parts_.router, job_, std::move(plan))->Start(turn);
}

uint64_t OptimisticRun::ExtraMs() const {
  if (!is_large()) return 0;
  const uint64_t timeouts = (1 + seen_.size() / kKeysPerTimeout) * (tries_ + 1);
  return std::min(timeouts * parts_.settings.request_timeout_ms, kPartsMsMax);
}

// A key that a transaction has, this one waits for here, while it has none itself.
void OptimisticRun::Read(const Turn& turn) {
  const size_t keys = job_.commands->keys.size();
  seen_.assign(keys, {});
  if (keys == 0) return Compute(turn);
  if (is_large()) split_ = TransactionParts(job_.commands, turn.topology());
  const auto read = [this](size_t index, const Turn& then) {
    return is_large() ? split_.HoldOf(index, {}, then)
                      : CommandOnRecord(then.topology(), RecordRow(), job_.commands->keys[index]);
  };
  AskAll(is_large() ? split_.size() : keys, read, {}, &OptimisticRun::OnRead, turn);
}

// `index` is that of a key; in a large transaction that of a part.
void OptimisticRun::OnRead(size_t index, JobResult&& result, const Turn& turn) {
  const bool is_read =
      result.outcome == Outcome::kDone && (is_large() ? split_.ReadHeld(index, result.reply, seen_)
                                                      : RecordOfReply(result.reply, &seen_[index]));
  if (!is_read) return End({Outcome::kRefused, 0, std::move(result.reply)}, turn);
  if (--open_ == 0) tries_ < kHoldsAfter ? Compute(turn) : Hold(turn);
}

void OptimisticRun::Hold(const Turn& turn) {
  PlanParts(turn);
  const auto hold = [this](size_t part, const Turn& then) {
    return split_.HoldOf(part, decision_, then);
  };
  AskAll(split_.size(), hold, {}, &OptimisticRun::OnHeld, turn);
}

void OptimisticRun::OnHeld(size_t part, JobResult&& result, const Turn& turn) {
  if (IsOvertaken(result)) return BeginAnew(turn);
  if (result.outcome != Outcome::kDone || !split_.ReadHeld(part, result.reply, seen_)) {
    return End({Outcome::kRefused, 0, std::move(result.reply)}, turn);
  }
  if (--open_ == 0) Compute(turn);
}

void OptimisticRun::Compute(const Turn& turn) {
  // Each key was read by itself: it is as if all had been read at one moment if all are the same
  // when they are read once more. For that the commands need not run again.
  if (!seen_.empty() && seen_ == seen_before_) return EndDone(turn);
  computation_ = std::make_shared<Computation>(parts_, job_.commands, terms_.queries.get(), turn);
  if (!terms_.is_slow) {
    computation_->Run(seen_);
    return OnComputed(turn);
  }
  const auto go_on = [self = shared_from_this()](const Turn& then) {
    // What it took is not counted: others are asked only now.
    self->job_.deadline_ms = then.now_ms + self->parts_.settings.request_timeout_ms;
    self->OnComputed(then);
  };
  computation_->RunBeside(seen_, parts_.waits, go_on, turn);
}

void OptimisticRun::OnComputed(const Turn& turn) {
  const Rules& rules = parts_.settings.rules;
  const ScriptWants& wants = computation_->wants();
  if (!wants.empty()) return End({Outcome::kWants, 0, wants.Encode()}, turn);
  if (!computation_->writes()) {
    if (computation_->was_killed() || seen_.size() < 2 || !rules.look_twice) return EndDone(turn);
    seen_before_ = seen_;
    return decision_.empty() ? BeginAnew(turn) : Hold(turn);
  }
  seen_before_.clear();
  PlanParts(turn);
  const auto write = [this, &rules](size_t part, const Turn& then) {
    return split_.WriteOf(part, decision_, seen_, computation_->changes(), rules, then);
  };
  AskAll(split_.size(), write, {.when_durable = !decision_.empty()}, &OptimisticRun::OnKept, turn);
}

// A part is kept; or, where it is the only one, written.
void OptimisticRun::OnKept(size_t, JobResult&& result, const Turn& turn) {
  if (IsOvertaken(result)) return BeginAnew(turn);
  if (result.outcome != Outcome::kDone) {
    if (decision_.empty()) return End({result.outcome, after_, std::move(result.reply)}, turn);
    // Its primary may have changed. Whatever has become of the part, it is dropped with the others.
    const bool has_time = turn.now_ms + parts_.settings.hedge_ms_max < job_.deadline_ms;
    if (result.outcome == Outcome::kUnknown && has_time) return BeginAnew(turn);
    return End(job_.Error(Outcome::kRefused, NoQuorumRefused(0, job_.WriteNeed(*turn.view))), turn);
  }
  if (result.reply.starts_with('-')) {
    return End({Outcome::kRefused, after_, std::move(result.reply)}, turn);
  }
  if (--open_ > 0) return;
  if (decision_.empty()) return EndDone(turn);
  const auto decide = [this](size_t, const Turn& then) {
    return CommandOnRecord(then.topology(), DecideRow(), decision_, "done");
  };
  AskAll(1, decide, {.when_durable = true}, &OptimisticRun::OnDecided, turn);
}

void OptimisticRun::OnDecided(size_t, JobResult&& result, const Turn& turn) {
  const Rules& rules = parts_.settings.rules;
  if (const std::optional<std::string> stands = result.Text()) {
    if (*stands != "done" && rules.heed_decision) return BeginAnew(turn);
    TellVerdict(true, turn);
    return is_large() ? AwaitPrimaries(turn) : EndDone(turn);
  }
  const int need = job_.WriteNeed(*turn.view);
  if (result.outcome == Outcome::kRefused || !rules.drop_before_asked) {
    return End(job_.Error(Outcome::kRefused, NoQuorumRefused(0, need)), turn);
  }
  // "Done" may stand there, or come to stand there: who keeps the parts finds out.
  decision_.clear();
  End(job_.Error(Outcome::kUnknown, NoQuorumUnknown(0, need)), turn);
}

// To show a large transaction takes the primaries a while, in which DBSIZE would count a part of it
// and other commands might time out. So the client is answered after a DBSIZE, which reaches each
// primary behind the verdict. The transaction is done, whatever comes of that.
void OptimisticRun::AwaitPrimaries(const Turn& turn) {
  const std::string_view args[] = {"dbsize"};
  const Request request{.row = parts_.commands.Find(args[0]),
                        .args = args,
                        .consistency = &job_.consistency,
                        .deadline_ms = turn.now_ms + ExtraMs()};
  const auto end = [self = shared_from_this()](const std::string&, const Turn& then) {
    self->EndDone(then);
  };
  parts_.keyspace.Submit(request, turn, end);
}

void OptimisticRun::PlanParts(const Turn& turn) {
  if (!decision_.empty()) return;  // they are held
  split_ = TransactionParts(job_.commands, turn.topology());
  if (since_.time == 0) since_ = {parts_.clock.actor(), parts_.clock.Name(turn.now_ms)};
  if (tries_ >= kHoldsAfter || split_.size() > 1) {
    decision_ = NewDecision(parts_, since_, ExtraMs(), turn);
  }
}

void OptimisticRun::TellVerdict(bool done, const Turn& turn) {
  if (decision_.empty()) return;
  const Verdict verdict{std::exchange(decision_, {}), done};
  for (Peer peer : turn.view->members()) {
    const Peer hop = turn.view->FirstHopTo(peer);
    if (peer == kSelf || !turn.view->link_up(hop)) continue;
    Message message = verdict;
    if (hop != peer) message = Relayed<Verdict>{turn.view->NumberOf(peer), verdict};
    turn.out->sends.push_back({hop, turn.loop, std::move(message)});
  }
  parts_.concluder.OnVerdict(verdict, turn);
}

void OptimisticRun::BeginAnew(const Turn& turn) {
  TellVerdict(false, turn);
  if (++tries_ < Computation::kTriesMax) return Read(turn);
  End(job_.Error(Outcome::kRefused, Computation::kRestless), turn);
}

void OptimisticRun::EndDone(const Turn& turn) {
  JobResult result = computation_->End(after_, turn.loop, turn);
  TellNotifications(parts_.channels, computation_->events(), turn.topology().databases(), turn.loop,
                    turn.out, parts_.events.DeliveryIn(*turn.view));
  End(std::move(result), turn);
}

void OptimisticRun::End(JobResult&& result, const Turn& turn) {
  ++round_;
  TellVerdict(false, turn);
  if (result.outcome == Outcome::kUnknown) {
    parts_.events.TellEventsOfUnknown(computation_->events(), turn.loop, turn);
  }
  job_.then(std::move(result), turn);
}

}  // namespace kindred
