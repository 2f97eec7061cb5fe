// XINFO: what is told about a stream, its groups and their consumers.
#include <algorithm>
#include <optional>
#include <vector>

#include "command/handler_tools.h"
#include "streams/producers.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"

namespace kindred {
namespace {

// Nothing is told as nil.
void InfoNumber(std::string_view name, std::optional<uint64_t> number, ReplyWriter& reply) {
  reply.Bulk(name);
  number.has_value() ? ReplyUnsigned(*number, reply) : reply.Nil();
}

// Nothing is told as -1.
void InfoTime(std::string_view name, std::optional<uint64_t> ms, ReplyWriter& reply) {
  reply.Bulk(name);
  ms.has_value() ? ReplyUnsigned(*ms, reply) : reply.Integer(-1);
}

void InfoText(std::string_view name, std::string_view text, ReplyWriter& reply) {
  reply.Bulk(name);
  reply.Bulk(text);
}

void InfoEntry(std::string_view name, Stream stream, StreamId id, ReplyWriter& reply) {
  reply.Bulk(name);
  const std::optional<StreamEntry> entry = stream.Find(id);
  entry.has_value() ? ReplyEntry(*entry, reply) : reply.Nil();
}

// There is no radix tree. Clients expect its two fields, which are derived from the blocks.
// It begins a map, in which `more` pairs are to follow. Some clients refuse fields that they do not
// know, so those of Redis 8 are told only of a stream that uses their feature.
void InfoCounters(Stream stream, size_t more, const Call& call, ReplyWriter& reply) {
  const Producers producers(stream, WallTimeMs(call));
  reply.Map(7 + (producers.is_used() ? 6 : 0) + more);
  const Stream::Counters counters = stream.counters();
  InfoNumber("length", stream.size(), reply);
  InfoNumber("radix-tree-keys", stream.BlockCount(), reply);
  InfoNumber("radix-tree-nodes", stream.BlockCount() + 1, reply);
  InfoText("last-generated-id", counters.last_id.ToString(), reply);
  InfoText("max-deleted-entry-id", counters.max_deleted_id.ToString(), reply);
  InfoNumber("entries-added", counters.entries_added, reply);
  InfoText("recorded-first-entry-id", stream.FirstId().ToString(), reply);
  if (!producers.is_used()) return;
  const Producers::State state = producers.state();
  const Producers::Counts counts = producers.Count();
  InfoNumber("idmp-duration", state.duration_s, reply);
  InfoNumber("idmp-maxsize", state.size_max, reply);
  InfoNumber("pids-tracked", counts.producers, reply);
  InfoNumber("iids-tracked", counts.messages, reply);
  InfoNumber("iids-added", state.added, reply);
  InfoNumber("iids-duplicates", state.duplicates, reply);
}

constexpr size_t kInfoPositionPairs = 3;
void InfoPosition(const ConsumerGroup& group, ReplyWriter& reply) {
  InfoText("last-delivered-id", group.position().last_delivered_id.ToString(), reply);
  InfoNumber("entries-read", group.position().entries_read, reply);
  InfoNumber("lag", group.position().Lag(group.stream()), reply);
}

// The group's list names the consumer of each entry; a consumer's list does not.
constexpr size_t kInfoPendingPairs = 2;
void InfoPending(const ConsumerGroup& group, uint64_t consumer, uint64_t count, uint64_t released,
                 ReplyWriter& reply) {
  const bool names_consumers = consumer == PendingEntries::kAnyConsumer;
  const std::vector<PendingEntry> entries = group.pending().List({}, count, consumer);
  InfoNumber("pel-count", group.pending().Count(consumer), reply);
  if (released > 0) InfoNumber("nacked-count", released, reply);
  reply.Bulk("pending");
  reply.Array(entries.size());
  ForEachElement(entries.size(), [&](size_t i) {
    reply.Array(names_consumers ? 4 : 3);
    reply.Bulk(entries[i].id.ToString());
    if (names_consumers) reply.Bulk(group.ConsumerName(entries[i].consumer));
    ReplyUnsigned(entries[i].delivery_ms, reply);
    ReplyUnsigned(entries[i].deliveries, reply);
  });
}

void ReplyFullGroup(const ConsumerGroup& group, uint64_t count, ReplyWriter& reply) {
  const uint64_t released = group.pending().Count(PendingEntries::kReleased);
  reply.Map(2 + kInfoPositionPairs + kInfoPendingPairs + (released > 0 ? 1 : 0));
  InfoText("name", group.name(), reply);
  InfoPosition(group, reply);
  InfoPending(group, PendingEntries::kAnyConsumer, count, released, reply);
  const std::vector<StreamConsumer> consumers = group.Consumers();
  reply.Bulk("consumers");
  reply.Array(consumers.size());
  ForEachElement(consumers.size(), [&](size_t i) {
    reply.Map(3 + kInfoPendingPairs);
    InfoText("name", consumers[i].name, reply);
    InfoTime("seen-time", consumers[i].seen_ms, reply);
    InfoTime("active-time", consumers[i].active_ms, reply);
    InfoPending(group, consumers[i].number, count, 0, reply);
  });
}

void ReplyFullStream(Stream stream, uint64_t count, const Call& call, ReplyWriter& reply) {
  InfoCounters(stream, 2, call, reply);
  reply.Bulk("entries");
  ReplyEntries(stream, stream.Ranks({}, count), Tree::Order::kAscending, reply);
  const std::vector<ConsumerGroup> groups = ConsumerGroup::All(stream);
  reply.Bulk("groups");
  reply.Array(groups.size());
  ForEachElement(groups.size(), [&](size_t i) { ReplyFullGroup(groups[i], count, reply); });
}

// XINFO STREAM key FULL [COUNT count]: how long each list of entries may be.
uint64_t FullCountArgument(Args args) {
  constexpr uint64_t kCountDefault = 10;
  const bool has_count = args.size() == 6 && SameWord(args[4], "count");
  if (!SameWord(args[3], "full") || (args.size() != 4 && !has_count)) {
    FailAsMisusedSubcommand("XINFO", args[1]);
  }
  const int64_t count = has_count ? IntegerArgument(args[5]) : -1;
  if (count < 0) return kCountDefault;
  return count == 0 ? UINT64_MAX : static_cast<uint64_t>(count);
}

Stream StreamForXinfo(CommandKey& key) {
  const std::optional<Stream> stream = ReadStream(key);
  if (!stream.has_value()) Fail(kNoSuchKey);
  return *stream;
}

void XinfoStream(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const Stream stream = StreamForXinfo(keys[0]);
  if (args.size() > 3) return ReplyFullStream(stream, FullCountArgument(args), keys.call(), reply);
  InfoCounters(stream, 3, keys.call(), reply);
  InfoNumber("groups", ConsumerGroup::Count(stream), reply);
  InfoEntry("first-entry", stream, stream.FirstId(), reply);
  InfoEntry("last-entry", stream, stream.TopId(), reply);
}

void XinfoGroups(CommandKeys& keys, Args, ReplyWriter& reply) {
  const std::vector<ConsumerGroup> groups = ConsumerGroup::All(StreamForXinfo(keys[0]));
  reply.Array(groups.size());
  ForEachElement(groups.size(), [&](size_t i) {
    reply.Map(3 + kInfoPositionPairs);
    InfoText("name", groups[i].name(), reply);
    InfoNumber("consumers", groups[i].ConsumerCount(), reply);
    InfoNumber("pending", groups[i].pending().Count(), reply);
    InfoPosition(groups[i], reply);
  });
}

void XinfoConsumers(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const ConsumerGroup group = GroupOfStream(StreamForXinfo(keys[0]), args[2], args[3]);
  const uint64_t now_ms = WallTimeMs(keys.call());
  const auto since = [&](std::optional<uint64_t> ms) -> std::optional<uint64_t> {
    if (!ms.has_value()) return std::nullopt;
    return now_ms - std::min(*ms, now_ms);
  };
  const std::vector<StreamConsumer> consumers = group.Consumers();
  reply.Array(consumers.size());
  ForEachElement(consumers.size(), [&](size_t i) {
    reply.Map(4);
    InfoText("name", consumers[i].name, reply);
    InfoNumber("pending", group.pending().Count(consumers[i].number), reply);
    InfoTime("idle", since(consumers[i].seen_ms), reply);
    InfoTime("inactive", since(consumers[i].active_ms), reply);
  });
}

constexpr CommandRow kStreamInfoRows[] = {
    {.name = "xinfo",
     .arity = -2,
     .flags = kFlagCollection,
     .kind = RowKind::kContainer,
     .summary = "Groups the subcommands that describe a stream.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "See each subcommand"},
    {.name = "xinfo|stream",
     .arity = -3,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclStream,
     .keys = kKeyOfStreamSubcommand,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<XinfoStream>,
     .summary = "Describes a stream, and with FULL its groups and consumers too.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N), with FULL for each item returned",
     .arguments = "key [full-block={FULL [COUNT count]}]"},
    {.name = "xinfo|groups",
     .arity = 3,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclStream,
     .keys = kKeyOfStreamSubcommand,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<XinfoGroups>,
     .summary = "Shows each group's position, lag and pending count.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N) for each group",
     .arguments = "key"},
    {.name = "xinfo|consumers",
     .arity = 4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclStream,
     .keys = kKeyOfStreamSubcommand,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<XinfoConsumers>,
     .summary = "Shows each consumer's pending count and idle time.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N) for each consumer",
     .arguments = "key group",
     .tips = "nondeterministic_output"},
};

}  // namespace

std::span<const CommandRow> StreamInfoCommands() { return kStreamInfoRows; }

}  // namespace kindred
