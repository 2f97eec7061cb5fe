#include "coordinator/local_read_run.h"

#include <algorithm>
#include <set>
#include <utility>

#include "coordinator/group_run.h"
#include "replica/stored_entries.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr size_t kLocalReadsAtOnceMax = 256;
constexpr uint32_t kLocalTriesMax = 16;

}  // namespace

LocalReadRun::LocalReadRun(const CoordinatorParts& parts, GroupQueue& transactions, Job job,
                           const Turn& turn)
    : parts_(parts),
      transactions_(transactions),
      group_{std::move(job), std::make_shared<ScriptNeeds>()},
      keys_({&group_, 1}, turn.topology()) {}

void LocalReadRun::Run(const Turn& turn) {
  to_read_.assign(keys_.record_keys().begin(), keys_.record_keys().end());
  GoOn(turn);
}

void LocalReadRun::GoOn(const Turn& turn) {
  if (std::exchange(is_starting_reads_, true)) return;
  while (!failure_.has_value() && !to_read_.empty() && open_ < kLocalReadsAtOnceMax) ReadNext(turn);
  is_starting_reads_ = false;
  if (open_ > 0) return;
  failure_.has_value() ? group_.job.then(*std::move(failure_), turn) : Compute(turn);
}

// Each read has a request timeout of its own, as a large collection takes many.
void LocalReadRun::ReadNext(const Turn& turn) {
  const std::string key = std::move(to_read_.back());
  to_read_.pop_back();
  ++open_;
  const auto hear = [self = shared_from_this(), key](JobResult&& result, const Turn& then) {
    self->OnRead(key, std::move(result), then);
  };
  Job& whole = group_.job;
  whole.deadline_ms =
      std::max(whole.deadline_ms, turn.DeadlineMs(parts_.settings.request_timeout_ms));
  Job read = whole.Part(CommandOnRecord(turn.topology(), RecordRow(), key), hear);
  read.is_plain = true;
  parts_.reader.Read(std::move(read), turn);
}

void LocalReadRun::OnRead(const std::string& key, JobResult&& result, const Turn& turn) {
  --open_;
  after_ = std::max(after_, result.after);
  bytes_ += result.reply.size();
  Record& record = records_.insert_or_assign(key, Record()).first->second;
  if (result.outcome != Outcome::kDone || !RecordOfReply(result.reply, &record)) {
    failure_ = std::move(result);
  } else if (bytes_ > kScriptValueBytesMax) {
    failure_ = group_.job.Error(Outcome::kRefused, "ERR the command reads more than 2 GiB");
  }
  GoOn(turn);
}

void LocalReadRun::Compute(const Turn& turn) {
  std::vector<Record> roots;
  for (const std::string& key : keys_.record_keys()) roots.push_back(records_.at(key));
  const auto computation =
      std::make_shared<Computation>(parts_, std::span(&group_, 1), keys_, turn);
  computation->set_page_copies(&records_);
  const auto go_on = [self = shared_from_this(), computation](const Turn& then) {
    self->OnComputed(*computation, then);
  };
  if (computation->needs_worker())
    return computation->RunBeside(std::move(roots), parts_.waits, go_on, turn);
  computation->Run(roots);
  go_on(turn);
}

void LocalReadRun::OnComputed(Computation& computation, const Turn& turn) {
  if (computation.has_met_long()) return Compute(turn);
  if (!computation.is_void()) {
    parts_.events.TellEvents(computation.events(0), 0, turn.loop, turn.out);
    return group_.job.then(computation.End(0, after_, turn), turn);
  }
  for (const ScriptWants::Key& page : computation.wants(0).keys) {
    std::string key;
    LocateKey(turn.topology(), page.name, page.db, &key);
    if (fresh_pages_.insert(key).second) to_read_.push_back(std::move(key));
  }
  to_read_.empty() ? ReadOwnersAgain(computation.wants(0).keys, turn) : GoOn(turn);
}

// The other collections stay as they were read, or all would have to be quiet at the same time.
void LocalReadRun::ReadOwnersAgain(const std::vector<ScriptWants::Key>& pages, const Turn& turn) {
  if (++tries_ == kLocalTriesMax)
    return std::make_shared<GroupRun>(parts_, transactions_, std::move(group_.job))->Run(turn);
  std::set<std::string> owners;
  for (const ScriptWants::Key& page : pages) {
    std::string key;
    LocateKey(turn.topology(), OwnerOf(page.name, page.db), WithoutPageFlag(page.db), &key);
    owners.insert(std::move(key));
  }
  fresh_pages_.clear();
  to_read_.assign(owners.begin(), owners.end());
  GoOn(turn);
}

}  // namespace kindred
