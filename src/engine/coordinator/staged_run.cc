#include "coordinator/staged_run.h"

#include <algorithm>
#include <array>
#include <deque>
#include <utility>

#include "causal/collection_head.h"
#include "loop/waits.h"
#include "primary/worker_run.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "request/settings.h"
#include "request/shared_drafts.h"
#include "request/staged_trees.h"
#include "resp/errors.h"
#include "routing/router.h"
#include "state/call_maker.h"
#include "state/cluster_state.h"
#include "state/dot_clock.h"
#include "state/event_feed.h"
#include "state/flush_watermarks.h"
#include "state/info_counters.h"
#include "state/stripes.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kStagedTriesMax = 3;
constexpr uint32_t kAsksMax = 5;  // of one step, which is enough for a failover
constexpr size_t kUnstagedPayloadBytesMax = size_t{256} << 10;
// Of a result that is computed, and so has to fit into memory. A copy has no limit.
constexpr size_t kComputedPagesMax = 250'000;

std::string BytesOf(const Change& change) {
  std::string bytes;
  ByteWriter out(&bytes);
  change.Encode(out);
  return bytes;
}

}  // namespace

void StagedRun::IfTooLarge(const Deps& deps, std::shared_ptr<const Commands> command, Job* job) {
  job->then = [&deps, command = std::move(command), whole = *job](JobResult&& result,
                                                                  const Turn& turn) {
    // Only a large transaction gets so much more time than a request.
    const bool was_too_slow = result.outcome == Outcome::kRefused &&
                              result.failure.lacks_quorum() &&
                              turn.now_ms > whole.deadline_ms + deps.settings.request_timeout_ms;
    if (!IsErrorReply(result.reply, kTooManyPagesChanged) && !was_too_slow)
      return whole.then(std::move(result), turn);
    std::make_shared<StagedRun>(deps, command, whole)->Begin(turn);
  };
}

bool StagedRun::IsLargeRestore(const CommandRow& row, Args args) {
  constexpr char kTypeOfStrings = 0;  // with which a payload begins
  return row.name == "restore" && args[3].size() > kUnstagedPayloadBytesMax &&
         args[3].front() != kTypeOfStrings;
}

StagedRun::StagedRun(const Deps& deps, std::shared_ptr<const Commands> command, Job job)
    : deps_(deps), command_(std::move(command)), job_(std::move(job)) {}

void StagedRun::Begin(const Turn& turn) {
  seen_.clear();
  tree_ = {deps_.clock.actor(), deps_.clock.Name(turn.now_ms)};
  const auto own_page = [&stripes = deps_.stripes, view = deps_.cluster.view()](
                            std::string_view name, uint8_t db) {
    std::string record_key;
    const uint32_t vnode = LocateKey(view->topology(), name, db | kPageFlag, &record_key);
    return view->IsReplica(vnode) ? LoadPage(stripes.OfVnode(vnode), record_key) : Record();
  };
  pages_.emplace(tree_, deps_.settings.page_bytes, own_page);
  ReadNextKey(turn);
}

void StagedRun::ReadNextKey(const Turn& turn, bool is_pruned) {
  seen_ms_ = turn.expiry_ms();
  if (seen_.size() == command_->keys.size()) return Run(turn);
  const RecordKeyFields key = *SplitRecordKey(command_->keys[seen_.size()]);
  const auto take = [this, is_pruned](std::vector<Record> records, const Turn& then) {
    // A merge would change pages of the source. Its primary stores it in a moment.
    if (NeedsMerge(records.front())) return BeginAnew(then);
    const Version* const live = NewestLive(records.front(), then.expiry_ms());
    if (live != nullptr && HasDetachedPages(live->kind, live->payload) &&
        !Sabotaged(deps_.settings.rules.prune_sources))
      return is_pruned ? BeginAnew(then) : PruneNextKey(CollectionHead::Of(*live).tree, then);
    seen_.push_back(std::move(records.front()));
    ReadNextKey(then);
  };
  ReadRecords({key.key}, key.db, take, turn);
}

