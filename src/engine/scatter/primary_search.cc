#include "scatter/primary_search.h"

#include <algorithm>
#include <mutex>

#include "command/handler_tools.h"
#include "indexing/own_documents.h"
#include "indexing/stored_index.h"
#include "request/document_command.h"
#include "scatter/key_commands.h"
#include "scatter/stamps.h"

namespace kindred {

namespace {

// With more marked keys it is cheaper to wait for the indexer. But a query waits only so long,
// unless they are beyond the second bounds.
constexpr size_t kFewMarkedKeys = 512;
constexpr uint64_t kAwaitIndexerMs = 200;
constexpr size_t kMarkedKeysMax = 65'536;
constexpr size_t kMarkedBytesMax = size_t{64} << 20;
// So long FT.INFO waits for a build, too: clients take a small index for complete at once.
constexpr uint64_t kNewIndexMs = 500;

}  // namespace

PrimarySearch::PrimarySearch(const Deps& deps, SearchAsk ask,
                             std::shared_ptr<const search::Search> search, Then then)
    : node_(deps.node),
      checks_(deps.checks),
      workers_(deps.workers),
      ask_(std::move(ask)),
      search_(std::move(search)),
      then_(std::move(then)) {}

bool PrimarySearch::HasIndex() {
  indexes_ = node_.indexes.Current();
  index_ = indexes_->catalogs[ask_.db].FindById(ask_.index);
  return index_ != nullptr && index_->revision == ask_.revision;
}

void PrimarySearch::Begin(const Turn& turn) {
  using What = SearchTell::What;
  const uint32_t vnodes = turn.topology().vnode_count();
  const bool are_valid =
      ask_.args.size() > 1 && !ask_.vnodes.empty() && ask_.vnodes.back() < vnodes &&
      std::ranges::adjacent_find(ask_.vnodes, std::greater_equal()) == ask_.vnodes.end();
  if (!are_valid || !HasIndex() || !node_.clock.knows_time() || turn.view->has_left())
    return End(What::kAskAgain, {}, turn);
  const IndexBuild build = node_.indexes.BuildOf(index_->data_id());
  fraction_built_ = build.FractionOf(*index_);
  const bool is_new = turn.time_ms < MsOfTime(ask_.index) + kNewIndexMs;
  const bool needs_build = (is_new || !SameWord(ask_.args.front(), "ft.info")) &&
                           !Sabotaged(node_.settings.rules.await_build);
  if (needs_build && !build.CanAnswer(*index_, ask_.args)) return End(What::kBuilding, {}, turn);
  tenure_ = TenureOf(node_, ask_.vnodes, turn);
  view_ = node_.cluster.view();
  if (tenure_ == 0 || view_->epoch() != turn.view->epoch()) return End(What::kAskAgain, {}, turn);
  if (ask_.vnodes.size() < vnodes) {
    vnodes_.resize(vnodes);
    for (uint32_t vnode : ask_.vnodes) vnodes_[vnode] = true;
  }
  const auto go_on = [self = shared_from_this()](bool is_confirmed, const Turn& then) {
    self->checked_ms_ = then.now_ms;
    is_confirmed ? self->Evaluate(then) : self->End(What::kAskAgain, {}, then);
  };
  checks_.Check(ask_.vnodes, go_on, turn);
}

void PrimarySearch::Evaluate(const Turn& turn) {
  time_ms_ = turn.time_ms;
  marked_max_ = turn.now_ms < checked_ms_ + kAwaitIndexerMs ? kFewMarkedKeys : kMarkedKeysMax;
  const auto self = shared_from_this();
  workers_.Run(
      SearchWorkers::kShort, [self](SearchWorkers::Seat& seat) { self->Run(seat); },
      [self](const Turn& then) { self->OnEvaluated(then); }, turn);
}

void PrimarySearch::OnEvaluated(const Turn& turn) {
  using What = SearchTell::What;
  if (answer_.has_value()) {
    // The data of an index that was dropped meanwhile may have been missing.
    if (!HasIndex() || TenureOf(node_, ask_.vnodes, turn) != tenure_)
      return End(What::kAskAgain, {}, turn);
    if (!answer_->ok()) return End(What::kError, std::string(answer_->status().message()), turn);
    return End(What::kAnswer, **std::move(answer_), turn);
  }
  if (is_late_) return End(What::kAskAgain, {}, turn);
  if (has_marked_) return Fetch(turn);
  if (turn.now_ms > checked_ms_ + kAwaitIndexerMs + turn.timeout_ms)
    return End(What::kBuilding, {}, turn);
  node_.waits.UntilTick([self = shared_from_this()](const Turn& then) { self->Evaluate(then); });
}

void PrimarySearch::Fetch(const Turn& turn) {
  const auto go_on = [self = shared_from_this()](KeyCommands::Result&& result, const Turn& then) {
    if (result.failure.has_value()) return self->End(SearchTell::What::kAskAgain, {}, then);
    self->fetched_ = std::move(result.replies);
    self->Evaluate(then);
  };
  KeyCommands::Run(node_, {DocumentRow(), ask_.db}, {to_fetch_.begin(), to_fetch_.end()}, go_on,
                   turn);
}

// What shows here may not be durable yet.
void PrimarySearch::End(SearchTell::What what, std::string bytes, const Turn& turn) {
  const uint64_t after = what == SearchTell::What::kAnswer ? node_.store.last_sequence() : 0;
  then_({ask_.id, what, std::move(bytes)}, after, turn);
}

// The timeout leaves out the waits for replicas and for a worker.
void PrimarySearch::OnTick(const Turn& turn) {
  const uint64_t passed_ms = turn.now_ms - std::exchange(tick_ms_, turn.now_ms);
  const bool is_answering = is_answering_;
  if (std::exchange(was_answering_, is_answering) && is_answering) answering_ms_ += passed_ms;
  if (is_answering && answering_ms_ >= ask_.timeout_ms) is_late_ = true;
}

// --- on a worker, where a run may be ended and begun again

void PrimarySearch::Run(SearchWorkers::Seat& seat) {
  if (is_late_) return;
  if (!step_.has_value()) CollectUndecided();
  has_marked_ = has_marked_ || ReadMarked();
  if (!has_marked_ || fetched_.size() < to_fetch_.size()) return;
  auto reply = fetched_.begin();
  for (const std::string& key : std::exchange(to_fetch_, {}))
    direct_.push_back({key, DocumentOfReply(*reply++)});
  is_answering_ = true;
  Answer(seat);
  is_answering_ = false;
  if (seat.is_evicted()) return;
  node_.indexes.counters().direct_keys += direct_.size();
  direct_ = {};
}

bool PrimarySearch::IsWanted(std::string_view record_key) const {
  const RecordKeyFields fields = *SplitRecordKey(record_key);
  if (fields.db != ask_.db || !index_->Covers(fields.key)) return false;
  // The two slots differ for a record that was deleted before a change of `colocate`.
  return vnodes_.empty() || vnodes_[view_->topology().VnodeOf(fields.slot)] ||
         vnodes_[view_->topology().VnodeOf(view_->topology().SlotOf(fields.key))];
}

// A transaction is acknowledged before its shares show. One that shows meanwhile marks its keys, so
// the step is read last.
void PrimarySearch::CollectUndecided() {
  for (uint32_t i = 0; i < node_.stripes.size() && !Sabotaged(node_.settings.rules.read_undecided);
       ++i) {
    Stripe& stripe = node_.stripes[i];
    std::lock_guard lock(stripe.mutex());
    if (stripe.undecided().empty()) continue;
    stripe.undecided().ForRange({}, {}, [this](const std::string& key, const auto&) {
      if (IsWanted(key)) to_fetch_.insert(key.substr(kRecordKeyPrefixBytes));
    });
  }
  step_ = node_.stripes.index_backlog().step;
}

bool PrimarySearch::ReadMarked() {
  if (node_.stripes.index_backlog().marked == 0 || Sabotaged(node_.settings.rules.read_marked))
    return true;
  std::vector<std::string> keys;
  for (uint32_t i = 0; i < node_.stripes.size(); ++i) {
    std::lock_guard lock(node_.stripes[i].mutex());
    node_.stripes[i].stale().ForEachUpTo(*step_, [&](const std::string& key) {
      if (keys.size() <= marked_max_ && IsWanted(key))
        keys.push_back(key.substr(kRecordKeyPrefixBytes));
    });
    if (keys.size() > marked_max_) return false;
  }
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  OwnDocuments own(node_.stripes, node_.calls.pages(), indexes_->catalogs, view_->topology(),
                   time_ms_);
  std::vector<search::KeyedDocument> documents;
  size_t bytes = 0;
  for (std::string& key : keys) {
    if (to_fetch_.contains(key)) continue;
    if (bytes > kMarkedBytesMax) return false;
    OwnDocuments::Read read = own.Of(key, ask_.db);
    bytes += read.bytes;
    if (read.is_whole) {
      documents.push_back({std::move(key), std::move(read.document)});
    } else {
      to_fetch_.insert(std::move(key));
    }
  }
  direct_ = std::move(documents);
  return true;
}

void PrimarySearch::Answer(SearchWorkers::Seat& seat) {
  if (search_ == nullptr) {
    const std::vector<std::string_view> args(ask_.args.begin(), ask_.args.end());
    auto parsed = search::Search::Parse(index_, args, {ask_.round});
    if (!parsed.ok()) {
      answer_ = parsed.status();
      return;
    }
    search_ = *std::move(parsed);
  }
  const Rules& rules = node_.settings.rules;
  const Topology& topology = view_->topology();
  const auto accepts = [&](std::string_view key) {
    return vnodes_.empty() || vnodes_[topology.VnodeOf(topology.SlotOf(key))];
  };
  const auto accepts_slot = [&](uint16_t slot) {
    return vnodes_.empty() || vnodes_[topology.VnodeOf(slot)];
  };
  node_.store.ReadColumn(Column::kSearch, [&](ColumnSnapshot& snapshot) {
    StoredIndexReader reader(snapshot);
    answer_ = search_->Answer(
        {.reader = reader,
         .vectors = node_.indexes.vectors(),
         .marked = direct_,
         .accepts = accepts,
         .now_ms = Sabotaged(rules.search_expiry) ? 0 : time_ms_,
         .time_min = Sabotaged(rules.search_flushes) ? 0 : node_.flushes.flushed(ask_.db) + 1,
         .is_late = [&] { return is_late_ || node_.indexes.is_stopped() || !seat.Spend(); },
         .fraction_built = fraction_built_,
         .accepts_slot = accepts_slot});
  });
}

}  // namespace kindred
