#include "coordinator/query_run.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/number.h"
#include "command/table.h"
#include "coordinator/keyspace.h"
#include "loop/loop_view.h"
#include "script/script_context.h"

namespace kindred {
namespace {

constexpr uint64_t kListingStepMin = 1000;     // keys that are examined to extend a listing,
constexpr uint64_t kListingPageMax = 4000;     // and by one SCAN
constexpr uint64_t kPageMatchesMax = 200'000;  // tests of a name against a pattern, on the loop

}  // namespace

QueryRun::QueryRun(const Deps& deps, const Job& job, std::shared_ptr<ScriptQueries> queries,
                   Then then)
    : deps_(deps),
      consistency_(job.consistency),
      caller_(job.caller),
      queries_(std::move(queries)),
      then_(std::move(then)) {
  if (queries_->size() > ScriptQueries::kQueriesMax) result_ = JobResult::Rejected(kScriptTooLarge);
}

// A loop rather than a chain of calls, as replies may come at once.
void QueryRun::Run(const Turn& turn) {
  if (is_stepping_) return;
  while (!waits_) {
    const bool is_done =
        range_.examine == 0 && queries_->open_ranges.empty() && queries_->open_commands.empty();
    if (is_done || result_.failure) return then_(JobResult(result_), turn);
    is_stepping_ = true;
    Step(turn);
    is_stepping_ = false;
  }
}

void QueryRun::Step(const Turn& turn) {
  if (range_.examine > 0) return ReadPage(turn);
  queries_->open_ranges.empty() ? RunCommand(turn) : BeginRange(turn);
}

void QueryRun::Ask(Args args, uint8_t db, OnReply on_reply, const Turn& turn) {
  const Request request{.row = deps_.commands.Find(args[0]),
                        .args = args,
                        .db = db,
                        .consistency = &consistency_,
                        .cluster_face = queries_->cluster_face,
                        .deadline_ms = turn.DeadlineMs(turn.timeout_ms),
                        .lists_doubtful = lists_doubtful_};
  const auto hear = [self = shared_from_this(), on_reply](
                        const std::string& bytes, const Failure& failure, const Turn& then) {
    ReplyNode reply;
    const bool is_reply = ParseReply(bytes, &reply).ok();
    if (!is_reply || reply.type == ReplyNode::Type::kError) {
      self->result_ = is_reply ? JobResult{.reply = bytes, .failure = failure}.AsRefusal()
                               : JobResult::Rejected(kScriptTooLarge);
    } else {
      ((*self).*on_reply)(reply, bytes, then);
    }
    self->waits_ = false;
    self->Run(then);
  };
  waits_ = true;
  deps_.keyspace.Submit(request, turn, hear);
}

uint64_t QueryRun::KeysToExamine(const ScriptQueries::Range& range) const {
  const KeyListing& listing = queries_->listings[range.filter];
  if (listing.KnownUntil(range.from) > range.from) return 0;
  // A script that begins at a cursor mostly reads one page, and leaves the next to its next call.
  const bool is_one_page = listing.examined() == 0 && range.from != 0 && range.examine > 1;
  return std::max({range.examine, is_one_page ? 0 : kListingStepMin, 3 * listing.examined()});
}

void QueryRun::BeginRange(const Turn& turn) {
  range_ = *queries_->open_ranges.begin();
  range_.examine = KeysToExamine(range_);
  listings_.clear();
  listings_by_pattern_ = {};
  const uint8_t first_db = range_.filter.db;
  lists_doubtful_ = queries_->rewritten_dbs.contains(first_db);
  const bool joins_dbs = lists_doubtful_ && (turn.view->is_alone() ||
                                             turn.view->peer_version() >= kExactKeyspaceVersion);
  std::erase_if(queries_->open_ranges, [&](const ScriptQueries::Range& range) {
    const uint8_t db = range.filter.db;
    const bool fits_db = db == first_db || (joins_dbs && queries_->rewritten_dbs.contains(db));
    if (range.from != range_.from || !fits_db || range.filter.type != range_.filter.type ||
        KeysToExamine(range) != range_.examine)
      return false;
    if (db != first_db) range_.filter.db = ScanAsk::kEveryDb;
    auto& [filter, listing] = *queries_->listings.find(range.filter);
    // The ranges of one listing are neighbours.
    if (listings_.empty() || listings_.back() != &listing)
      listings_by_pattern_.Add(filter.pattern, {db, listings_.emplace_back(&listing)});
    return true;
  });
  if (listings_.size() > 1)
    range_.filter.pattern = std::string(listings_by_pattern_.CommonPrefix()) + "*";
}

uint64_t QueryRun::PageKeys() const {
  return std::min({range_.examine, kListingPageMax,
                   kPageMatchesMax / listings_by_pattern_.most_with_one_prefix()});
}

void QueryRun::ReadPage(const Turn& turn) {
  const std::string cursor = std::to_string(range_.from);
  const std::string count = std::to_string(PageKeys());
  const KeyFilter& filter = range_.filter;
  std::vector<std::string_view> args = {"scan", cursor, "count", count, "match", filter.pattern};
  if (!filter.type.empty()) args.insert(args.end(), {"type", filter.type});
  Ask(args, filter.db, &QueryRun::OnPage, turn);
}

void QueryRun::OnPage(const ReplyNode& page, std::string_view, const Turn& turn) {
  for (const ReplyNode& key : page.items.at(1).items) {
    const bool has_db = range_.filter.db == ScanAsk::kEveryDb;
    const uint8_t db = has_db ? static_cast<uint8_t>(key.text.front()) : range_.filter.db;
    const std::string_view name = std::string_view(key.text).substr(has_db ? 1 : 0);
    listings_by_pattern_.ForEachMatch(name, [&](const auto& each) {
      if (each.first == db)
        each.second->AddKey(CursorOfKey(turn.topology(), name), std::string(name));
    });
  }
  const auto next = static_cast<uint64_t>(ParseInt64(page.items.at(0).text).value_or(0));
  const uint64_t examined = PageKeys();
  uint64_t known = kCursorEnd;
  for (KeyListing* listing : listings_) {
    listing->AddRange(range_.from, next == 0 ? kCursorEnd : next, examined);
    known = std::min(known, listing->KnownUntil(range_.from));
  }
  range_.from = known;
  range_.examine = known == kCursorEnd ? 0 : range_.examine - examined;
  if (queries_->ListedKeys() > kScriptKeysMax) result_ = JobResult::Rejected(kScriptTooLarge);
}

void QueryRun::RunCommand(const Turn& turn) {
  const ScriptQueries::Command& command = *queries_->open_commands.begin();
  const std::vector<std::string_view> args(command.args.begin(), command.args.end());
  if (args[0] == "dbsize") return Ask(args, command.db, &QueryRun::OnCommand, turn);
  if (caller_ == nullptr && args[0] == "_audit") return OnCommand({}, {}, turn);
  if (caller_ == nullptr || caller_->run == nullptr) {
    result_ =
        JobResult::Rejected("ERR the script needs its client, which has gone; nothing was done");
    return;
  }
  std::string bytes;
  ReplyWriter reply(&bytes, command.protocol);
  deps_.view.WithinTurn([&] { caller_->run(args, reply, turn.now_ms); });
  OnCommand({}, bytes, turn);
}

void QueryRun::OnCommand(const ReplyNode&, std::string_view bytes, const Turn&) {
  auto command = queries_->open_commands.extract(queries_->open_commands.begin());
  queries_->replies.emplace(std::move(command.value()), bytes);
}

}  // namespace kindred
