#include "request/internal_commands.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/edits.h"
#include "base/number.h"
#include "causal/collection_head.h"
#include "collection/command_keys.h"
#include "command/key_events.h"
#include "families/families.h"
#include "hashes/hash_families.h"
#include "request/decision_key.h"
#include "request/document_command.h"
#include "request/roster_key.h"
#include "request/staged_trees.h"
#include "resp/errors.h"
#include "script/eval_commands.h"
#include "script/script_call.h"
#include "script/script_row.h"

namespace kindred {
namespace {

constexpr size_t kSmallValueBytesMax = 4096;

std::string OutlinePayloadOf(const Version& version) {
  std::string head;
  ByteWriter out(&head);
  if (IsCollection(version.kind)) CollectionHead::Of(version).Encode(out);
  return head;
}

void TellRecord(const Record& record, Args args, const Call&, ReplyWriter& reply) {
  std::string bytes;
  ByteWriter out(&bytes);
  if (args.size() == 2) {
    record.Encode(out);
  } else {
    WithDetail(record, args[2] == kSmallWord ? Detail::kSmallValue : Detail::kOutline).Encode(out);
  }
  reply.Bulk(bytes);
}

// Whether a delta was made for a value like this one.
bool FitsValue(Change change, const ValueView* value) {
  if (change.what != Change::What::kDelta) return true;
  if (value == nullptr) return false;
  if (value->kind == Kind::kString)
    return change.kind == Kind::kString && EndOfEdits(change.bytes).has_value();
  Version version;
  version.kind = value->kind;
  if (!change.bytes.empty()) version.payload.Assign(value->payload);
  return change.Complete(&version);
}

Change DoChange(const ValueView* value, Args args, const Call&, ReplyWriter& reply) {
  Change change;
  ByteReader in(args[2]);
  if (!Change::Decode(in, &change) || !in.AtEnd() || !FitsValue(change, value)) {
    reply.Error(kSyntax);
    return Change::None();
  }
  reply.Simple("OK");
  return change;
}

// What was looked at a moment ago may have lost its expiry since. An absent key may have hidden
// siblings.
Change Evict(const ValueView* value, Args args, const Call&, ReplyWriter& reply) {
  const bool goes = value != nullptr && (args[2] != "volatile" || value->expires_ms != kNever);
  reply.Integer(goes ? 1 : 0);
  return goes || value == nullptr ? Change::Delete() : Change::None();
}

// Only where it does not come by itself; see RunExpire.
Change ExpireNothing(const ValueView*, Args, const Call&, ReplyWriter& reply) {
  reply.Integer(-1);
  return Change::None();
}

Change Decide(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  const uint64_t until_ms = DecideUntilMs(args[1]);
  const bool done = SaysDone(args[2]) && call.time_ms() < until_ms;
  const std::string_view stands = value != nullptr ? value->payload.str()
                                  : done           ? args[2]
                                                   : "dropped";
  reply.Bulk(stands);
  if (value != nullptr) return Change::None();
  return Change::Put({Kind::kString, ExpiryOfDecision(until_ms, done), std::string(stands)});
}

void Prune(CommandKeys& keys, Args, ReplyWriter& reply) {
  keys[0].Find(keys[0].value()->kind)->Prune();
  reply.Integer(2);
}

// A version that has expired may still be given more time by a write of unknown outcome, so it is
// overwritten first.
void Reap(std::span<Draft* const> keys, Args args, const Call& call, ReplyWriter& reply) {
  Draft& draft = *keys.front();
  const std::optional<PageName> page = PageName::Decode(args[2]);
  if (!page.has_value()) return reply.Integer(0);
  const ValueView* const value = draft.value();
  if (value != nullptr && HasDetachedPages(value->kind, value->payload) &&
      CollectionHead::Of(value->kind, value->payload).tree == page->tree) {
    Call silent = call;
    silent.events = nullptr;
    return Run<Prune>(keys, args, silent, reply);
  }
  if (draft.changed()) return reply.Integer(-1);
  const auto& versions = draft.record().versions;
  if (std::ranges::all_of(versions,
                          [&](const Version& each) { return each.DeadAt(call.now_ms); })) {
    if (call.events != nullptr) NoteExpired(args[1], call.db, draft, call.events);
    draft.Take(Change::Delete(), /*buries=*/true);
    return reply.Integer(1);
  }
  const auto names_it = [&](const Version& each) {
    return CollectionHead::Of(each).tree == page->tree;
  };
  reply.Integer(std::ranges::any_of(versions, names_it) ? 0 : 1);
}

constexpr CommandRow kRows[] = {
    {.name = "_record",
     .arity = -2,
     .flags = kFlagReadonly,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRecordRead,
     .read_record = TellRecord},
    {.name = "_change",
     .arity = 3,
     .flags = kFlagWrite,
     .keys = kFirstKey,
     .key_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = DoChange},
    {.name = "_evict",
     .arity = 3,
     .flags = kFlagWrite | kFlagNoValue,
     .keys = kFirstKey,
     .key_use = kKeyRemove | kKeyDelete,
     .kind = RowKind::kWrite,
     .write = Evict,
     .event = "evicted"},
    {.name = "_decide",
     .arity = 3,
     .flags = kFlagWrite,
     .keys = kFirstKey,
     .key_use = kKeyRemove | kKeyDelete,  // also where the disk is full
     .kind = RowKind::kWrite,
     .write = Decide},
    {.name = "_roster",
     .arity = 4,
     .flags = kFlagWrite,
     .keys = kFirstKey,
     .key_use = kKeyRemove | kKeyDelete,  // likewise
     .kind = RowKind::kWrite,
     .write = SwapRoster},
    {.name = "_expire",
     .arity = 3,
     .flags = kFlagWrite | kFlagNoValue,
     .keys = kFirstKey,
     .key_use = kKeyRemove | kKeyDelete,
     .kind = RowKind::kWrite,
     .write = ExpireNothing},
    {.name = "_queue",
     .arity = -2,
     .flags = kFlagReadonly,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRecordRead,
     .read_record = TellRecord},
    {.name = "_reap",
     .arity = 3,
     .flags = kFlagWrite,
     .keys = kFirstKey,
     .key_use = kKeyRemove | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Reap},
    {.name = "_add",
     .arity = 3,
     .flags = kFlagWrite | kFlagDenyOom,
     .keys = kFirstKey,
     .key_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = DoChange},
    {.name = "_free",
     .arity = 3,
     .flags = kFlagWrite,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .write = DoChange},
};

}  // namespace

std::span<const CommandRow> InternalCommands() { return kRows; }
const CommandRow& RecordRow() { return kRows[0]; }
const CommandRow& ChangeRow() { return kRows[1]; }
const CommandRow& EvictRow() { return kRows[2]; }
const CommandRow& DecideRow() { return kRows[3]; }
const CommandRow& RosterRow() { return kRows[4]; }
const CommandRow& ExpireRow() { return kRows[5]; }
const CommandRow& QueueRow() { return kRows[6]; }
const CommandRow& ReapRow() { return kRows[7]; }
const CommandRow& AddRow() { return kRows[8]; }
const CommandRow& FreeRow() { return kRows[9]; }

bool ReplacesUnseen(const CommandRow& row, Args args) {
  if (row.read_record == TellRecord) return args.size() > 2 && args[2] == kOutlineWord;
  if (row.kind != RowKind::kWrite || row.run != nullptr) return false;
  if (row.write == DoChange) {
    return args[2].starts_with(static_cast<char>(Change::What::kPut)) ||
           args[2].starts_with(static_cast<char>(Change::What::kDelete));
  }
  const uint32_t use = KeyUseOf(row, args, 0);
  return (use & kKeyOverwrite) != 0 || ((use & kKeyRemove) != 0 && (row.flags & kFlagNoValue) != 0);
}

bool MayBeOutline(const Record& record) {
  return std::ranges::any_of(record.versions, [](const Version& version) {
    return version.kind != Kind::kTombstone &&
           version.payload.size() == OutlinePayloadOf(version).size();
  });
}

Record WithDetail(const Record& record, Detail detail) {
  const auto is_large = [](const Version& each) {
    return each.payload.size() > kSmallValueBytesMax;
  };
  const bool is_whole =
      detail == Detail::kValue ||
      (detail == Detail::kSmallValue && std::ranges::none_of(record.versions, is_large));
  return is_whole ? record : OutlineOf(record);
}

Record OutlineOf(Record record) {
  if (NeedsMerge(record)) return record;
  for (Version& version : record.versions) version.payload = OutlinePayloadOf(version);
  return record;
}

void RunExpire(Args args, Draft& draft, const Call& call, ReplyWriter& reply) {
  if (ParseInt64(args[2]).value_or(INT64_MAX) > static_cast<int64_t>(call.now_ms)) {
    return reply.Integer(-1);
  }
  if (call.events != nullptr) NoteExpired(args[1], call.db, draft, call.events);
  const auto& versions = draft.record().versions;
  const auto is_dead = [&](const Version& version) { return version.DeadAt(call.now_ms); };
  const auto is_buried = [](const Version& version) { return version.kind == Kind::kTombstone; };
  const bool deletes = !draft.changed() && std::ranges::all_of(versions, is_dead) &&
                       !std::ranges::all_of(versions, is_buried);
  if (deletes) draft.Take(Change::Delete(), /*buries=*/true);
  reply.Integer(deletes ? 1 : 0);
}

const CommandTable& NodeCommands() {
  static const CommandTable table([] {
    std::vector<std::span<const CommandRow>> families = DataCommandFamilies();
    families.push_back(UnlistedCommands());
    families.push_back(InternalCommands());
    families.push_back(StagingCommands());
    families.push_back({&TrimRow(), 1});
    families.push_back({&DocumentRow(), 1});
    families.push_back({&ScriptRow(), 1});
    families.push_back(EvalCommands());
    return families;
  }());
  return table;
}

bool RecordOfReply(std::string_view reply, Record* record) {
  ReplyNode node;
  const auto used = ParseReply(reply, &node);
  return used.ok() && used->has_value() && RecordOfReply(node, record);
}

bool RecordOfReply(const ReplyNode& reply, Record* record) {
  if (reply.type != ReplyNode::Type::kBulk) return false;
  ByteReader in(reply.text);
  return Record::Decode(in, record);
}

}  // namespace kindred
