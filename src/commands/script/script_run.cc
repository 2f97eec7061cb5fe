#include "script/script_run.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"
#include "command/handler_tools.h"
#include "command/run_command.h"
#include "command/unblocking.h"
#include "fmt/format.h"
#include "resp/errors.h"

namespace kindred {
namespace {

// Changes and messages wait outside Lua's memory until the script ends.
constexpr size_t kPendingBytesMax = size_t{512} << 20;
constexpr std::string_view kNoScriptMemory = "ERR not enough memory for this command in a script";

using Drafts = absl::InlinedVector<Draft*, 4>;

// A key that is named twice counts once.
size_t ChangeBytesOf(Drafts drafts) {
  std::ranges::sort(drafts);
  drafts.erase(std::unique(drafts.begin(), drafts.end()), drafts.end());
  size_t bytes = 0;
  for (const Draft* draft : drafts) bytes += draft->change_bytes();
  return bytes;
}

}  // namespace

ScriptRun::ScriptRun(const Script& script, const ScriptCall& script_call, KeyDrafts drafts,
                     const Call& call)
    : script_(script), script_call_(script_call), call_(call), random_(script_call.seed) {
  call_.db = script_call.db;
  call_.may_block = false;
  for (size_t i = 0; i < drafts.size(); ++i) {
    const ScriptCall::Key& key = script_call.keys[i];
    drafts_.emplace_back(KeyView(key.name, key.db), drafts[i]);
  }
  std::ranges::sort(drafts_, {}, [](const auto& each) { return each.first; });
}

const CommandRow* ScriptRun::Find(Args args) const {
  const CommandTable& commands = *context().scripts->commands();
  const CommandRow* row = commands.FindFor(args);
  if (row == nullptr || row->name.starts_with('_')) return nullptr;
  if (row->kind != RowKind::kSession || args.size() < 2) return row;
  if (const CommandRow* subcommand = commands.FindSubcommand(row->name, args[1])) return subcommand;
  // Each command of the server that has subcommands has HELP among them.
  return commands.FindSubcommand(row->name, "help") == nullptr ? row : nullptr;
}

// Empty: it may run.
std::string_view ScriptRun::ErrorOfCalling(const CommandRow* row, Args args) const {
  if (row == nullptr) return "ERR Unknown Redis command called from script";
  if (!row->ArityFits(args.size())) {
    return "ERR Wrong number of args calling Redis command from script";
  }
  // Kindred's own commands that choose a consistency or show siblings make no sense in a script.
  const bool is_own = row->name == "siblings" || row->name == "with" || row->name == "consistency";
  if ((row->flags & kFlagNoScript) != 0 || is_own) {
    return "ERR This Redis command is not allowed from script";
  }
  if (read_only() && (row->flags & (kFlagWrite | kFlagMayReplicate)) != 0) {
    return "ERR Write commands are not allowed from read-only scripts.";
  }
  if (script_call_.lacks_replicas && (row->flags & kFlagWrite) != 0) return kNoReplicas;
  const bool keeps_bytes = (row->flags & kFlagDenyOom) != 0 || row->name.ends_with("publish");
  if (keeps_bytes && pending_bytes_ > kPendingBytesMax) return kNoScriptMemory;
  // Once it has written it is not stopped in the middle.
  const bool is_full = call_.is_full || script_call_.is_full;
  const bool may_add = !is_full || script_.allow_oom || has_written_;
  if (!may_add && (row->flags & kFlagDenyOom) != 0) return kOutOfMemory;
  return {};
}

std::optional<Scripts::Refusal> ScriptRun::Denied(const CommandRow& row, Args args) const {
  if (script_call_.user.empty()) return std::nullopt;
  return context().scripts->Denied(script_call_.user, row, args, call_.databases().Named(call_.db));
}

std::string ScriptRun::Run(Args args) {
  std::string bytes;
  const bool is_passed_on =
      passes_on_to_ != nullptr && passes_on_to_->room() < kScriptMemoryBytesMax;
  ReplyWriter reply(&bytes, protocol_,
                    is_passed_on ? passes_on_to_->room() : kScriptMemoryBytesMax);
  const CommandRow* row = Find(args);
  std::string error(ErrorOfCalling(row, args));
  if (const auto denied = error.empty() ? Denied(*row, args) : std::nullopt) {
    error = fmt::format("ERR ACL failure in script: {}", denied->text);
    if ((script_call_.traced & ScriptTrace::kDenials) != 0)
      trace_.AddDenial({denied->reason, denied->object});
  }
  error.empty() ? RunAllowed(row, args, reply) : reply.Error(error);
  if (is_passed_on && reply.is_dropped()) passes_on_to_->Drop();
  reply.Finish(kNoScriptMemory);
  Count(row, error.empty(), bytes);
  return bytes;
}

void ScriptRun::Count(const CommandRow* row, bool has_run, std::string_view reply) {
  ScriptTally& tally = context().tally;
  const bool has_failed = reply.starts_with('-');
  last_error_ = has_failed ? reply.substr(1, reply.find_first_of(" \r") - 1) : "";
  if (has_failed) ++tally.errors[last_error_];
  if (row == nullptr) return;
  auto command = std::ranges::find(tally.commands, row, &ScriptTally::Command::row);
  if (command == tally.commands.end()) command = tally.commands.insert(command, {row});
  ++(has_run ? command->calls : command->rejected);
  if (has_run && has_failed) ++command->failed;
}

void ScriptRun::OnEnd(std::string_view reply) {
  if (!last_error_.empty() && reply.starts_with("-" + last_error_))
    --context().tally.errors[last_error_];
}

void ScriptRun::RunAllowed(const CommandRow* row, Args args, ReplyWriter& reply) {
  has_written_ = has_written_ || (row->flags & kFlagWrite) != 0;
  if (row->kind == RowKind::kSession || row->kind == RowKind::kKeyspace) {
    RunKeyless(*row, args, reply);
  } else if (row->kind == RowKind::kScript) {
    Move(args, reply);  // the only one of this kind that scripts may call
  } else {
    RunOnKeys(*row, args, reply);
  }
  TraceCommand(*row, args);
}

void ScriptRun::TraceCommand(const CommandRow& row, Args args) {
  const uint8_t traced = script_call_.traced;
  if ((traced & ScriptTrace::kCommands) != 0 && (row.flags & (kFlagAdmin | kFlagSkipMonitor)) == 0)
    trace_.AddCommand(call_.databases().Named(call_.db), args);
  if ((traced & ScriptTrace::kWrites) != 0 && MayUnblockAllClients(row)) trace_.SetLacksKeys();
}

void ScriptRun::TraceKey(const CommandRow& row, std::string_view key, uint8_t db) {
  if (call_.count_use != nullptr && UsesItsKeys(row)) (*call_.count_use)(key, db);
  const uint8_t traced = script_call_.traced;
  if ((traced & ScriptTrace::kReads) != 0 && (row.flags & kFlagReadonly) != 0) trace_.AddRead(key);
  if ((traced & ScriptTrace::kWrites) != 0 && MayUnblockClients(row))
    trace_.AddWrite(call_.databases().Named(db), key);
}

void ScriptRun::RunOnKeys(const CommandRow& row, Args args, ReplyWriter& reply) {
  if (row.db_of_key != nullptr && !row.check(args, reply)) return;
  const KeyRange range = KeysOf(row, args);
  if (range.count == 0) return reply.Error(kSyntax);
  Drafts drafts;
  absl::InlinedVector<KeyDraft, 2> keys;  // only where the keyspace has to follow them
  for (size_t i = 0; i < range.count; ++i) {
    const uint8_t db = StoredDbOfKey(row, args, i, call_.db, call_.databases());
    const KeyDraft key = DraftOf(args[range.At(i)], db, NeedsValue(row, args, i));
    TraceKey(row, args[range.At(i)], db);
    drafts.push_back(key.draft);
    if (keyspace_.has_value()) keys.push_back(key);
  }
  const bool writes = (row.flags & kFlagWrite) != 0;
  // An earlier command of the transaction may have made what is taken off here.
  if (writes) pending_bytes_ -= std::min(pending_bytes_, ChangeBytesOf(drafts));
  const std::function other_key = [this, &row](std::string_view key) {
    TraceKey(row, key, call_.db);
    return DraftOf(key, call_.db);
  };
  Call call = call_;
  call.other_key = &other_key;
  RunCommand(row, args, drafts, call, reply);
  if (writes) pending_bytes_ += ChangeBytesOf(drafts);
  for (const KeyDraft& key : keys) keyspace().OnCommand(key);
}

void ScriptRun::Move(Args args, ReplyWriter& reply) {
  const CommandTable& commands = *context().scripts->commands();
  const std::string_view copy[] = {"copy", args[1], args[1], "db", args[2]};
  const std::string_view del[] = {"del", args[1]};
  std::string moved, deleted;
  ReplyWriter copy_reply(&moved, protocol_), del_reply(&deleted, protocol_);
  RunOnKeys(*commands.Find(copy[0]), copy, copy_reply);
  if (moved == ":1\r\n") {
    RunOnKeys(*commands.Find(del[0]), del, del_reply);
    TellAsMove(call_.events);
  }
  reply.Raw(moved);
}

KeyDraft ScriptRun::DraftOf(std::string_view key, uint8_t db, bool needs_value) {
  const KeyView view(key, db);
  const auto found =
      std::ranges::lower_bound(drafts_, view, {}, [](const auto& each) { return each.first; });
  KeyDraft given;
  if (found != drafts_.end() && found->first == view) {
    given = {found->first.first, db, found->second};
  } else if (context().discover != nullptr) {
    given = context().discover(key, db);
  }
  const bool may_lack_value = needs_value && context().is_outline != nullptr;
  if (given.draft != nullptr && !(may_lack_value && context().is_outline(given.draft->record())))
    return given;
  // Past a limit the call will be refused, and all further keys share one draft.
  const bool is_too_large = wanted_.size() > kScriptKeysMax || wanted_bytes_ > kScriptKeyBytesMax;
  const KeyDraft guess = context().Guess(is_too_large ? "" : key, db, call_.now_ms);
  if (wanted_.insert(guess.draft).second) {
    wanted_bytes_ += guess.name.size();
    context().missing_inputs.keys.push_back({std::string(guess.name), db});
  }
  return guess;
}

bool ScriptRun::FindPermission(Args args, bool* may) const {
  const CommandRow* row = Find(args);
  if (row == nullptr) return false;
  *may = !Denied(*row, args).has_value();
  return true;
}

}  // namespace kindred
