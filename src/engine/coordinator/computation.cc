#include "coordinator/computation.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "primary/full_disk.h"
#include "primary/worker_run.h"
#include "request/locate.h"
#include "request/settings.h"
#include "routing/own_copy.h"
#include "script/script_call.h"
#include "script/script_row.h"
#include "script/scripts.h"
#include "state/call_maker.h"
#include "state/cluster_state.h"
#include "state/event_feed.h"
#include "state/stripes.h"
#include "store/keys.h"

namespace kindred {
namespace {

// The first FCALL among the commands, as the client sent it. Empty if there is none.
std::vector<std::string> FcallOf(const Commands& commands) {
  for (const Commands::Command& command : commands.list) {
    ScriptCall call;
    const bool is_call = command.row == &ScriptRow() && ReadScriptCall(command.args.args(), &call);
    if (!is_call || !call.is_function) continue;
    std::vector<std::string> words = {call.read_only ? "fcall_ro" : "fcall", std::string(call.sha),
                                      std::to_string(call.declared)};
    for (size_t i = 0; i < call.declared; ++i) words.emplace_back(call.keys[i].name);
    words.insert(words.end(), call.arguments.begin(), call.arguments.end());
    return words;
  }
  return {};
}

}  // namespace

Computation::Computation(const Deps& deps, std::span<const Job> jobs, const GroupKeys& keys,
                         const Turn& turn)
    : deps_(deps), keys_(keys.all()), view_(deps.cluster.view()), now_ms_(turn.now_ms) {
  for (const Job& each : jobs) {
    JobRun& run = *runs_.emplace_back(std::make_unique<JobRun>());
    run.commands = each.commands;
    run.needs = each.needs;
    run.client_loop = each.client_loop;
    run.script.scripts = &deps.scripts;
    run.script.queries = each.needs->queries.get();
    run.call = deps.calls.Make(0, &run.lookups, turn);
    run.call.topology = &view_->topology();
    run.call.is_full = run.call.is_full || each.needs->is_full;
    run.call.script = &run.script;
    run.call.events = deps.events.ListenTo(&run.events);
  }
}

void Computation::DiscoverWith(const Discoverer& discoverer, SharedDrafts& drafts) {
  if (discoverer == nullptr) return;
  drafts.discover = [this, &discoverer, &drafts](std::string_view name, uint8_t db) {
    Discovered next{{std::string(name), db}, {}, {}};
    LocateKey(view_->topology(), name, db, &next.record_key);
    std::optional<Record> record = discoverer(job_, next.key, next.record_key);
    if (!record.has_value()) return;
    next.record = *std::move(record);
    const Discovered& added = discovered_.emplace_back(std::move(next));
    drafts.Add(added.record_key, added.record);
  };
}

void Computation::Run(const CachedRecords& entries, const Discoverer& discoverer) {
  SharedDrafts drafts(deps_.settings.rules, runs_.front()->call.now_ms);
  drafts.Reserve(entries.size());
  for (size_t i = 0; i < entries.size(); ++i) drafts.Add(keys_->keys[i], entries[i]->record);
  DiscoverWith(discoverer, drafts);
  RunOn(drafts, true);
}

void Computation::Run(const std::vector<Record>& records, const Discoverer& discoverer) {
  SharedDrafts drafts(deps_.settings.rules, runs_.front()->call.now_ms);
  drafts.Reserve(records.size());
  for (size_t i = 0; i < records.size(); ++i) drafts.Add(keys_->keys[i], records[i]);
  DiscoverWith(discoverer, drafts);
  absl::flat_hash_set<const Record*> outlines;
  for (const size_t key : outlines_) outlines.insert(&records[key]);
  for (const auto& run : runs_)
    run->script.is_outline = [&outlines](const Record& each) { return outlines.contains(&each); };
  RunOn(drafts, false);
  for (const auto& run : runs_) run->script.is_outline = nullptr;
}

void Computation::RunOnWorker(std::vector<Record> records, Waits& waits, Waits::Then then,
                              const Turn& turn, Discoverer discoverer) {
  is_on_worker_ = true;
  if (JobRun& only = *runs_.front(); only.needs->is_slow) {
    CHECK(runs_.size() == 1);
    running_ = deps_.slow_scripts.Begin(turn.now_ms, !keys_->keys.empty(), FcallOf(*only.commands));
    only.script.stop = &running_->stop;
  }
  auto run = [self = shared_from_this(), records = std::move(records),
              discoverer = std::move(discoverer)] { self->Run(records, discoverer); };
  auto end = [self = shared_from_this(), then = std::move(then)](const Turn& later) {
    self->runs_.front()->script.stop = nullptr;
    self->running_.reset();
    then(later);
  };
  waits.UntilComputed(std::move(run), std::move(end), turn);
}

// Jobs after one with missing inputs still run, so that one pass finds all missing keys.
void Computation::RunOn(SharedDrafts& drafts, bool is_locked) {
  const auto find = [&](const std::string& record_key, uint32_t vnode) {
    return FindPage(drafts, record_key, vnode, is_locked);
  };
  const SharedDrafts::How how{.may_weigh = HasDiskTrouble(*view_, view_->members())};
  for (job_ = 0; job_ < runs_.size(); ++job_) {
    JobRun* const run = runs_[job_].get();
    NodePages pages(deps_.calls.pages(), view_->topology(), now_ms_, run->needs->choices, find);
    if (!is_on_worker_ && !run->needs->is_long) pages.set_fuel_max(deps_.settings.loop_fuel_max);
    Call call = run->call;
    call.pages = &pages;
    if (!drafts.Run(*run->commands, call, how, &run->reply) || pages.missed() > 0) is_void_ = true;
    run->needs->fits_full_disk = FitsFullDisk(*run->commands, &run->script, drafts);
    if (pages.is_long()) {
      if (run->commands->MayComeBack()) {
        run->script.missing_inputs.time = true;
      } else {
        run->needs->is_long = has_met_long_ = true;
      }
      continue;
    }
    for (const std::string& key : pages.missed_keys())
      run->script.missing_inputs.keys.push_back(
          {key.substr(kRecordKeyPrefixBytes), FlaggedDbOf(key)});
    has_met_wrong_page_ = has_met_wrong_page_ || pages.has_met_wrong();
  }
  has_begun_to_write_ = drafts.AnyChanged();
  if (!is_void_) TakePages(drafts);
  was_killed_ = running_ != nullptr && running_->stop.load(std::memory_order_relaxed);
  if (!was_killed_) {
    if (!is_void_) changes_ = drafts.TakeChanges();
    return;
  }
  JobRun& killed = *runs_.front();
  killed.events.clear();
  if (!std::exchange(is_void_, false) && killed.script.queries == nullptr) return;
  // The reply may rest on guesses, or on listings that the kill has cut short.
  killed.script.missing_inputs = {};
  killed.script.messages.clear();
  killed.reply = ErrorReply(kScriptKilled, killed.commands->protocol);
}

NodePages::Lookup Computation::FindPage(SharedDrafts& drafts, const std::string& record_key,
                                        uint32_t vnode, bool is_locked) {
  const std::string_view name = std::string_view(record_key).substr(kRecordKeyPrefixBytes);
  if (const auto place = drafts.Find(name, FlaggedDbOf(record_key)))
    return {&drafts[*place].record(), true};
  if (page_copies_ != nullptr) {
    const auto copy = page_copies_->find(record_key);
    if (copy != page_copies_->end()) return {&copy->second};
  }
  if (!view_->IsReplica(vnode)) return {};
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  if (is_on_worker_) {
    own_page_ = LoadPage(stripe, record_key);
  } else {
    std::unique_lock lock(stripe.mutex(), std::defer_lock);
    if (!is_locked) lock.lock();
    const CachedRecord* entry = stripe.FindToRead(record_key);
    if (entry == nullptr) return {};
    own_page_ = deps_.own_copy.WithDoneParts(stripe, *entry).value_or(entry->record);
  }
  if (page_copies_ != nullptr) page_copies_->emplace(record_key, own_page_);
  return {&own_page_};
}

// A written page must be among the keys. Any other becomes a missing input of the first job.
void Computation::TakePages(SharedDrafts& drafts) {
  job_ = 0;
  drafts.ForChangedPages([&](std::string_view key, uint8_t db, const std::string* bytes) {
    if (drafts.discover != nullptr && !drafts.Find(key, db).has_value()) drafts.discover(key, db);
    if (const auto place = drafts.Find(key, db)) return TakePage(bytes, drafts[*place]);
    runs_.front()->script.missing_inputs.keys.push_back({std::string(key), db});
    is_void_ = true;
  });
}

bool Computation::needs_worker() const {
  return std::ranges::any_of(
      runs_, [](const auto& run) { return run->needs->is_slow || run->needs->is_long; });
}

bool Computation::writes() const {
  return std::ranges::any_of(
      changes_, [](const Change& change) { return change.what != Change::What::kNone; });
}

JobResult Computation::End(size_t job, uint64_t after, const Turn& turn) {
  JobRun& run = *runs_[job];
  deps_.events.OnScriptEnded(run.script, run.client_loop, turn.out);
  return {Outcome::kDone, after, std::move(run.reply), run.lookups};
}

}  // namespace kindred
