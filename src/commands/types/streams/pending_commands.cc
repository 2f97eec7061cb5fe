// XACK and XPENDING: the entries that a group has delivered and that are not yet acknowledged.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/handler_tools.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"

namespace kindred {
namespace {

void Xack(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const std::optional<Stream> stream = ReadStream(keys[0]);
  if (!stream.has_value()) return reply.Integer(0);
  const std::optional<ConsumerGroup> group = ConsumerGroup::Find(*stream, args[2]);
  if (!group.has_value()) return reply.Integer(0);
  const std::vector<StreamId> ids = IdArguments(args.subspan(3));
  PendingEntries pending = group->pending();
  int64_t acknowledged = 0;
  ForEachElement(ids.size(), [&](size_t i) { acknowledged += pending.Erase(ids[i]) ? 1 : 0; });
  reply.Integer(acknowledged);
}

// Each consumer that has pending entries, with their number.
void ReplyPendingOwners(const ConsumerGroup& group, ReplyWriter& reply) {
  const std::vector<StreamConsumer> consumers = group.Consumers();
  std::vector<std::pair<std::string_view, uint64_t>> owners;
  ForEachElement(consumers.size(), [&](size_t i) {
    const uint64_t count = group.pending().Count(consumers[i].number);
    if (count > 0) owners.emplace_back(consumers[i].name, count);
  });
  reply.Array(owners.size());
  for (const auto& [name, count] : owners) {
    reply.Array(2);
    reply.Bulk(name);
    reply.Bulk(std::to_string(count));
  }
}

void ReplyPendingSummary(const ConsumerGroup& group, ReplyWriter& reply) {
  reply.Array(4);
  ReplyUnsigned(group.pending().Count(), reply);
  if (const std::optional<StreamIdRange> bounds = group.pending().Bounds()) {
    reply.Bulk(bounds->first.ToString());
    reply.Bulk(bounds->last.ToString());
    return ReplyPendingOwners(group, reply);
  }
  reply.Nil();
  reply.Nil();
  reply.NilArray();
}

// [IDLE min-idle-time] start end count [consumer]
struct PendingFilter {
  uint64_t idle_ms_min = 0;
  StreamIdRange range;
  uint64_t count = 0;
  std::optional<std::string_view> consumer;

  explicit PendingFilter(Args words) {
    if (words.size() < 3 || words.size() > 6) Fail(kSyntax);
    if (SameWord(words[0], "idle")) {
      idle_ms_min = ClampedArgument(words[1]);
      words = words.subspan(2);
      if (words.size() < 3) Fail(kSyntax);
    }
    count = ClampedArgument(words[2]);
    range = {StartIdArgument(words[0]), EndIdArgument(words[1])};
    if (words.size() > 3) consumer = words[3];
  }
};

std::vector<PendingEntry> SelectPending(const ConsumerGroup& group, const PendingFilter& filter,
                                        uint64_t now_ms) {
  uint64_t owner = PendingEntries::kAnyConsumer;
  if (filter.consumer.has_value()) {
    const std::optional<StreamConsumer> consumer = group.FindConsumer(*filter.consumer);
    if (!consumer.has_value()) return {};
    owner = consumer->number;
  }
  std::vector<PendingEntry> selected;
  StreamIdRange range = filter.range;
  // The batches double, so a long search that misses pages is repeated only O(log n) times.
  for (uint64_t batch = filter.count; selected.size() < filter.count; batch *= 2) {
    const std::vector<PendingEntry> entries = group.pending().List(range, batch, owner);
    for (const PendingEntry& entry : entries) {
      if (selected.size() == filter.count) break;
      if (entry.release != 0 || entry.IdleMs(now_ms) >= filter.idle_ms_min)
        selected.push_back(entry);
    }
    if (entries.size() < batch || entries.back().id >= range.last) break;
    range.first = StreamIdRange::After(entries.back().id).first;
  }
  return selected;
}

void Xpending(CommandKeys& keys, Args args, ReplyWriter& reply) {
  std::optional<PendingFilter> filter;
  if (args.size() > 3) filter.emplace(args.subspan(3));
  keys[0].CountLookup();
  const ConsumerGroup group = GroupOfKey(keys[0], args[2]);
  if (!filter.has_value()) return ReplyPendingSummary(group, reply);
  const uint64_t now_ms = WallTimeMs(keys.call());
  const std::vector<PendingEntry> entries = SelectPending(group, *filter, now_ms);
  reply.Array(entries.size());
  ForEachElement(entries.size(), [&](size_t i) {
    reply.Array(4);
    reply.Bulk(entries[i].id.ToString());
    reply.Bulk(group.ConsumerName(entries[i].consumer));
    entries[i].release != 0 ? reply.Integer(-1) : ReplyUnsigned(entries[i].IdleMs(now_ms), reply);
    ReplyUnsigned(entries[i].deliveries, reply);
  });
}

constexpr CommandRow kStreamPendingRows[] = {
    {.name = "xack",
     .arity = -4,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Xack>,
     .summary = "Acknowledges entries, so that they are no longer pending in a group.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N) for each id",
     .arguments = "key group id..."},
    {.name = "xpending",
     .arity = -3,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Xpending>,
     .summary = "Returns the pending entries of a group, or a summary of them.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N) for each entry looked at, or for each consumer in a summary",
     .arguments = "key group [filters={[IDLE min-idle-time:integer] start end count [consumer]}]",
     .tips = "nondeterministic_output"},
};

}  // namespace

std::span<const CommandRow> StreamPendingCommands() { return kStreamPendingRows; }

}  // namespace kindred
