// RENAME, RENAMENX and COPY: what one key holds goes to another, with its expiry.
#include <string>

#include "collection/command_keys.h"
#include "command/handler_tools.h"
#include "keys/key_families.h"

namespace kindred {
namespace {

void MoveValue(CommandKey& from, CommandKey& to, const std::string& verb = "rename") {
  to.MoveFrom(from);
  from.tells_deletion = false;
  from.Notify('g', verb + "_from");
  to.Notify('g', verb + "_to");
}

void Rename(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (keys[0].value() == nullptr) Fail(kNoSuchKey);
  if (args[1] != args[2]) MoveValue(keys[0], keys[1]);
  reply.Simple("OK");
}

void Renamenx(CommandKeys& keys, Args, ReplyWriter& reply) {
  if (keys[0].value() == nullptr) Fail(kNoSuchKey);
  if (keys[1].value() != nullptr) return reply.Integer(0);  // It may be the same key.
  MoveValue(keys[0], keys[1]);
  reply.Integer(1);
}

struct CopyOptions {
  bool replace = false;
  std::optional<uint8_t> db;  // of the copy; nothing: that of the session
};

bool ParseCopyOptions(Args options, CopyOptions* out, ReplyWriter& reply) {
  for (size_t i = 0; i < options.size(); ++i) {
    if (SameWord(options[i], "replace")) {
      out->replace = true;
    } else if (SameWord(options[i], "db") && i + 1 < options.size()) {
      if (!ExpectDatabase(options[++i], &out->db.emplace(), reply)) return false;
    } else {
      reply.Error(kSyntax);
      return false;
    }
  }
  return true;
}

// Of arguments that have passed CheckCopy.
CopyOptions CopyOptionsOf(Args args) {
  std::string nothing;
  ReplyWriter unused(&nothing, 2);
  CopyOptions options;
  ParseCopyOptions(args.subspan(3), &options, unused);
  return options;
}

bool CheckCopy(Args args, ReplyWriter& reply) {
  CopyOptions options;
  return ParseCopyOptions(args.subspan(3), &options, reply);
}

uint8_t CopyDbOfKey(Args args, size_t i, uint8_t db) {
  return i == 0 ? db : CopyOptionsOf(args).db.value_or(db);
}

void Copy(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (&keys[0] == &keys[1]) Fail(kSameObject);
  CountLookup(keys[0].value(), keys.call());
  const bool may_write = keys[1].value() == nullptr || CopyOptionsOf(args).replace;
  if (keys[0].value() == nullptr || !may_write) return reply.Integer(0);
  keys[1].CopyFrom(keys[0]);
  keys[1].Notify('g', "copy_to");
  reply.Integer(1);
}

void MoveToDatabase(CommandKeys& keys, Args, ReplyWriter& reply) {
  if (keys[0].value() == nullptr || keys[1].value() != nullptr) return reply.Integer(0);
  MoveValue(keys[0], keys[1], "move");
  reply.Integer(1);
}

constexpr KeyPositions kTwoKeys = {1, 2, 1};

constexpr CommandRow kMoveRow = {.name = "_move",
                                 .arity = 5,
                                 .flags = kFlagWrite,
                                 .keys = kTwoKeys,
                                 .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
                                 .rest_use = kKeyOverwrite | kKeyInsert,
                                 .kind = RowKind::kManyKeys,
                                 .run = Run<MoveToDatabase>,
                                 .check = CheckCopy,
                                 .db_of_key = CopyDbOfKey};

constexpr CommandRow kRenameRows[] = {
    {.name = "rename",
     .arity = 3,
     .flags = kFlagWrite,
     .acl = kAclKeyspace,
     .keys = kTwoKeys,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .rest_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kManyKeys,
     .run = Run<Rename>,
     .summary = "Gives a key another name, replacing whatever had that name.",
     .since = "1.0.0",
     .group = "generic",
     .complexity = "O(1)",
     .arguments = "key newkey:key"},
    {.name = "renamenx",
     .arity = 3,
     .flags = kFlagWrite | kFlagFast,
     .acl = kAclKeyspace,
     .keys = kTwoKeys,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .rest_use = kKeyOverwrite | kKeyInsert,
     .kind = RowKind::kManyKeys,
     .run = Run<Renamenx>,
     .summary = "Gives a key another name, unless that is taken.",
     .since = "1.0.0",
     .group = "generic",
     .complexity = "O(1)",
     .arguments = "key newkey:key"},
    {.name = "copy",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclKeyspace,
     .keys = kTwoKeys,
     .key_use = kKeyReadOnly | kKeyAccess,
     .rest_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kManyKeys,
     .run = Run<Copy>,
     .check = CheckCopy,
     .db_of_key = CopyDbOfKey,
     .summary = "Duplicates a key under another name, or in another database.",
     .since = "6.2.0",
     .group = "generic",
     .complexity = "O(N) for a value of N bytes",
     .arguments = "source:key destination:key [DB destination-db:integer] [REPLACE]"},
};

}  // namespace

std::span<const CommandRow> RenameCommands() { return kRenameRows; }
const CommandRow& MoveRow() { return kMoveRow; }

}  // namespace kindred
