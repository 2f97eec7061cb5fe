#include "request/commands.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "command/run_command.h"
#include "request/internal_commands.h"
#include "resp/reply_writer.h"
#include "script/script_context.h"
#include "store/keys.h"

namespace kindred {
namespace {

bool WatchesHold(const Commands& commands, Drafts& drafts) {
  return std::ranges::all_of(commands.watches, [&](const Commands::Watch& watch) {
    Draft& draft = drafts[watch.key];
    return KnowsNoMoreThan(draft.record(), watch.seen) &&
           (draft.value() != nullptr || !watch.existed);
  });
}

}  // namespace

OwnedArgs::OwnedArgs(Args args) {
  size_t bytes = 0;
  for (std::string_view arg : args) bytes += arg.size();
  bytes_ = std::make_unique<char[]>(bytes);
  views_.reserve(args.size());
  char* next = bytes_.get();
  for (std::string_view arg : args) {
    if (!arg.empty()) std::memcpy(next, arg.data(), arg.size());
    views_.emplace_back(next, arg.size());
    next += arg.size();
  }
}

bool Commands::Has(std::string_view record_key) const {
  return std::ranges::find(keys, record_key) != keys.end();
}

bool Commands::HasScripts() const {
  return std::ranges::any_of(
      list, [](const Command& command) { return command.row->kind == RowKind::kScript; });
}

bool Commands::HoldsKeys() const {
  return !decision.empty() && !list.empty() &&
         std::ranges::all_of(list, [](const Command& command) {
           return command.row->kind == RowKind::kRecordRead;
         });
}

bool Commands::IsLocatedBy(const Topology& topology) const {
  const auto is_there = [&](std::string_view key) {
    const auto parts = SplitRecordKey(key);
    return parts.has_value() &&
           (parts->db == kOwnDatabase || parts->slot == topology.SlotOf(parts->key));
  };
  return located_by == 0 || located_by == topology.colocation().digest() ||
         std::ranges::all_of(keys, is_there);
}

bool Commands::IsBlind() const {
  const Command* one = single();
  return one != nullptr && one->row->blind != nullptr && one->row->blind(one->args.args());
}

bool RunCommands(const Commands& commands, Drafts& drafts, Call call, bool buries,
                 std::string* bytes) {
  CHECK(drafts.size() == commands.keys.size());
  ReplyWriter reply(bytes, commands.protocol);
  if (!WatchesHold(commands, drafts)) {
    reply.NilArray();
    return true;
  }
  if (call.script != nullptr && call.script->queries != nullptr) {
    for (size_t i = 0; i < drafts.size(); ++i) {
      const auto key = SplitRecordKey(commands.keys[i]);
      call.script->drafts.push_back({key->key, key->db, &drafts[i]});
    }
  }
  if (commands.multi) reply.Array(commands.list.size());
  std::vector<Draft*> keys;
  for (const Commands::Command& command : commands.list) {
    const CommandRow& row = *command.row;
    call.db = command.db;
    // Of a command that was split this is a part, and the whole has been looked at.
    const bool is_part =
        !commands.multi && row.kind < RowKind::kManyKeys && command.keys.size() == 1;
    if (is_part && &row == &ExpireRow()) {
      RunExpire(command.args.args(), drafts[command.keys.front()], call, reply);
      continue;
    }
    if (is_part) {
      RunOnKey(row, command.args.args(), drafts[command.keys.front()], call, buries, reply);
      continue;
    }
    keys.clear();
    for (size_t key : command.keys) keys.push_back(&drafts[key]);
    RunCommand(row, command.args.args(), keys, call, reply);
    if (call.script != nullptr && !call.script->wants.empty()) {
      call.script->wants.command = static_cast<size_t>(&command - commands.list.data());
      return false;
    }
  }
  return true;
}

}  // namespace kindred
