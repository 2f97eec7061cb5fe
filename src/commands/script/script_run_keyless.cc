// The commands without keys that a script calls: those over the whole keyspace, and those of the
// server.
#include <algorithm>
#include <optional>
#include <utility>

#include "base/number.h"
#include "collection/command_keys.h"
#include "command/handler_tools.h"
#include "command/run_command.h"
#include "command/scan_options.h"
#include "resp/errors.h"
#include "script/script_run.h"

namespace kindred {
namespace {

void WriteKeyNames(const ScriptKeyspace::Names& names, ReplyWriter& reply) {
  reply.Array(names.size());
  for (std::string_view name : names) reply.Bulk(name);
}

// Nothing unless it is a number from 0 to below `end`.
std::optional<uint16_t> NumberBelow(std::string_view text, size_t end) {
  const std::optional<int64_t> number = ParseInt64(text);
  if (!number.has_value() || *number < 0 || static_cast<uint64_t>(*number) >= end) return {};
  return static_cast<uint16_t>(*number);
}

Change ChangeThatCopies(const ValueView* value) {
  if (value == nullptr) return Change::Delete();
  return Change::Put({value->kind, value->expires_ms, std::string(value->payload)});
}

bool IsPagedValue(const ValueView* value) {
  return value != nullptr && CollectionHead::Of(value->kind, value->payload).tree.time != 0;
}

// Pages belong to one key of one database, so they are copied.
void ExchangeValues(CommandKeys& keys, Args, ReplyWriter&) {
  const auto paged = [](CommandKey& key) {
    return IsPagedValue(key.value()) ? key.Find(key.value()->kind) : nullptr;
  };
  Collection* const sources[] = {paged(keys[0]), paged(keys[1])};
  for (size_t from = 0; from < 2; ++from) {
    const ValueView* const value = keys[from].value();
    if (sources[from] == nullptr) {
      keys[1 - from].Take(ChangeThatCopies(value));
    } else {
      keys[1 - from].Replace(value->kind, value->expires_ms).CopyFrom(*sources[from]);
    }
  }
}

// Runs it in the place of COPY's handler, without events. Returns the error reply, if any.
std::string ExchangePaged(const KeyDraft& here, const KeyDraft& there, CommandRow copy, Call call) {
  copy.run = [](std::span<Draft* const> both, Args words, const Call& its, ReplyWriter& out) {
    CommandKeys::RunHandler(ExchangeValues, both, words, its, out);
  };
  call.db = here.db;
  call.events = nullptr;
  const std::string db = std::to_string(call.databases().Named(there.db));
  const std::string_view args[] = {copy.name, here.name, there.name, "db", db};
  Draft* const drafts[] = {here.draft, there.draft};
  std::string bytes;
  ReplyWriter reply(&bytes, 2);
  RunCommand(copy, args, drafts, call, reply);
  return bytes.starts_with('-') ? bytes : std::string();
}

// The run will not count, and what it listed now would have to be listed again under the lock.
bool IsVoidBeforeLock(const ScriptContext& run) {
  return run.queries->lacks_lock && !run.queries->wants_lock && !run.missing_inputs.empty();
}

// A run that only guesses asks for no lock: it may be in a branch that the real one never takes.
void NeedAllKeys(ScriptContext& run, uint8_t db) {
  run.queries->rewritten_dbs.insert(db);
  if (run.queries->lacks_lock && run.guess == nullptr && run.missing_inputs.empty())
    run.missing_inputs.queries = run.queries->wants_lock = true;
}

}  // namespace

void ScriptRun::RunKeyless(const CommandRow& row, Args args, ReplyWriter& reply) {
  if (RunHere(row, args, reply)) return;
  if (context().queries == nullptr) {
    context().missing_inputs.queries = true;
    return reply.Nil();
  }
  const bool is_guess = context().guess != nullptr || !context().missing_inputs.empty();
  const size_t before = reply.out()->size();
  const bool is_done = RunOnKeyspace(row, args, reply) ||
                       (context().queries->cluster_face && RunOnSlot(row, args, reply));
  if (!is_done) return AskSession(row, args, reply);
  // A flush or a swap counts only once the client's session has put it into the audit log.
  if ((row.flags & kFlagWrite) == 0 || is_guess || (*reply.out())[before] == '-') return;
  ScriptQueries::Command notice{
      .args = {"_audit", std::to_string(call_.databases().Named(call_.db))}};
  notice.args.insert(notice.args.end(), args.begin(), args.end());
  context().ReplyTo(notice);
}

// Those that any node can answer.
bool ScriptRun::RunHere(const CommandRow& row, Args args, ReplyWriter& reply) {
  if (row.name.ends_with("publish")) {
    const bool shard = (row.channel_use & kChannelShard) != 0;
    pending_bytes_ += sizeof(ScriptMessage) + args[1].size() + args[2].size();
    context().messages.push_back({shard, std::string(args[1]), std::string(args[2])});
    reply.Integer(static_cast<int64_t>(context().scripts->AudienceOf(shard, args[1])));
  } else if (row.name == "ping" && args.size() <= 2) {
    args.size() > 1 ? reply.Bulk(args[1]) : reply.Simple("PONG");
  } else if (row.name == "echo") {
    reply.Bulk(args[1]);
  } else if (row.name == "time") {
    constexpr uint64_t kUsPerSecond = 1'000'000;
    reply.Array(2);
    reply.Bulk(std::to_string(script_call_.time_us / kUsPerSecond));
    reply.Bulk(std::to_string(script_call_.time_us % kUsPerSecond));
  } else if (row.name == "select") {
    uint8_t named = 0;
    if (!ExpectDatabase(args[1], &named, reply)) return true;
    call_.db = call_.databases().Stored(named);
    reply.Simple("OK");
  } else {
    return false;
  }
  return true;
}

ScriptKeyspace& ScriptRun::keyspace() {
  if (!keyspace_.has_value()) keyspace_.emplace(context(), call_, script_call_.seed);
  return *keyspace_;
}

bool ScriptRun::RunOnKeyspace(const CommandRow& row, Args args, ReplyWriter& reply) {
  if (row.name == "keys") {
    WriteKeyNames(keyspace().Keys(call_.db, args[1]), reply);
  } else if (row.name == "scan") {
    ScanOptions options;
    if (!ParseScan(args, &options, reply)) return true;
    const ScriptKeyspace::Page page = keyspace().Scan(call_.db, options);
    reply.Array(2);
    reply.Bulk(std::to_string(page.cursor));
    WriteKeyNames(page.keys, reply);
  } else if (row.name == "randomkey") {
    const std::string_view* key = keyspace().RandomKey(call_.db);
    key == nullptr ? reply.Nil() : reply.Bulk(*key);
  } else if (row.name == "dbsize") {
    reply.Integer(keyspace().Size(call_.db));
  } else if (row.name == "flushdb" || row.name == "flushall") {
    if (!row.check(args, reply)) return true;
    for (uint8_t db = 0; db < DatabaseMap::kSize; ++db) {
      if (db == call_.db || row.name == "flushall") Flush(db);
    }
    reply.Simple("OK");
  } else if (row.name == "swapdb" && !context().queries->cluster_face) {
    const auto one = NumberBelow(args[1], kDatabases), other = NumberBelow(args[2], kDatabases);
    if (!one.has_value() || !other.has_value()) return false;  // the session has the error
    const DatabaseMap databases = call_.databases();
    Swap(databases.Stored(static_cast<uint8_t>(*one)),
         databases.Stored(static_cast<uint8_t>(*other)), reply);
  } else {
    return false;
  }
  return true;
}

bool ScriptRun::RunOnSlot(const CommandRow& row, Args args, ReplyWriter& reply) {
  if (row.name == "cluster|keyslot") {
    reply.Integer(call_.topology->SlotOf(args[2]));
    return true;
  }
  const bool counts = row.name == "cluster|countkeysinslot";
  if (!counts && row.name != "cluster|getkeysinslot") return false;
  if (row.check != nullptr && !row.check(args, reply)) return true;
  const std::optional<uint16_t> slot = NumberBelow(args[2], kSlots);
  if (!slot.has_value()) return false;  // the session has the error
  const size_t most = counts ? SIZE_MAX : static_cast<size_t>(ParseInt64(args[3]).value_or(0));
  const ScriptKeyspace::Names names = keyspace().KeysInSlot(call_.db, *slot, most);
  counts ? reply.Integer(static_cast<int64_t>(names.size())) : WriteKeyNames(names, reply);
  return true;
}

// SLOWLOG RESET is the one among them that changes something, so a run that only guesses must not
// ask for it, nor for what comes after it.
void ScriptRun::AskSession(const CommandRow& row, Args args, ReplyWriter& reply) {
  ScriptContext& run = context();
  const bool is_reset = row.name == "slowlog|reset";
  const ScriptQueries::Command command{
      resets_, is_reset, {args.begin(), args.end()}, call_.db, protocol_};
  resets_ += is_reset ? 1 : 0;
  const bool is_guess = run.guess != nullptr || !run.missing_inputs.empty();
  if (resets_ > 0 && is_guess && !run.queries->replies.contains(command)) return reply.Nil();
  const std::string* answer = run.ReplyTo(command);
  answer == nullptr ? reply.Nil() : reply.Raw(*answer);
}

// FLUSHDB and SWAPDB write each key, unlike outside a script: so they take effect together with the
// script's other writes, or not at all.
void ScriptRun::Flush(uint8_t db) {
  if (IsVoidBeforeLock(context())) return;
  NeedAllKeys(context(), db);
  for (std::string_view name : keyspace().Keys(db, "*")) {
    Replace(DraftOf(name, db), Change::Delete());
  }
}

void ScriptRun::Swap(uint8_t one, uint8_t other, ReplyWriter& reply) {
  if (one == other || IsVoidBeforeLock(context())) return reply.Simple("OK");
  for (const uint8_t db : {one, other}) NeedAllKeys(context(), db);
  ScriptKeyspace::Names names = keyspace().Keys(one, "*");
  for (std::string_view name : keyspace().Keys(other, "*")) names.push_back(name);
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  for (std::string_view name : names) {
    const KeyDraft here = DraftOf(name, one), there = DraftOf(name, other);
    if (IsPagedValue(here.draft->value()) || IsPagedValue(there.draft->value())) {
      const CommandRow& copy = *context().scripts->commands()->Find("copy");
      const std::string error = ExchangePaged(here, there, copy, call_);
      if (!error.empty()) return reply.Raw(error);
      for (const KeyDraft& key : {here, there}) NoteReplaced(key);
      continue;
    }
    Change to_there = ChangeThatCopies(here.draft->value());
    Replace(here, ChangeThatCopies(there.draft->value()));
    Replace(there, std::move(to_there));
  }
  reply.Simple("OK");
}

void ScriptRun::Replace(const KeyDraft& key, Change change) {
  key.draft->Take(std::move(change));
  NoteReplaced(key);
}

// Clients that track the key are told; there is no keyspace notification.
void ScriptRun::NoteReplaced(const KeyDraft& key) {
  keyspace().OnCommand(key);
  if (call_.events != nullptr) call_.events->push_back({std::string(key.name), key.db});
}

}  // namespace kindred
