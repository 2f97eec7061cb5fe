#include "scatter/search_run.h"

#include <algorithm>

#include "base/check.h"
#include "base/hash.h"
#include "fmt/format.h"
#include "indexing/own_documents.h"
#include "request/document_command.h"
#include "scatter/cursor_ids.h"

namespace kindred {

namespace {

constexpr size_t kBytesOnLoopMax = size_t{32} << 10;  // more is parsed or merged on a worker
constexpr size_t kShortBytesMax = size_t{1} << 20;
constexpr size_t kAnswersBytesMax = size_t{512} << 20;
// So many request timeouts a search waits for its index to be built.
constexpr uint64_t kBuildTimeoutsMax = 10;
constexpr uint64_t kAskPrimaryAgainMsMax = 100;

JobResult RejectedFor(const absl::Status& status) {
  return JobResult::Rejected(std::string(status.message()));
}

}  // namespace

void SearchRun::Work::Parse() {
  auto parsed = search::Search::Parse(index, command.Views(), round);
  status = parsed.status();
  if (parsed.ok()) search = *std::move(parsed);
}

void SearchRun::Work::Merge() { ReplyUnless(search->Merge(std::exchange(answers, {}))); }

void SearchRun::Work::Supply() {
  std::vector<std::optional<search::Document>> read;
  read.reserve(documents.size());
  for (std::string& each : documents) read.push_back(DocumentOfReply(std::exchange(each, {})));
  ReplyUnless(search->Supply(std::move(read)));
}

void SearchRun::Work::ReplyUnless(absl::StatusOr<search::Demand> demanded) {
  status = demanded.status();
  if (!demanded.ok()) return;
  demand = *std::move(demanded);
  if (!replies) {
    demand.keys = search->TakeKeys();
  } else if (demand.empty()) {
    ReplyWriter writer(&reply, command.protocol, command.reply_bytes_max);
    search->Reply(context, writer);
    writer.Finish();
  } else if (!demand.needs_round) {
    return;
  }
  search = nullptr;  // a large one takes long to free
}

SearchRun::SearchRun(const Deps& deps, SearchCommand command, Job::Then then, OnKeys on_keys)
    : deps_(deps),
      then_(std::move(then)),
      on_keys_(std::move(on_keys)),
      work_(std::make_shared<Work>()) {
  work_->command = std::move(command);
  work_->replies = on_keys_ == nullptr;
}

SearchRun::~SearchRun() { CancelQuestions(); }

void SearchRun::Begin(const Turn& turn) {
  if (begun_ms_ == 0) begun_ms_ = turn.now_ms;
  const SearchCommand& command = work_->command;
  const auto index = deps_.node.indexes.Current()->catalogs[command.db].Find(command.index_name());
  const absl::Status status =
      index.ok() ? command.CheckAccess(deps_.node.indexes, **index, on_keys_ != nullptr)
                 : index.status();
  if (!status.ok()) return End(RejectedFor(status), turn);
  work_->index = *index;
  work_->answers.clear();
  const Rules& rules = deps_.node.settings.rules;
  work_->round = {rounds_, !Sabotaged(rules.rank_fetched), !Sabotaged(rules.fill_pages)};
  answer_bytes_ = document_bytes_ = 0;
  size_t bytes = 0;
  for (const std::string& arg : command.args) bytes += arg.size() + 1;
  Compute(&Work::Parse, bytes, &SearchRun::AskAll, turn);
}

// An aggregate's expressions, or the paths of RETURN, may take long on few bytes.
void SearchRun::Compute(void (Work::*task)(), size_t bytes, Next next, const Turn& turn) {
  const auto go_on = [weak = weak_from_this(), next](const Turn& then) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->work_->status.ok() ? (*self.*next)(then)
                             : self->End(RejectedFor(self->work_->status), then);
  };
  work_->context.elapsed_ms = turn.now_ms - begun_ms_ + 1;  // rounded up
  const bool is_light = task == &Work::Parse || work_->search->is_light();
  if (bytes > kBytesOnLoopMax || !is_light) {
    return deps_.workers.Run(
        bytes > kShortBytesMax ? SearchWorkers::kMedium : SearchWorkers::kShort,
        [work = work_, task](SearchWorkers::Seat&) { (*work.*task)(); }, go_on, turn);
  }
  (*work_.*task)();
  go_on(turn);
}

