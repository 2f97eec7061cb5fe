#include "coordinator/local_read_run.h"

#include <algorithm>
#include <utility>

#include "coordinator/computation.h"
#include "coordinator/group_run.h"
#include "request/internal_commands.h"
#include "request/locate.h"

namespace kindred {
namespace {

constexpr size_t kLocalReadsAtOnceMax = 256;
constexpr uint32_t kLocalTriesMax = 4;

}  // namespace

LocalReadRun::LocalReadRun(const CoordinatorParts& parts, GroupQueue& transactions, Job job,
                           const Turn& turn)
    : parts_(parts),
      transactions_(transactions),
      group_{std::move(job), std::make_shared<ScriptNeeds>()},
      keys_({&group_, 1}, turn.topology()) {}

void LocalReadRun::Run(const Turn& turn) {
  if (std::exchange(is_starting_reads_, true)) return;
  while (!failure_.has_value() && records_.size() < keys_.size() && open_ < kLocalReadsAtOnceMax)
    ReadNext(turn);
  is_starting_reads_ = false;
  if (open_ > 0) return;
  failure_.has_value() ? group_.job.then(*std::move(failure_), turn) : Compute(turn);
}

// Each read has a request timeout of its own, as a large collection takes many.
void LocalReadRun::ReadNext(const Turn& turn) {
  const size_t key = records_.size();
  records_.emplace_back();
  ++open_;
  const auto hear = [self = shared_from_this(), key](JobResult&& result, const Turn& then) {
    self->OnRead(key, std::move(result), then);
  };
  Job& whole = group_.job;
  whole.deadline_ms =
      std::max(whole.deadline_ms, turn.DeadlineMs(parts_.settings.request_timeout_ms));
  Job read = whole.Part(CommandOnRecord(turn.topology(), RecordRow(), keys_[key]), hear);
  read.is_plain = true;
  parts_.reader.Read(std::move(read), turn);
}

void LocalReadRun::OnRead(size_t key, JobResult&& result, const Turn& turn) {
  --open_;
  after_ = std::max(after_, result.after);
  bytes_ += result.reply.size();
  if (result.outcome != Outcome::kDone || !RecordOfReply(result.reply, &records_[key])) {
    failure_ = std::move(result);
  } else if (bytes_ > kScriptValueBytesMax) {
    failure_ = group_.job.Error(Outcome::kRefused, "ERR the command reads more than 2 GiB");
  }
  Run(turn);
}

void LocalReadRun::Compute(const Turn& turn) {
  Computation computation(parts_, {&group_, 1}, keys_, turn);
  computation.Run(records_);
  if (computation.has_met_wrong_page()) return BeginAnew(turn);
  if (!computation.is_void()) {
    parts_.events.TellEvents(computation.events(0), 0, turn.loop, turn.out);
    return group_.job.then(computation.End(0, after_, turn), turn);
  }
  for (const ScriptWants::Key& page : computation.wants(0).keys) keys_.Add(page, turn.topology());
  records_.size() < keys_.size() ? Run(turn) : BeginAnew(turn);
}

void LocalReadRun::BeginAnew(const Turn& turn) {
  if (++tries_ == kLocalTriesMax)
    return std::make_shared<GroupRun>(parts_, transactions_, std::move(group_.job))->Run(turn);
  keys_ = GroupKeys({&group_, 1}, turn.topology());
  records_.clear();
  bytes_ = 0;
  Run(turn);
}

}  // namespace kindred
