#include "request/job.h"

#include <algorithm>

#include "request/locate.h"
#include "resp/failure_text.h"

namespace kindred {

JobResult JobResult::Of(Outbox::Handover&& handover) {
  return {handover.outcome,    handover.after,       std::move(handover.bytes), handover.lookups,
          handover.group_time, handover.is_recorded, handover.failure};
}

JobResult JobResult::Failed(const Failure& failure) {
  return {.outcome = failure.is_unknown() ? Outcome::kUnknown : Outcome::kRefused,
          .reply = FailureReply(failure),
          .failure = failure};
}

JobResult JobResult::Rejected(std::string_view error) {
  return JobResult{.reply = ErrorReply(error, 2)}.AsRefusal();
}

JobResult JobResult::AsRefusal() const {
  return {.outcome = Outcome::kRefused,
          .reply = reply,
          .failure = failure ? failure : Failure{FailureReason::kRejected}};
}

Job Job::Plain(const Request& request, const Topology& topology, Then then) {
  const Request::Command command{request.row, request.args, request.db};
  std::shared_ptr<Commands> commands =
      LocateCommands(topology, {&command, 1}, {}, false, request.protocol);
  commands->reply_bytes_max = request.reply_bytes_max;
  return {.commands = std::move(commands),
          .consistency = *request.consistency,
          .deadline_ms = request.deadline_ms,
          .writer = request.writer,
          .then = std::move(then),
          .connection = request.connection,
          .is_plain = true};
}

void Job::ExplainNoQuorum(const ClusterView& view) {
  if (!view.has_sites() || !consistency.write.IsLocalQuorum() || SiteToWrite(view) != nullptr)
    return;
  then = [inner = std::move(then)](JobResult&& result, const Turn& turn) {
    if (result.failure.lacks_quorum()) {
      result.failure.spans_sites = true;
      result.reply = FailureReply(result.failure);
    }
    inner(std::move(result), turn);
  };
}

void Job::FailAsRead() {
  then = [inner = std::move(then), level = consistency.write](JobResult&& result,
                                                              const Turn& turn) {
    // A script's own error stays, and so does one that ExplainNoQuorum has extended.
    const Failure& failure = result.failure;
    const bool is_unanswered =
        result.outcome == Outcome::kUnknown ||
        (failure.lacks_quorum() && failure.got == 0 && failure.need > 0 && !failure.spans_sites);
    if (!is_unanswered) return inner(std::move(result), turn);
    const uint32_t replicas = turn.view->replicas();
    const auto need = static_cast<int>(std::max(level.Of(replicas), replicas / 2 + 1));
    inner(JobResult::Failed(Failure::ReadTimeout(0, need)), turn);
  };
}

}  // namespace kindred
