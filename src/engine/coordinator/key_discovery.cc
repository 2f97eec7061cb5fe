#include "coordinator/key_discovery.h"

#include <mutex>
#include <utility>

#include "base/bytes.h"
#include "command/run_command.h"
#include "loop/waits.h"
#include "request/locate.h"
#include "resp/errors.h"
#include "script/scripts.h"
#include "state/call_maker.h"
#include "state/cluster_state.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"
#include "store/header.h"
#include "store/keys.h"
#include "store/store.h"

namespace kindred {

KeyDiscovery::KeyDiscovery(const Deps& deps, const Job& job, std::shared_ptr<ScriptQueries> queries,
                           bool checks_own, Then then)
    : deps_(deps),
      job_(job.Part(job.commands, nullptr)),
      queries_(std::move(queries)),
      checks_own_(checks_own),
      then_(std::move(then)) {
  job_.caller = job.caller;
}

void KeyDiscovery::Run(const Turn& turn) {
  if (running_ == nullptr) running_ = deps_.slow_scripts.Begin(turn.now_ms, true, {});
  view_ = deps_.cluster.view();
  unchecked_.clear();
  auto run = [self = shared_from_this(), call = deps_.calls.Make(0, nullptr, turn)] {
    self->DryRun(call);
  };
  auto end = [self = shared_from_this()](const Turn& then) { self->OnDryRun(then); };
  deps_.waits.UntilComputed(std::move(run), std::move(end), turn);
}

// Unlike a real run it goes on to the next command when a script lacks something.
void KeyDiscovery::DryRun(Call call) {
  ScriptContext context;
  context.scripts = &deps_.scripts;
  context.stop = &running_->stop;
  context.queries = queries_.get();
  context.guess = [this](std::string_view key, uint8_t db) { return &RecordOf(key, db); };
  call.topology = &view_->topology();
  call.script = &context;
  RunChoices choices;
  NodePages pages(deps_.calls.pages(), view_->topology(), call.now_ms, choices,
                  [this](const std::string& record_key, uint32_t) {
                    const RecordKeyFields key = *SplitRecordKey(record_key);
                    return NodePages::Lookup{&RecordOf(key.key, key.db), true};
                  });
  call.pages = &pages;
  const Commands& commands = *job_.commands;
  std::vector<Draft*> drafts;
  for (const std::string& record_key : commands.keys) {
    const auto key = SplitRecordKey(record_key);
    drafts.push_back(context.Guess(key->key, key->db, call.now_ms).draft);
  }
  missing_inputs_.clear();
  for (size_t i = 0; i < commands.list.size(); ++i) {
    const Commands::Command& command = commands.list[i];
    std::vector<Draft*> keys;
    for (size_t key : command.keys) keys.push_back(drafts[key]);
    std::string unused;
    ReplyWriter reply(&unused, commands.protocol, commands.reply_bytes_max);
    call.db = command.db;
    RunCommand(*command.row, command.args.args(), keys, call, reply);
    MissingInputs missing_inputs = std::exchange(context.missing_inputs, {});
    if (!missing_inputs.keys.empty())
      missing_inputs_.push_back({.command = i, .keys = std::move(missing_inputs.keys)});
  }
}

const Record& KeyDiscovery::RecordOf(std::string_view key, uint8_t db) {
  std::string record_key;
  const uint32_t vnode = LocateKey(view_->topology(), key, db, &record_key);
  const auto [place, is_new] = records_.try_emplace(record_key);
  Record& record = place->second;
  if (!is_new || bytes_ > kScriptValueBytesMax) return record;
  const bool is_held = view_->IsReplica(vnode);
  if (is_held) record = OwnCopyOf(record_key, vnode);
  bytes_ += StoredBytesOf(record_key, record);
  if (!is_held || checks_own_) unchecked_.push_back(std::move(record_key));
  return record;
}

Record KeyDiscovery::OwnCopyOf(const std::string& record_key, uint32_t vnode) {
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  {
    std::lock_guard lock(stripe.mutex());
    if (const CachedRecord* entry = stripe.Find(record_key)) return stripe.Latest(*entry);
  }
  std::string bytes;
  Record record;
  if (deps_.store.Load(Column::kRecords, record_key, &bytes) != Found::kFound) return {};
  ByteReader in(WithoutHeader(bytes));
  if (!Record::Decode(in, &record)) return {};  // the real run reports the corruption
  return DropUpTo(std::move(record), deps_.flushes.flushed(DbOf(record_key)));
}

void KeyDiscovery::OnDryRun(const Turn& turn) {
  if (running_->stop.load(std::memory_order_relaxed))
    return End(JobResult::Rejected(kScriptKilled), turn);
  if (bytes_ > kScriptValueBytesMax || records_.size() > kScriptKeysMax) {
    return End(JobResult::Rejected(kScriptTooLarge), turn);
  }
  const bool asks = !queries_->open_ranges.empty() || !queries_->open_commands.empty();
  if (!asks && unchecked_.empty()) return End({}, turn);
  const auto go_on = [self = shared_from_this()](JobResult&& result, const Turn& then) {
    result.failure ? self->End(std::move(result), then) : self->ReadUnchecked(then);
  };
  std::make_shared<QueryRun>(deps_.query_run, job_, queries_, go_on)->Run(turn);
}

void KeyDiscovery::ReadUnchecked(const Turn& turn) {
  const RecordFetch fetch{.record_keys = unchecked_,
                          .each = RequestCost(),
                          .bytes_max = checks_own_ ? SIZE_MAX : kScriptValueBytesMax - bytes_};
  const auto hear = [self = shared_from_this()](FetchedRecords&& fetched, const Turn& then) {
    self->OnRead(std::move(fetched), then);
  };
  FetchRecords(deps_.record_fetch, job_, fetch, hear, turn);
}

void KeyDiscovery::OnRead(FetchedRecords&& fetched, const Turn& turn) {
  if (fetched.failure.has_value()) {
    if (fetched.failure->reply.starts_with('-')) return End(fetched.failure->AsRefusal(), turn);
    return End(JobResult::Failed(Failure::ReadTimeout(0, job_.ReadNeed(*turn.view))), turn);
  }
  if (!checks_own_) bytes_ += fetched.bytes;
  if (bytes_ > kScriptValueBytesMax) return End(JobResult::Rejected(kScriptTooLarge), turn);
  for (size_t i = 0; i < unchecked_.size(); ++i)
    records_[unchecked_[i]] = std::move(fetched.records[i]);
  Run(turn);
}

void KeyDiscovery::End(JobResult&& result, const Turn& turn) {
  running_.reset();
  records_.clear();
  then_(std::move(result), std::move(missing_inputs_), turn);
}

}  // namespace kindred