// Otherwise the reaper would change the key meanwhile, and a copy would count pages that it lacks.
void StagedRun::PruneNextKey(const Dot& tree, const Turn& turn) {
  const RecordKeyFields key = *SplitRecordKey(command_->keys[seen_.size()]);
  const std::string page = AnchorOf(tree, key.key);
  const std::string_view args[] = {ReapRow().name, key.key, page};
  const auto go_on = [this, tree](std::string_view reply, const Turn& then) {
    reply == ":2\r\n" ? PruneNextKey(tree, then) : ReadNextKey(then, /*is_pruned=*/true);
  };
  Ask(LocateCommand(turn.topology(), {&ReapRow(), args, key.db}), go_on, turn);
}

void StagedRun::Run(const Turn& turn) {
  result_ = {};
  const std::shared_ptr<const ClusterView> view = deps_.cluster.view();
  Call call = deps_.calls.Make(0, &result_.lookups, turn);
  call.now_ms = seen_ms_;
  call.topology = &view->topology();
  call.events = &result_.events;  // somebody may subscribe before it ends
  call.pages = &*pages_;
  call.made_pages_max = kComputedPagesMax;
  deps_.waits.UntilComputed([self = shared_from_this(), view, call] { self->RunOnWorker(call); },
                            [self = shared_from_this()](const Turn& then) { self->OnRan(then); },
                            turn);
}

void StagedRun::RunOnWorker(Call call) {
  SharedDrafts drafts(deps_.settings.rules, call.now_ms);
  for (size_t i = 0; i < seen_.size(); ++i) drafts.Add(command_->keys[i], seen_[i]);
  pages_->BeginRun();
  drafts.Run(*command_, call, {}, &result_.reply);
  if (pages_->missed() > 0) return;
  for (size_t i = 0; i < seen_.size(); ++i) {
    const ValueView* const value = drafts[i].value();
    if (value == nullptr || CollectionHead::Of(value->kind, value->payload).tree != tree_) continue;
    result_.made = i;
    pages_->EndRuns(drafts[i].pages());
  }
  result_.changes = drafts.TakeChanges();
}

// Without a new tree the keys have changed since the command was found too large.
void StagedRun::OnRan(const Turn& turn) {
  if (pages_->missed() > 0) return FetchForRun(turn);
  if (result_.made.has_value()) return MakeAnchor(turn);
  // Several keys were read at different moments, so another error may never have been true.
  const bool has_failed = seen_.size() == 1 && result_.reply.starts_with('-');
  if (has_failed || IsErrorReply(result_.reply, kTooManyPagesChanged) ||
      IsErrorReply(result_.reply, kTooManyPagesRead))
    return Refuse({.reply = result_.reply}, turn);
  RunUnstaged(/*as_multi=*/false, turn);
}

void StagedRun::FetchForRun(const Turn& turn) {
  Fetch(&StagedRun::FetchForRun, &StagedRun::Run, turn);
}

void StagedRun::Fetch(Step next, Step last, const Turn& turn) {
  const std::vector<StagedPages::Wanted> wanted = pages_->TakeWanted();
  if (wanted.empty()) return (this->*last)(turn);
  std::vector<std::string_view> names;
  names.reserve(wanted.size());
  for (const StagedPages::Wanted& page : wanted) names.push_back(page.name);
  const auto take = [this, wanted, next](const std::vector<Record>& records, const Turn& then) {
    for (size_t i = 0; i < wanted.size(); ++i) {
      if (!pages_->OnFetched(wanted[i], records[i])) return BeginAnew(then);
    }
    (this->*next)(then);
  };
  ReadRecords(names, wanted.front().db | kPageFlag, take, turn);
}

// This write is not retried: a late duplicate could restore an anchor that the reaper has deleted.
void StagedRun::MakeAnchor(const Turn& turn) {
  const RecordKeyFields owner = *SplitRecordKey(command_->keys[result_.made.value_or(0)]);
  owner_ = owner.key;
  page_db_ = owner.db | kPageFlag;
  anchor_ = AnchorOf(tree_, owner_);
  const auto go_on = [this](std::string_view, const Turn& then) { WriteBatch(then); };
  Ask(ChangeOfAnchor(AnchorUntil(turn.time_ms + deps_.settings.decide_ms), turn), go_on, turn,
      kAsksMax);
}

