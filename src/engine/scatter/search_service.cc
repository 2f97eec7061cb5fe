#include "scatter/search_service.h"

#include <set>

#include "base/check.h"
#include "command/handler_tools.h"
#include "indexing/indexer.h"
#include "request/internal_commands.h"
#include "scatter/catalog_change.h"
#include "scatter/search_run.h"
#include "scatter/stamps.h"

namespace kindred {

namespace {

constexpr size_t kDeletedKeysAtOnce = 100'000;

std::unique_ptr<Indexer> NewIndexer(const SearchDeps& deps) {
  return std::make_unique<Indexer>(Indexer::Deps{deps.settings.rules, deps.store, deps.stripes,
                                                 deps.cluster, deps.disk, deps.calls.pages(),
                                                 deps.pacer, deps.indexes, deps.waits});
}

bool DeletesDocuments(const Request& request) {
  return request.row->name == "ft.dropindex" && request.args.size() == 3 &&
         SameWord(request.args[2], "dd");
}

void SweepCursors(Indexes& indexes, uint64_t now_ms) {
  std::set<uint64_t> ids;  // read only if there is a cursor
  indexes.cursors().Sweep(now_ms, [&](uint64_t id) {
    if (ids.empty()) {
      const auto snapshot = indexes.Current();
      for (const DbIndex& each : snapshot->catalogs.All()) ids.insert(each.definition->id);
    }
    return ids.contains(id);
  });
}

}  // namespace

SearchService::SearchService(const SearchDeps& deps, uint32_t loop)
    : deps_(deps),
      indexer_(loop == 0 ? NewIndexer(deps_) : nullptr),
      workers_(std::make_unique<SearchWorkers>(deps_.waits, deps_.indexes.counters(),
                                               deps_.settings.loops)),
      checks_(std::make_unique<VnodeChecks>(deps_)),
      exchange_(std::make_unique<SearchExchange>(PrimarySearch::Deps{deps_, *checks_, *workers_})) {
}

SearchService::~SearchService() = default;

uint64_t SearchService::Submit(const Request& request, const Turn& turn) {
  CHECK(request.args.size() > 1);
  const uint64_t id = deps_.ids.Next();
  SearchCommand command = SearchCommand::Of(request);
  if (DeletesDocuments(request)) {
    DropWithDocuments(id, command, turn);
  } else if ((request.row->flags & kFlagWrite) != 0) {
    deps_.roster_changes.Submit(id, ChangeOfCatalog(deps_, std::move(command), turn), turn);
  } else {
    const auto run = std::make_shared<SearchRun>(SearchRun::Deps{deps_, *exchange_, *workers_},
                                                 std::move(command), ReplyTo(id));
    runs_[id] = run;
    run->Begin(turn);
  }
  return id;
}

// The index goes last, so that the command can be repeated if it is interrupted.
void SearchService::DropWithDocuments(uint64_t id, const SearchCommand& drop, const Turn& turn) {
  SearchCommand find = drop;
  find.args = {"FT.SEARCH", drop.args[1], "*",
               "NOCONTENT", "TIMEOUT",    "0",
               "LIMIT",     "0",          std::to_string(kDeletedKeysAtOnce)};
  const auto on_keys = [this, id, drop](std::vector<std::string> keys, const Turn& then) {
    Delete(id, drop, std::move(keys), then);
  };
  const auto run = std::make_shared<SearchRun>(SearchRun::Deps{deps_, *exchange_, *workers_},
                                               std::move(find), ReplyTo(id), on_keys);
  runs_[id] = run;
  run->Begin(turn);
}

void SearchService::Delete(uint64_t id, const SearchCommand& drop, std::vector<std::string> keys,
                           const Turn& turn) {
  const auto go_on = [this, id, drop](KeyCommands::Result&& result, const Turn& then) {
    if (runs_.erase(id) == 0) return;
    if (result.failure.has_value()) return ReplyTo(id)(*std::move(result.failure), then);
    if (result.replies.size() == kDeletedKeysAtOnce) return DropWithDocuments(id, drop, then);
    deps_.roster_changes.Submit(id, ChangeOfCatalog(deps_, drop, then), then);
  };
  KeyCommands::Run(deps_, {*NodeCommands().Find("del"), drop.db, drop.connection}, std::move(keys),
                   go_on, turn);
}

Job::Then SearchService::ReplyTo(uint64_t id) {
  return [this, id](JobResult&& result, const Turn& turn) {
    turn.out->replies.push_back({id, result.after, std::move(result.reply), {}, result.failure});
    runs_.erase(id);
  };
}

void SearchService::Abandon(uint64_t id) { runs_.erase(id); }

void SearchService::OnAsk(Peer from, LinkId link, SearchAsk&& ask, const Turn& turn) {
  exchange_->OnAsk(from, link, std::move(ask), turn);
}

void SearchService::OnAsk(LinkId link, const StampAsk& ask, const Turn& turn) {
  if (ask.items.size() > turn.topology().vnode_count()) return;
  Answered answered = TellStamps(deps_, ask, *turn.view);
  turn.out->answers.push_back({link, answered.after, std::move(answered.message)});
}

void SearchService::OnTell(Peer from, StampTell&& tell, const Turn& turn) {
  checks_->OnTell(from, std::move(tell), turn);
}

bool SearchService::OnRangeTell(Peer from, const RangeTell& tell, const Turn& turn) {
  if ((tell.id & SlotComparison::kIdBit) == 0) return false;
  checks_->OnRangeTell(from, tell, turn);
  return true;
}

void SearchService::OnNews(Peer from, const IndexerNews& news, const Turn& turn) {
  if (indexer_ != nullptr && turn.view->IsMember(from))
    indexer_->back_pressure().OnNews(from, news, turn.now_ms);
}

void SearchService::OnLinkDown(Peer peer, const Turn& turn) { checks_->OnLinkDown(peer, turn); }

void SearchService::OnTick(const Turn& turn) {
  if (indexer_ != nullptr) {
    indexer_->OnTick(turn);
    SweepCursors(deps_.indexes, turn.now_ms);
  }
  workers_->OnTick(turn);
  checks_->OnTick(turn);
  exchange_->OnTick(turn);
  std::vector<std::shared_ptr<SearchRun>> runs;  // each may end
  runs.reserve(runs_.size());
  for (const auto& [id, run] : runs_) runs.push_back(run);
  for (const auto& run : runs) run->OnTick(turn);
}

}  // namespace kindred