// --- the first phase

void SearchRun::AskAll(const Turn& turn) {
  if (const std::optional<uint64_t> cursor = work_->search->used_cursor())
    return Ask({{OwnerOfCursor(*turn.view, *cursor), {}}}, turn);
  if (work_->search->opens_cursor()) {
    const std::string unique =
        fmt::format("{} {} {}", turn.time_ms, turn.loop, deps_.node.ids.Next());
    work_->context.cursor_id = NewCursorId(*turn.view, Hash64(unique));
  }
  Ask(deps_.exchange.Primaries(*turn.view), turn);
}

// An answer may come at once, so all questions are noted first.
void SearchRun::Ask(const SearchExchange::VnodesByPeer& primaries, const Turn& turn) {
  std::vector<std::pair<Peer, SearchAsk>> asks;
  for (const auto& [peer, vnodes] : primaries) {
    const uint64_t id = deps_.node.ids.Next();
    asked_[id] = vnodes;
    asks.emplace_back(
        peer, SearchAsk{id, work_->command.db, work_->index->id, work_->index->revision,
                        static_cast<uint32_t>(work_->search->timeout_ms()), work_->command.args,
                        vnodes, 0, work_->round.number});
  }
  const auto hear = [weak = weak_from_this()](SearchTell&& tell, uint64_t after, const Turn& then) {
    if (const auto self = weak.lock()) self->OnTell(std::move(tell), after, then);
  };
  for (auto& [peer, ask] : asks) {
    if (asked_.contains(ask.id))
      deps_.exchange.Ask(peer, std::move(ask), work_->search, hear, turn);
  }
}

void SearchRun::OnTell(SearchTell&& tell, uint64_t after, const Turn& turn) {
  using What = SearchTell::What;
  const auto asked = asked_.extract(tell.id);
  CHECK(!asked.empty());
  if (tell.what == What::kError) return End(JobResult::Rejected(tell.bytes), turn);
  // A second question might skip the rows of a lost answer.
  if (tell.what != What::kAnswer && work_->search->used_cursor())
    return End(JobResult::Rejected("Cursor not found: its node does not answer"), turn);
  if (tell.what == What::kAnswer) {
    after_ = std::max(after_, after);
    answer_bytes_ += work_->answers.emplace_back(std::move(tell.bytes)).size();
    if (answer_bytes_ > kAnswersBytesMax)
      return End(JobResult::Rejected("ERR the search has more than 512 MiB of partial results"),
                 turn);
  } else if (!Sabotaged(deps_.node.settings.rules.search_all)) {
    if (unanswered_.empty())
      again_ms_ = turn.now_ms + std::min((turn.now_ms - begun_ms_) / 4, kAskPrimaryAgainMsMax);
    unanswered_.insert(unanswered_.end(), asked.mapped().begin(), asked.mapped().end());
    is_building_ = tell.what == What::kBuilding;
  }
  if (asked_.empty() && unanswered_.empty())
    Compute(&Work::Merge, answer_bytes_, &SearchRun::MeetDemand, turn);
}

void SearchRun::OnTick(const Turn& turn) {
  if (!unanswered_.empty() && turn.now_ms >= again_ms_) AskAgain(turn);
}

