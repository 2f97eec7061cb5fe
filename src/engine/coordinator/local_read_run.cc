#include "coordinator/local_read_run.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "causal/collection_head.h"
#include "loop/waits.h"
#include "request/locate.h"
#include "state/event_feed.h"
#include "value/pages.h"

namespace kindred {
namespace {

constexpr uint32_t kLocalTriesMax = 16;

}  // namespace

LocalReadRun::LocalReadRun(const Deps& deps, Job job, const Turn& turn)
    : deps_(deps),
      job_(WithNeeds(std::move(job), std::make_shared<ScriptNeeds>())),
      keys_({&job_, 1}, turn.topology()) {
  CHECK(job_.commands->list.size() == 1);
  const CommandRow& row = *job_.commands->list.front().row;
  CHECK(row.kind == RowKind::kManyKeys);
  CHECK((row.flags & kFlagWrite) == 0);
}

void LocalReadRun::Run(const Turn& turn) {
  Read({keys_.record_keys().begin(), keys_.record_keys().end()}, turn);
}

// Each read has a request timeout of its own, as a large collection takes many.
void LocalReadRun::Read(std::vector<std::string> record_keys, const Turn& turn) {
  const RecordFetch fetch{.record_keys = record_keys,
                          .in_site = true,
                          .each = RequestCost(),
                          .bytes_max = kScriptValueBytesMax - bytes_};
  const auto hear = [self = shared_from_this(), keys = std::move(record_keys)](
                        FetchedRecords&& fetched, const Turn& then) {
    self->OnRead(keys, std::move(fetched), then);
  };
  FetchRecords(deps_.record_fetch, job_, fetch, hear, turn);
}

void LocalReadRun::OnRead(std::span<const std::string> record_keys, FetchedRecords&& fetched,
                          const Turn& turn) {
  Job& whole = job_;
  if (fetched.failure.has_value()) return whole.then(*std::move(fetched.failure), turn);
  after_ = std::max(after_, fetched.after);
  bytes_ += fetched.bytes;
  if (bytes_ > kScriptValueBytesMax)
    return whole.then(JobResult::Rejected("ERR the command reads more than 2 GiB"), turn);
  ExtendDeadline(&whole.deadline_ms, turn);
  for (size_t i = 0; i < record_keys.size(); ++i)
    records_.insert_or_assign(record_keys[i], std::move(fetched.records[i]));
  Compute(turn);
}

void LocalReadRun::Compute(const Turn& turn) {
  std::vector<Record> roots;
  for (const std::string& key : keys_.record_keys()) roots.push_back(records_.at(key));
  const auto computation =
      std::make_shared<Computation>(deps_.computation, std::span(&job_, 1), keys_, turn);
  computation->set_page_copies(&records_);
  const auto go_on = [self = shared_from_this(), computation](const Turn& then) {
    self->OnComputed(*computation, then);
  };
  if (computation->needs_worker())
    return computation->RunOnWorker(std::move(roots), deps_.waits, go_on, turn);
  computation->Run(roots);
  go_on(turn);
}

void LocalReadRun::OnComputed(Computation& computation, const Turn& turn) {
  if (computation.has_met_long()) return Compute(turn);
  if (!computation.is_void()) {
    deps_.events.TellEvents(computation.events(0), 0, turn.loop, turn.out);
    return job_.then(computation.End(0, after_, turn), turn);
  }
  std::vector<std::string> pages;
  for (const MissingInputs::Key& page : computation.missing_inputs(0).keys) {
    std::string key;
    LocateKey(turn.topology(), page.name, page.db, &key);
    if (fresh_pages_.insert(key).second) pages.push_back(std::move(key));
  }
  pages.empty() ? ReadOwnersAgain(computation.missing_inputs(0).keys, turn)
                : Read(std::move(pages), turn);
}

// The other collections stay as they were read, or all would have to be quiet at the same time.
void LocalReadRun::ReadOwnersAgain(const std::vector<MissingInputs::Key>& pages, const Turn& turn) {
  if (++tries_ == kLocalTriesMax)
    return std::make_shared<CompoundExecutor>(deps_.compound_executor, std::move(job_))->Run(turn);
  std::set<Dot> trees;
  for (const MissingInputs::Key& page : pages) trees.insert(PageName::Decode(page.name)->tree);
  const auto names_one = [&](const Version& each) {
    return trees.contains(CollectionHead::Of(each).tree);
  };
  std::vector<std::string> owners;
  for (const std::string& key : keys_.record_keys()) {
    if (std::ranges::any_of(records_.at(key).versions, names_one)) owners.push_back(key);
  }
  fresh_pages_.clear();
  Read(std::move(owners), turn);
}

}  // namespace kindred
