// XGROUP: consumer groups and consumers are created, moved and deleted.
#include <algorithm>
#include <optional>

#include "command/handler_tools.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"

namespace kindred {
namespace {

// What follows the id of CREATE and SETID.
struct XgroupOptions {
  bool makes_stream = false;
  std::optional<uint64_t> entries_read;

  XgroupOptions(Args args, bool takes_mkstream) {
    for (size_t i = 5; i < args.size(); ++i) {
      if (takes_mkstream && SameWord(args[i], "mkstream")) {
        makes_stream = true;
      } else if (i + 1 < args.size() && SameWord(args[i], "entriesread")) {
        const int64_t number = IntegerArgument(args[++i]);
        if (number < -1) Fail("ERR value for ENTRIESREAD must be positive or -1");
        entries_read = number < 0 ? std::nullopt : std::optional<uint64_t>(number);
      } else {
        FailAsMisusedSubcommand("XGROUP", args[1]);
      }
    }
  }

  GroupPosition PositionAt(StreamId id, const Stream& stream) const {
    if (!entries_read.has_value()) return {id, std::nullopt};
    return {id, std::min(*entries_read, stream.counters().entries_added)};
  }
};

Stream StreamForXgroup(CommandKey& key) {
  const std::optional<Stream> stream = FindStream(key);
  if (stream.has_value()) return *stream;
  Fail(
      "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to "
      "use the MKSTREAM option to create an empty stream automatically.");
}

ConsumerGroup GroupForXgroup(CommandKey& key, Args args) {
  return GroupOfStream(StreamForXgroup(key), key.name(), args[3]);
}

void XgroupCreate(CommandKeys& keys, Args args, ReplyWriter& reply) {
  constexpr size_t kWordsMax = 8;
  const XgroupOptions options(args, /*takes_mkstream=*/true);
  if (options.makes_stream) keys[0].FindOrCreate(Kind::kStream);
  const Stream stream = StreamForXgroup(keys[0]);
  if (args.size() > kWordsMax) FailAsMisusedSubcommand("XGROUP", args[1]);
  const StreamId id = args[4] == "$" ? stream.counters().last_id : IdArgument(args[4]);
  if (ConsumerGroup::Find(stream, args[3]).has_value()) {
    Fail("BUSYGROUP Consumer Group name already exists");
  }
  ConsumerGroup::Create(stream, args[3], options.PositionAt(id, stream));
  keys[0].Notify(kStreamEvent, "xgroup-create");
  reply.Simple("OK");
}

void XgroupSetid(CommandKeys& keys, Args args, ReplyWriter& reply) {
  constexpr size_t kWordsMax = 7;
  const XgroupOptions options(args, /*takes_mkstream=*/false);
  ConsumerGroup group = GroupForXgroup(keys[0], args);
  if (args.size() > kWordsMax) FailAsMisusedSubcommand("XGROUP", args[1]);
  const StreamId id =
      args[4] == "$" ? group.stream().counters().last_id : IdOrExtremeArgument(args[4]);
  group.SetPosition(options.PositionAt(id, group.stream()));
  keys[0].Notify(kStreamEvent, "xgroup-setid");
  reply.Simple("OK");
}

void XgroupDestroy(CommandKeys& keys, Args args, ReplyWriter& reply) {
  std::optional<ConsumerGroup> group = ConsumerGroup::Find(StreamForXgroup(keys[0]), args[3]);
  if (!group.has_value()) return reply.Integer(0);
  group->Destroy();
  keys[0].Notify(kStreamEvent, "xgroup-destroy");
  reply.Integer(1);
}

void XgroupCreateconsumer(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ConsumerGroup group = GroupForXgroup(keys[0], args);
  if (group.FindConsumer(args[4]).has_value()) return reply.Integer(0);
  FindOrCreateConsumer(keys[0], group, args[4], WallTimeMs(keys.call()));
  reply.Integer(1);
}

void XgroupDelconsumer(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ConsumerGroup group = GroupForXgroup(keys[0], args);
  const std::optional<StreamConsumer> consumer = group.FindConsumer(args[4]);
  if (!consumer.has_value()) return reply.Integer(0);
  ReplyUnsigned(group.DeleteConsumer(*consumer), reply);
  keys[0].Notify(kStreamEvent, "xgroup-delconsumer");
}

constexpr CommandRow kStreamGroupRows[] = {
    {.name = "xgroup",
     .arity = -2,
     .flags = kFlagCollection,
     .kind = RowKind::kContainer,
     .summary = "Groups the subcommands that manage a stream's readers.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "See each subcommand"},
    {.name = "xgroup|create",
     .arity = -5,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclStream,
     .keys = kKeyOfStreamSubcommand,
     .key_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .run = Run<XgroupCreate>,
     .summary = "Adds a consumer group to a stream.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N)",
     .arguments = "key group id [MKSTREAM] [ENTRIESREAD entries-read:integer]"},
    {.name = "xgroup|setid",
     .arity = -5,
     .flags = kFlagWrite | kFlagCollection,
     .acl = kAclStream,
     .keys = kKeyOfStreamSubcommand,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<XgroupSetid>,
     .summary = "Moves the position from which a group reads new entries.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N)",
     .arguments = "key group id [ENTRIESREAD entries-read:integer]"},
    {.name = "xgroup|destroy",
     .arity = 4,
     .flags = kFlagWrite | kFlagCollection,
     .acl = kAclStream,
     .keys = kKeyOfStreamSubcommand,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<XgroupDestroy>,
     .summary = "Deletes a consumer group with its consumers and pending entries.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N + M) for M consumers and pending entries",
     .arguments = "key group"},
    {.name = "xgroup|createconsumer",
     .arity = 5,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclStream,
     .keys = kKeyOfStreamSubcommand,
     .key_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .run = Run<XgroupCreateconsumer>,
     .summary = "Registers a consumer before its first read.",
     .since = "6.2.0",
     .group = "stream",
     .complexity = "O(log N)",
     .arguments = "key group consumer"},
    {.name = "xgroup|delconsumer",
     .arity = 5,
     .flags = kFlagWrite | kFlagCollection,
     .acl = kAclStream,
     .keys = kKeyOfStreamSubcommand,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<XgroupDelconsumer>,
     .summary = "Drops one consumer together with its pending entries.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N) for each pending entry of the consumer",
     .arguments = "key group consumer"},
};

}  // namespace

std::span<const CommandRow> StreamGroupCommands() { return kStreamGroupRows; }

}  // namespace kindred
