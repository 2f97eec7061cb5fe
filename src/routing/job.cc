#include "routing/job.h"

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

}  // namespace kindred