void StagedRun::WriteBatch(const Turn& turn) {
  const StagedPages::Batch batch = pages_->TakeBatch();
  if (batch.empty()) return Fetch(&StagedRun::WriteBatch, &StagedRun::ReadAnchor, turn);
  const std::string until_ms = std::to_string(turn.time_ms + deps_.settings.decide_ms);
  std::deque<std::string> names;
  std::vector<std::string_view> args = {StageRow().name, anchor_, until_ms};
  for (const auto& [number, bytes] : batch) {
    args.push_back(names.emplace_back(PageName{tree_, number, owner_}.Encode()));
    args.push_back(bytes);
  }
  const auto go_on = [this, pages = batch.size()](std::string_view reply, const Turn& then) {
    if (reply != ":1\r\n") return BeginAnew(then);
    deps_.counters.NoteStaged(pages);
    WriteBatch(then);
  };
  Ask(LocateCommand(turn.topology(), {&StageRow(), args, page_db_}), go_on, turn);
}

// A flush between the tree's timestamp and the anchor's write deletes the tree, but not the anchor.
void StagedRun::ReadAnchor(const Turn& turn) {
  const auto go_on = [this](const std::vector<Record>& records, const Turn& then) {
    const bool is_there = NewestLive(records.front(), then.time_ms) != nullptr &&
                          tree_.time > deps_.flushes.flushed(WithoutPageFlag(page_db_));
    is_there ? Commit(records.front(), then) : BeginAnew(then);
  };
  ReadRecords({anchor_}, page_db_, go_on, turn);
}

void StagedRun::Commit(const Record& anchor, const Turn& turn) {
  std::deque<std::string> bytes;
  std::deque<std::array<std::string_view, 3>> args;
  std::vector<Request::Command> writes;
  const auto write = [&](std::string_view name, uint8_t db, const Change& change) {
    args.push_back({ChangeRow().name, name, bytes.emplace_back(BytesOf(change))});
    writes.push_back({&ChangeRow(), args.back(), db});
  };
  write(anchor_, page_db_, Change::Delete());
  std::vector<Request::Watch> watches = {
      {anchor_, page_db_, WatchedState::Of(anchor, turn.time_ms)}};
  for (size_t i = 0; i < seen_.size(); ++i) {
    const RecordKeyFields key = *SplitRecordKey(command_->keys[i]);
    if (DependsOn(i)) watches.push_back({key.key, key.db, WatchedState::Of(seen_[i], seen_ms_)});
    if (result_.changes[i].what != Change::What::kNone) write(key.key, key.db, result_.changes[i]);
  }
  const auto end = [self = shared_from_this()](JobResult&& result, const Turn& then) {
    self->OnCommitted(std::move(result), then);
  };
  const auto all = LocateCommands(turn.topology(), writes, watches, true, 2);
  std::make_shared<CompoundExecutor>(deps_.compound_executor, Part(all, end, turn))->Run(turn);
}

// A command that has overwritten one value would overwrite any, so that key may change meanwhile.
bool StagedRun::DependsOn(size_t key) const {
  if (Sabotaged(deps_.settings.rules.watch_sources)) return false;
  if (key != result_.made || NewestLive(seen_[key], seen_ms_) == nullptr) return true;
  return std::ranges::count(command_->list.front().keys, key) > 1;  // it is a source, too
}

void StagedRun::OnCommitted(JobResult&& result, const Turn& turn) {
  if (result.reply == "*-1\r\n") return BeginAnew(turn);
  if (!result.reply.starts_with('*')) {
    DropAnchor(turn);
    return job_.then(std::move(result), turn);
  }
  deps_.events.TellEvents(result_.events, job_.writer, turn.loop, turn.out);
  job_.then({Outcome::kDone, result.after, std::move(result_.reply), result_.lookups}, turn);
}

void StagedRun::Ask(const std::shared_ptr<const Commands>& commands, const OnReply& then,
                    const Turn& turn, uint32_t tries) {
  const auto hear = [self = shared_from_this(), commands, then, tries](JobResult&& result,
                                                                       const Turn& later) {
    if (!result.reply.starts_with('-')) return then(result.reply, later);
    if (self->TriesAgain(result, tries, later)) self->Ask(commands, then, later, tries + 1);
  };
  deps_.router.Send(Part(commands, hear, turn), {.when_durable = true}, turn);
}

