#include "primary/full_disk.h"

#include <algorithm>
#include <string_view>

#include "base/bytes.h"
#include "replica/stripe.h"
#include "request/internal_commands.h"
#include "script/script_call.h"
#include "store/keys.h"
#include "value/change.h"

namespace kindred {
namespace {

// About what any write takes in the log.
constexpr size_t kWriteOverheadBytes = 256;

// New bytes take their room at once, and old ones give it back only later.
bool FreesEnough(size_t freed_bytes, size_t added_bytes) {
  return freed_bytes >= 2 * added_bytes + kWriteOverheadBytes;
}

bool BringsBytes(std::string_view encoded) {
  Change change;
  ByteReader in(encoded);
  return !Change::Decode(in, &change) || !change.bytes.empty();
}

// Not by its scripts.
bool CommandTakesRoom(const Commands::Command& command) {
  if (command.row == &ChangeRow()) return BringsBytes(command.args.args()[2]);
  return command.row->kind != RowKind::kScript && TakesRoom(*command.row);
}

bool ScriptsHaveTakenRoom(const ScriptContext& script) {
  return std::ranges::any_of(script.tally.commands, [](const ScriptTally::Command& command) {
    return command.calls > 0 && TakesRoom(*command.row);
  });
}

}  // namespace

bool TakesRoom(const CommandRow& row) {
  if ((row.flags & kFlagWrite) == 0) return false;
  const bool copies = ((row.key_use | row.rest_use) & (kKeyInsert | kKeyOverwrite)) != 0 ||
                      row.name == "move" || row.name == "swapdb";
  return copies || (row.flags & kFlagDenyOom) != 0;
}

bool OnlyReads(const Commands& commands) {
  return std::ranges::all_of(commands.list, [](const Commands::Command& command) {
    if (command.row->kind != RowKind::kScript) return (command.row->flags & kFlagWrite) == 0;
    ScriptCall call;
    return ReadScriptCall(command.args.args(), &call) && call.read_only;
  });
}

bool MayFitFullDisk(const Commands& commands, std::span<CachedRecord* const> entries) {
  if (commands.HasScripts()) return true;
  size_t added_bytes = 0, kept_bytes = 0;
  for (const Commands::Command& command : commands.list) {
    if (!CommandTakesRoom(command)) continue;
    for (const std::string_view arg : command.args.args()) added_bytes += arg.size();
  }
  for (const CachedRecord* entry : entries) kept_bytes += KeptBytesOf(entry->key(), entry->record);
  return added_bytes == 0 || FreesEnough(kept_bytes, added_bytes);
}

bool FitsFullDisk(const Commands& commands, const ScriptContext* script, SharedDrafts& drafts) {
  if (std::ranges::none_of(commands.list, CommandTakesRoom) &&
      (script == nullptr || !ScriptsHaveTakenRoom(*script)))
    return true;
  const SharedDrafts::Balance balance = drafts.Weigh();
  return FreesEnough(balance.freed_bytes, balance.added_bytes);
}

// A transaction that deletes needs its commit record.
bool OnlyDeletes(const Guarded& write) {
  return std::ranges::all_of(write.items, [](const Guarded::Item& item) {
    return item.change.what == Change::What::kDelete || item.is_marker() ||
           DbOf(item.key) == kOwnDatabase;
  });
}

}  // namespace kindred
