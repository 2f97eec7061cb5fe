#include "routing/job.h"

#include <algorithm>

#include "resp/errors.h"

namespace kindred {

void Job::ExplainNoQuorum(const ClusterView& view) {
  if (!view.has_sites() || !consistency.write.IsLocalQuorum() || SiteToWrite(view) != nullptr)
    return;
  then = [inner = std::move(then)](JobResult&& result, const Turn& turn) {
    constexpr std::string_view kCode = "-NOQUORUM ";
    if (result.outcome != Outcome::kDone && result.reply.starts_with(kCode)) {
      result.reply.insert(kCode.size(), "this command needs a majority across all sites: ");
    }
    inner(std::move(result), turn);
  };
}

void Job::FailAsRead() {
  then = [inner = std::move(then), level = consistency.write, protocol = commands->protocol](
             JobResult&& result, const Turn& turn) {
    // A script's own error stays, and so does one that ExplainNoQuorum has extended.
    const bool is_unanswered =
        result.outcome == Outcome::kUnknown ||
        (result.outcome == Outcome::kRefused && result.reply.starts_with("-NOQUORUM 0 "));
    if (!is_unanswered) return inner(std::move(result), turn);
    const uint32_t replicas = turn.view->replicas();
    const auto need = static_cast<int>(std::max(level.Of(replicas), replicas / 2 + 1));
    inner({Outcome::kRefused, 0, ErrorReply(NoQuorumRead(0, need), protocol)}, turn);
  };
}

void Job::FailAsSegment() {
  then = [inner = std::move(then)](JobResult&& result, const Turn& turn) {
    if (result.outcome == Outcome::kRefused) {
      const bool lacks_quorum = result.reply.starts_with("-NOQUORUM");
      result.reply = ErrorReply(lacks_quorum ? kSegmentWithoutQuorum : kSegmentRefused, 2);
    }
    inner(std::move(result), turn);
  };
}

}  // namespace kindred
