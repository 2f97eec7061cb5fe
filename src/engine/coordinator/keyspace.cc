#include "coordinator/keyspace.h"

#include <algorithm>
#include <utility>

#include "resp/failure_text.h"

namespace kindred {

Keyspace::Keyspace(const Deps& deps, uint64_t seed) : deps_(deps), random_(seed) {}

bool Keyspace::Runs(const CommandRow& row) {
  constexpr std::string_view kNames[] = {"scan", "clusterscan", "cluster|getkeysinslot",
                                         "keys", "randomkey",   "dbsize"};
  return std::ranges::count(kNames, row.name) > 0;
}

Submitted Keyspace::Submit(const Request& request, const Turn& turn, Then then) {
  const uint64_t id = request.id != 0 ? request.id : deps_.rounds.NewId();
  Job& job = jobs_[id];
  job.id = id;
  job.then = std::move(then);
  job.db = request.db;
  job.protocol = request.protocol;
  job.reply_bytes_max = request.reply_bytes_max;
  job.connection = request.connection;
  job.begun_ms = turn.now_ms;
  job.cluster_face = request.cluster_face;
  job.extra_vnodes = request.extra_vnodes;
  job.lists_doubtful = request.lists_doubtful && !Sabotaged(deps_.settings.rules.list_doubtful);
  job.step_ms = request.deadline_ms - std::min(request.deadline_ms, turn.now_ms);
  if (request.row->name == "dbsize") {
    job.what = Job::What::kCount;
    job.level = request.consistency != nullptr ? request.consistency->read : Level::Local();
  }
  if (job.what == Job::What::kKeys && !ReadArguments(request, &job)) {
    Finish(job, turn);  // with the error
  } else {
    Next(job, turn);
  }
  return {false, 0, id};
}

void Keyspace::Abandon(uint64_t id) {
  if (const auto job = jobs_.extract(id)) deps_.rounds.Cancel(job.mapped().round);
}

bool Keyspace::has_clients() const {
  return std::ranges::any_of(jobs_, [](const auto& each) { return each.second.then == nullptr; });
}

// --- steps

void Keyspace::Next(Job& job, const Turn& turn) {
  job.step_begun_ms = turn.now_ms;
  job.has_timed_out = false;
  Begin(job, turn);
}

void Keyspace::Begin(Job& job, const Turn& turn) {
  job.what == Job::What::kCount ? Count(job, turn) : Scan(job, turn);
}

// Nobody can be asked at the moment.
void Keyspace::BeginLater(const Job& job) {
  deps_.waits.UntilTick([this, id = job.id](const Turn& turn) {
    const auto found = jobs_.find(id);
    if (found == jobs_.end()) return;
    turn.now_ms < DeadlineOf(found->second) ? Begin(found->second, turn)
                                            : Fail(found->second, turn);
  });
}

// A client's command keeps waiting for live nodes.
uint64_t Keyspace::DeadlineOf(const Job& job) const {
  const uint64_t timeouts = job.connection != 0 ? deps_.settings.request_timeouts_max : 1;
  return job.step_begun_ms + timeouts * job.step_ms;
}

RoundTerms Keyspace::TermsOf(Job& job, std::set<Peer> peers, const Turn& turn) const {
  job.round = deps_.rounds.NewId();
  const uint64_t patience_ms =
      std::max(job.step_begun_ms + job.step_ms, turn.now_ms + deps_.settings.hedge_ms_max);
  return {std::move(peers), DeadlineOf(job), patience_ms, 0, job.round};
}

// After a timeout, other replicas get one short try.
void Keyspace::OnMissing(Job& job, const Turn& turn) {
  const bool is_late = turn.now_ms >= job.step_begun_ms + job.step_ms;
  const bool fails = is_late && (turn.now_ms >= DeadlineOf(job) || deps_.disk.failed() ||
                                 std::exchange(job.has_timed_out, true));
  fails ? Fail(job, turn) : Begin(job, turn);
}

void Keyspace::Finish(Job& job, const Turn& turn) {
  Job ended = std::move(job);
  jobs_.erase(ended.id);
  if (ended.then != nullptr) return ended.then(std::move(ended.reply), ended.failure, turn);
  turn.out->replies.push_back({ended.id, 0, std::move(ended.reply), {}, ended.failure});
}

void Keyspace::Refuse(Job& job, const Failure& failure, const Turn& turn) {
  job.failure = failure;
  job.Reply().Error(FailureText(failure));
  Finish(job, turn);
}

void Keyspace::Fail(Job& job, const Turn& turn) {
  const int need = static_cast<int>(job.is_local ? job.need : turn.view->ReplicasOf(0).Majority());
  Refuse(job, Failure::ReadTimeout(0, need), turn);
}

}  // namespace kindred