void SearchRun::AskAgain(const Turn& turn) {
  std::ranges::sort(unanswered_);
  const auto index =
      deps_.node.indexes.Current()->catalogs[work_->command.db].FindById(work_->index->id);
  const bool has_joined = unanswered_.back() >= turn.topology().vnode_count();
  if (index == nullptr || index->revision != work_->index->revision || has_joined) {
    CancelQuestions();
    return Begin(turn);
  }
  if (auto reason = ReasonToGiveUp(turn)) return End(*std::move(reason), turn);
  SearchExchange::VnodesByPeer primaries;
  for (uint32_t vnode : std::exchange(unanswered_, {}))
    primaries[deps_.node.router.PrimaryOf(vnode, *turn.view)].push_back(vnode);
  Ask(primaries, turn);
}

// Without a majority it waits for one timeout only. With one it has the ceiling of every request:
// under overload, the primaries' comparisons alone can take many timeouts.
std::optional<JobResult> SearchRun::ReasonToGiveUp(const Turn& turn) const {
  const ClusterView& view = *turn.view;
  const uint64_t timeout_ms = turn.timeout_ms + view.extra_timeout_ms();
  const uint64_t since_ms = begun_ms_ + deps_.node.timeout_extension.MoreMs(turn.now_ms);
  if (turn.now_ms < since_ms + timeout_ms) return {};
  const int need = static_cast<int>(view.ReplicasOf(unanswered_.front()).Majority());
  for (uint32_t vnode : unanswered_) {
    const ReplicaSet& replicas = view.ReplicasOf(vnode);
    const PeerList alive = view.AliveOf(replicas);
    if (replicas.IsMajority(alive) || (!view.cuts().empty() && view.HasWayAround(vnode))) continue;
    return JobResult::Failed(
        Failure::ReadTimeout(std::min(static_cast<int>(alive.size()), need - 1), need));
  }
  const uint64_t timeouts =
      is_building_ ? kBuildTimeoutsMax : deps_.node.settings.request_timeouts_max;
  if (turn.now_ms < since_ms + timeouts * timeout_ms) return {};
  if (is_building_)
    return JobResult::Rejected(
        "TRYAGAIN the index is still being built; FT.INFO shows the progress");
  return JobResult::Failed(Failure::ReadTimeout(0, need));
}

// --- the second phase

void SearchRun::MeetDemand(const Turn& turn) {
  // Every vnode has answered.
  CHECK(asked_.empty());
  CHECK(unanswered_.empty());
  if (on_keys_ != nullptr) return on_keys_(std::move(work_->demand.keys), turn);
  if (work_->demand.empty()) return Answer(turn);
  if (!work_->demand.needs_round) return Fetch(turn);
  ++rounds_;
  Begin(turn);
}

void SearchRun::Fetch(const Turn& turn) {
  const auto go_on = [weak = weak_from_this()](KeyCommands::Result&& result, const Turn& then) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    if (result.failure.has_value()) return self->End(*std::move(result.failure), then);
    self->after_ = std::max(self->after_, result.after);
    self->work_->documents = std::move(result.replies);
    self->document_bytes_ += result.bytes;
    self->Compute(&Work::Supply, self->answer_bytes_ + self->document_bytes_,
                  &SearchRun::MeetDemand, then);
  };
  KeyCommands::Run(deps_.node,
                   {DocumentRow(), work_->command.db, work_->command.connection, document_bytes_},
                   std::move(work_->demand.keys), go_on, turn);
}

void SearchRun::Answer(const Turn& turn) {
  std::optional<search::Cursor>& cursor = work_->context.cursor;
  if (cursor) {
    const absl::Status status = deps_.node.indexes.cursors().Open(
        work_->index->id, work_->context.cursor_id, *std::move(cursor), turn.now_ms);
    if (!status.ok()) return End(RejectedFor(status), turn);
  }
  End({Outcome::kDone, after_, std::move(work_->reply)}, turn);
}

void SearchRun::End(JobResult&& result, const Turn& turn) {
  CancelQuestions();
  then_(std::move(result), turn);
}

void SearchRun::CancelQuestions() {
  for (const auto& [id, vnodes] : std::exchange(asked_, {})) deps_.exchange.Cancel(id);
  unanswered_.clear();
}

}  // namespace kindred
