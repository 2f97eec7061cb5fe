// XLEN, XRANGE, XREVRANGE, XDEL and XSETID: a stream's entries and counters.
#include <optional>
#include <vector>

#include "command/handler_tools.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"

namespace kindred {
namespace {

void Xlen(CommandKeys& keys, Args, ReplyWriter& reply) {
  const std::optional<Stream> stream = ReadStream(keys[0]);
  ReplyUnsigned(stream.has_value() ? stream->size() : 0, reply);
}

void ReplyIdRange(CommandKey& key, StreamIdRange range, Args options, Tree::Order order,
                  ReplyWriter& reply) {
  uint64_t count = UINT64_MAX;
  for (size_t i = 0; i < options.size(); i += 2) {
    if (!SameWord(options[i], "count") || i + 1 == options.size()) Fail(kSyntax);
    count = ClampedArgument(options[i + 1]);
  }
  const std::optional<Stream> stream = ReadStream(key);
  if (!stream.has_value()) return reply.Array(0);
  if (count == 0) return reply.NilArray();
  ReplyEntries(*stream, stream->Ranks(range, count, order), order, reply);
}

void Xrange(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const StreamIdRange range = {StartIdArgument(args[2]), EndIdArgument(args[3])};
  ReplyIdRange(keys[0], range, args.subspan(4), Tree::Order::kAscending, reply);
}

void Xrevrange(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const StreamIdRange range = {StartIdArgument(args[3]), EndIdArgument(args[2])};
  ReplyIdRange(keys[0], range, args.subspan(4), Tree::Order::kDescending, reply);
}

void Xdel(CommandKeys& keys, Args args, ReplyWriter& reply) {
  std::optional<Stream> stream = FindStream(keys[0]);
  if (!stream.has_value()) return reply.Integer(0);
  const std::vector<StreamId> ids = IdArguments(args.subspan(2));
  int64_t deleted = 0;
  ForEachElement(ids.size(), [&](size_t i) { deleted += stream->Delete(ids[i]) ? 1 : 0; });
  if (deleted > 0) keys[0].Notify(kStreamEvent, "xdel");
  reply.Integer(deleted);
}

struct XsetidRequest {
  StreamId last_id;
  std::optional<uint64_t> entries_added;
  StreamId max_deleted_id;  // 0-0: it stays

  explicit XsetidRequest(Args args) : last_id(IdArgument(args[2])) {
    for (size_t i = 3; i < args.size(); i += 2) {
      if (i + 1 == args.size()) Fail(kSyntax);
      ParseOption(args[i], args[i + 1]);
    }
  }

  void ParseOption(std::string_view name, std::string_view value) {
    if (SameWord(name, "entriesadded")) {
      const int64_t number = IntegerArgument(value);
      if (number < 0) Fail("ERR entries_added must be positive");
      entries_added = static_cast<uint64_t>(number);
    } else if (SameWord(name, "maxdeletedid")) {
      max_deleted_id = IdArgument(value);
      if (last_id < max_deleted_id) {
        Fail("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
      }
    } else {
      Fail(kSyntax);
    }
  }
};

void Xsetid(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const XsetidRequest request(args);
  std::optional<Stream> stream = FindStream(keys[0]);
  if (!stream.has_value()) Fail(kNoSuchKey);
  Stream::Counters counters = stream->counters();
  if (request.last_id < counters.max_deleted_id) {
    Fail("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
  }
  if (request.last_id < stream->TopId()) {
    Fail("ERR The ID specified in XSETID is smaller than the target stream top item");
  }
  counters.last_id = request.last_id;
  counters.entries_added = request.entries_added.value_or(counters.entries_added);
  if (counters.entries_added < stream->size()) {
    Fail("ERR The entries_added specified in XSETID is smaller than the target stream length");
  }
  if (request.max_deleted_id != StreamId()) counters.max_deleted_id = request.max_deleted_id;
  stream->SetCounters(counters);
  keys[0].Notify(kStreamEvent, "xsetid");
  reply.Simple("OK");
}

constexpr CommandRow kStreamEntryRows[] = {
    {.name = "xlen",
     .arity = 2,
     .flags = kFlagReadonly | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly,
     .kind = RowKind::kRead,
     .run = Run<Xlen>,
     .summary = "Returns how many entries a stream has.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(1)",
     .arguments = "key"},
    {.name = "xrange",
     .arity = -4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Xrange>,
     .summary = "Returns the entries of a stream between two ids, oldest first.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N + M) for M returned entries",
     .arguments = "key start end [COUNT count]"},
    {.name = "xrevrange",
     .arity = -4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Xrevrange>,
     .summary = "Returns the entries of a stream between two ids, newest first.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N + M) for M returned entries",
     .arguments = "key end start [COUNT count]"},
    {.name = "xdel",
     .arity = -3,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Xdel>,
     .summary = "Deletes entries of a stream by their ids.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N) for each id",
     .arguments = "key id..."},
    {.name = "xsetid",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Xsetid>,
     .summary = "Sets the last id and the counters of a stream.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N)",
     .arguments = "key last-id [ENTRIESADDED entries-added:integer] [MAXDELETEDID max-deleted-id]"},
};

}  // namespace

std::span<const CommandRow> StreamEntryCommands() { return kStreamEntryRows; }

}  // namespace kindred