void StagedRun::ReadRecords(const std::vector<std::string_view>& names, uint8_t db,
                            const OnRecords& then, const Turn& turn) {
  RecordFetch fetch{.record_keys = std::vector<std::string>(names.size()), .when_durable = true};
  for (size_t i = 0; i < names.size(); ++i)
    LocateKey(turn.topology(), names[i], db, &fetch.record_keys[i]);
  TryFetch(fetch, then, turn, 0);
}

void StagedRun::TryFetch(const RecordFetch& fetch, const OnRecords& then, const Turn& turn,
                         uint32_t tries) {
  const auto hear = [self = shared_from_this(), fetch, then, tries](FetchedRecords&& fetched,
                                                                    const Turn& later) {
    if (!fetched.failure.has_value()) return then(std::move(fetched.records), later);
    if (self->TriesAgain(*fetched.failure, tries, later))
      self->TryFetch(fetch, then, later, tries + 1);
  };
  FetchRecords(deps_.record_fetch, Part(command_, nullptr, turn), fetch, hear, turn);
}

// If it returns false, it has failed the command.
bool StagedRun::TriesAgain(const JobResult& result, uint32_t tries, const Turn& turn) {
  const bool lacks_quorum = result.outcome == Outcome::kUnknown || result.failure.lacks_quorum();
  if (lacks_quorum && tries + 1 < kAsksMax) return true;
  // Whatever the outcome of that step, the client's keys are unchanged.
  Refuse(
      lacks_quorum ? JobResult::Failed(Failure::NoQuorum(0, job_.WriteNeed(*turn.view))) : result,
      turn);
  return false;
}

std::shared_ptr<const Commands> StagedRun::ChangeOfAnchor(const Change& change,
                                                          const Turn& turn) const {
  const std::string bytes = BytesOf(change);
  const bool needs_room = change.what == Change::What::kPut && command_->AddsData();
  const CommandRow& row = needs_room ? AddRow() : ChangeRow();
  const std::string_view args[] = {row.name, anchor_, bytes};
  return LocateCommand(turn.topology(), {&row, args, page_db_});
}

// Each step has a request timeout of its own.
Job StagedRun::Part(std::shared_ptr<const Commands> commands, Job::Then then,
                    const Turn& turn) const {
  Job part = job_.Part(std::move(commands), std::move(then));
  ExtendDeadline(&part.deadline_ms, turn);
  part.consistency.strict = true;
  part.consistency.context.reset();
  return part;
}

// If that fails, the reaper waits for the anchor's deadline.
void StagedRun::DropAnchor(const Turn& turn) {
  if (anchor_.empty()) return;
  deps_.router.SendOwn(
      ChangeOfAnchor(Change::Delete(), turn), {}, [](JobResult&&, const Turn&) {}, turn);
  anchor_.clear();
}

void StagedRun::BeginAnew(const Turn& turn) {
  DropAnchor(turn);
  if (++tries_ > kStagedTriesMax)
    return Refuse(JobResult::Failed({FailureReason::kSourceChanging}), turn);
  // MOVE has been tried as a script, which may change as much.
  const bool tries_multi =
      tries_ == 1 && job_.commands == command_ && command_->list.front().row->name != "restore";
  tries_multi ? RunUnstaged(/*as_multi=*/true, turn) : Begin(turn);
}

void StagedRun::RunUnstaged(bool as_multi, const Turn& turn) {
  const auto hear = [self = shared_from_this(), as_multi](JobResult&& result, const Turn& then) {
    if (as_multi && result.reply.starts_with('*'))
      result.reply = std::string(ReplyElements(result.reply).front());
    if (IsErrorReply(result.reply, kTooManyPagesChanged)) return self->BeginAnew(then);
    self->job_.then(std::move(result), then);
  };
  Job part = Part(job_.commands, hear, turn);
  if (as_multi) {
    const Commands::Command& only = command_->list.front();
    const Request::Command command{only.row, only.args.args(), only.db};
    part.commands = LocateCommands(turn.topology(), {&command, 1}, {}, true, command_->protocol);
  }
  std::make_shared<CompoundExecutor>(deps_.compound_executor, std::move(part))->Run(turn);
}

void StagedRun::Refuse(const JobResult& result, const Turn& turn) {
  DropAnchor(turn);
  job_.then(result.AsRefusal(), turn);
}

}  // namespace kindred
