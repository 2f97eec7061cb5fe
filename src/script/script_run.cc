#include "script/script_run.h"

#include <algorithm>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "resp/errors.h"

namespace kindred {
namespace {

// What the answer to a question looks like where nothing is there.
void AnswerNothing(const CommandRow& row, ReplyWriter& reply) {
  if (row.name == "dbsize") return reply.Integer(0);
  if (row.name == "randomkey") return reply.Nil();
  if (row.name == "scan") {
    reply.Array(2);
    reply.Bulk("0");
  }
  reply.Array(0);
}

}  // namespace

ScriptRun::ScriptRun(const Script& script, const ScriptCall& script_call, KeyDrafts drafts,
                     const Call& call)
    : script_(script), script_call_(script_call), call_(call), random_(script_call.seed) {
  call_.db = script_call.db;
  for (size_t i = 0; i < drafts.size(); ++i) {
    const ScriptCall::Key& key = script_call.keys[i];
    drafts_.emplace_back(KeyView(key.name, key.db), drafts[i]);
  }
  std::ranges::sort(drafts_, {}, [](const auto& each) { return each.first; });
}

const CommandRow* ScriptRun::Find(Args args) const {
  const CommandRow* row = context().scripts->commands()->FindFor(args);
  return row == nullptr || row->name.starts_with('_') ? nullptr : row;
}

// Empty: it may run.
std::string_view ScriptRun::ErrorOfCalling(const CommandRow* row, Args args) const {
  if (row == nullptr) return "ERR Unknown Redis command called from script";
  if (!row->ArityFits(args.size())) {
    return "ERR Wrong number of args calling Redis command from script";
  }
  const bool flushes = row->kind == RowKind::kKeyspace && (row->flags & kFlagWrite) != 0;
  if ((row->flags & kFlagNoScript) != 0 || row->kind == RowKind::kRecordRead || flushes) {
    return "ERR This Redis command is not allowed from script";
  }
  if (read_only() && (row->flags & (kFlagWrite | kFlagMayReplicate)) != 0) {
    return "ERR Write commands are not allowed from read-only scripts.";
  }
  if (script_call_.lacks_replicas && (row->flags & kFlagWrite) != 0) return kNoReplicas;
  // Once it has written it is not stopped in the middle.
  const bool is_full = call_.is_full || script_call_.is_full;
  const bool may_add = !is_full || script_.allow_oom || has_written_;
  if (!may_add && (row->flags & kFlagDenyOom) != 0) return kOutOfMemory;
  return {};
}

std::string ScriptRun::Run(Args args) {
  std::string bytes;
  ReplyWriter reply(&bytes, protocol_);
  const CommandRow* row = Find(args);
  std::string error(ErrorOfCalling(row, args));
  if (error.empty()) {
    const std::string denied = context().scripts->Denied(script_call_.user, *row, args);
    if (!denied.empty()) error = fmt::format("ERR ACL failure in script: {}", denied);
  }
  error.empty() ? RunAllowed(row, args, reply) : reply.Error(error);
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
  if (row->kind == RowKind::kKeyspace && row->channel_use == 0) {
    Ask(*row, args, reply);
  } else if (row->kind == RowKind::kSession || row->kind == RowKind::kKeyspace) {
    if (!RunHere(*row, args, reply)) {
      reply.Error("ERR This Redis command is not allowed from script");
    }
  } else {
    if (row->db_of_key != nullptr && !row->check(args, reply)) return;
    const KeyRange range = KeysOf(*row, args);
    std::vector<Draft*> keys;
    for (size_t i = 0; i < range.count; ++i) {
      const uint8_t db = StoredDbOfKey(*row, args, i, call_.db, call_.databases());
      keys.push_back(DraftOf(args[range.At(i)], db));
    }
    if (keys.empty()) {
      reply.Error(kSyntax);
    } else {
      RunCommand(*row, args, keys, call_, reply);
    }
  }
}

// The few commands without keys that make sense in a script.
bool ScriptRun::RunHere(const CommandRow& row, Args args, ReplyWriter& reply) {
  if (row.name.ends_with("publish")) {
    const bool shard = (row.channel_use & kChannelShard) != 0;
    context().messages.push_back({shard, std::string(args[1]), std::string(args[2])});
    reply.Integer(static_cast<int64_t>(context().scripts->AudienceOf(shard, args[1])));
  } else if (row.name == "ping") {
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

void ScriptRun::Ask(const CommandRow& row, Args args, ReplyWriter& reply) {
  ScriptWants::Question question{{args.begin(), args.end()}, call_.db};
  const std::string text = QuestionText(question);
  for (const ScriptCall::Answer& answer : script_call_.answers) {
    if (answer.question == text) return reply.Raw(answer.reply);
  }
  auto& questions = context().wants.questions;
  if (std::ranges::find(questions, question) == questions.end()) {
    questions.push_back(std::move(question));
  }
  AnswerNothing(row, reply);
}

Draft* ScriptRun::DraftOf(std::string_view key, uint8_t db) {
  const KeyView view(key, db);
  const auto found =
      std::ranges::lower_bound(drafts_, view, {}, [](const auto& each) { return each.first; });
  if (found != drafts_.end() && found->first == view) return found->second;
  static const Record kNoRecord;
  const auto [guess, is_new] =
      guesses_.try_emplace(ScriptWants::Key{std::string(key), db}, kNoRecord, call_.now_ms);
  if (is_new) context().wants.keys.push_back(guess->first);
  return &guess->second;
}

bool ScriptRun::FindPermission(Args args, bool* may) const {
  const CommandRow* row = Find(args);
  if (row == nullptr) return false;
  *may = context().scripts->Denied(script_call_.user, *row, args).empty();
  return true;
}

}  // namespace kindred
