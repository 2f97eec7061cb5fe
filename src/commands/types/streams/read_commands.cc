// XREAD and XREADGROUP. Like Redis, both look up each key twice, first to check it and then to read
// it, and INFO counts both lookups.
#include <optional>
#include <string>
#include <vector>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "streams/read_request.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"

namespace kindred {
namespace {

// A blocked XREADGROUP is repeated on a timer. It stores its consumer's seen time only this often,
// so that waiting is not a steady load of writes.
constexpr uint64_t kBlockedSeenIntervalMs = 3000;

// The reply: the streams that have something to tell, each with an array of entries.
class StreamsReply {
 public:
  explicit StreamsReply(ReplyWriter& reply) : reply_(reply), begin_(reply.out()->size()) {}

  bool empty() const { return streams_ == 0; }

  // The caller writes the array next.
  void BeginStream(std::string_view key) {
    ++streams_;
    if (reply_.protocol() == 2) reply_.Array(2);
    reply_.Bulk(key);
  }

  // REQUIRES: !empty()
  void Finish() {
    std::string header;
    ReplyWriter writer(&header, reply_.protocol());
    reply_.protocol() == 2 ? writer.Array(streams_) : writer.Map(streams_);
    reply_.out()->insert(begin_, header);
  }

 private:
  ReplyWriter& reply_;
  const size_t begin_;
  size_t streams_ = 0;
};

// The id behind which XREAD reads. "$" asks for future entries, and "+" for the last one too.
StreamId XreadIdArgument(std::string_view text, const std::optional<Stream>& stream) {
  if (text == ">") {
    Fail(
        "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> "
        "<consumer> option.");
  }
  if (text != "$" && text != "+") return IdArgument(text);
  if (!stream.has_value()) return {};
  return text == "$" ? stream->counters().last_id : stream->TopId().Previous().value_or(StreamId());
}

void Xread(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const auto request = StreamReadRequest::Parse(args, /*is_for_group=*/false, keys.call());
  const Args texts = args.subspan(request.ids_at);
  std::vector<StreamId> ids(keys.size());
  ForEachElement(keys.size(),
                 [&](size_t i) { ids[i] = XreadIdArgument(texts[i], ReadStream(keys[i])); });
  StreamsReply streams(reply);
  ForEachElement(keys.size(), [&](size_t i) {
    const std::optional<Stream> stream = ReadStream(keys[i]);
    if (!stream.has_value()) return;
    const RankRange ranks = stream->Ranks(StreamIdRange::After(ids[i]), request.count);
    if (ranks.size() == 0) return;
    streams.BeginStream(keys[i].name());
    ReplyEntries(*stream, ranks, Tree::Order::kAscending, reply);
  });
  if (!streams.empty()) return streams.Finish();
  if (!request.timeout_ms.has_value()) return reply.NilArray();
  BlockRequest block = {*request.timeout_ms};
  for (size_t i = 0; i < texts.size(); ++i) {
    if (texts[i] != "$" && texts[i] != "+") continue;
    block.words.emplace_back(request.ids_at + i, ids[i].ToString());
  }
  if (!keys.Block(block, reply)) reply.NilArray();
}

// The id behind which a consumer reads its pending entries again. Nothing: it asks for new ones.
std::optional<StreamId> XreadgroupIdArgument(std::string_view text) {
  if (text == ">") return std::nullopt;
  if (text != "$" && text != "+") return IdArgument(text);
  Fail(
      fmt::format("ERR The {0} ID is meaningless in the context of XREADGROUP: you want to read "
                  "the history of this consumer by specifying a proper ID, or use the > ID to get "
                  "new messages. The {0} ID would just return an empty result set.",
                  text));
}

// XREADGROUP's work on one stream.
class GroupRead {
 public:
  GroupRead(CommandKey& key, const StreamReadRequest& request, uint64_t now_ms)
      : request_(request),
        now_ms_(now_ms),
        group_(GroupOfKey(key, request.group)),
        consumer_(FindOrCreateConsumer(key, group_, request.consumer, now_ms)) {}

  // What ">" asks for.
  struct Deliveries {
    std::vector<PendingEntry> claimed;
    RankRange added;  // behind the last delivered entry
  };

  Deliveries Due() const {
    Deliveries due;
    if (request_.claim_ms.has_value())
      due.claimed = group_.pending().ListIdle(*request_.claim_ms, request_.count, now_ms_);
    const StreamId last = group_.position().last_delivered_id;
    due.added =
        group_.stream().Ranks(StreamIdRange::After(last), request_.count - due.claimed.size());
    return due;
  }

  void Deliver(const Deliveries& due, ReplyWriter& reply) {
    reply.Array(due.claimed.size() + due.added.size());
    ForEachElement(due.claimed.size(), [&](size_t i) {
      const PendingEntry& before = due.claimed[i];
      const std::optional<StreamEntry> entry = group_.stream().Find(before.id);
      if (!entry.has_value()) FailAsDamaged();
      ReplyDelivered(*entry, before.IdleMs(now_ms_), before.deliveries, reply);
      group_.pending().Put({before.id, consumer_.number, now_ms_, before.NextDeliveries()});
      consumer_.active_ms = now_ms_;
    });
    if (due.added.size() > 0) DeliverAdded(due.added, reply);
  }

  void DeliverAdded(RankRange ranks, ReplyWriter& reply) {
    std::vector<PendingEntry> delivered;
    group_.stream().Scan(ranks, Tree::Order::kAscending, [&](const StreamEntry& entry) {
      delivered.push_back({entry.id, consumer_.number, now_ms_});
      ReplyDelivered(entry, 0, 0, reply);
    });
    GroupPosition position = group_.position();
    for (const PendingEntry& each : delivered) position.Advance(group_.stream(), each.id);
    group_.SetPosition(position);
    if (!request_.needs_ack) return;
    consumer_.active_ms = now_ms_;
    group_.pending().PutAll(delivered);
  }

  // An entry that is no longer in the stream is told without fields.
  void DeliverAgain(StreamId after, ReplyWriter& reply) {
    PendingEntries pending = group_.pending();
    const std::vector<PendingEntry> owned =
        pending.List(StreamIdRange::After(after), request_.count, consumer_.number);
    std::vector<PendingEntry> delivered;
    reply.Array(owned.size());
    ForEachElement(owned.size(), [&](size_t i) {
      if (const std::optional<StreamEntry> entry = group_.stream().Find(owned[i].id)) {
        ReplyEntry(*entry, reply);
        return delivered.push_back(
            {owned[i].id, consumer_.number, now_ms_, owned[i].NextDeliveries()});
      }
      reply.Array(2);
      reply.Bulk(owned[i].id.ToString());
      reply.NilArray();
    });
    pending.PutAll(delivered);
  }

  bool WasSeenLately() const { return now_ms_ - consumer_.seen_ms <= kBlockedSeenIntervalMs; }

  void SaveAsSeen() {
    consumer_.seen_ms = now_ms_;
    group_.SaveConsumer(consumer_);
  }

 private:
  void ReplyDelivered(const StreamEntry& entry, uint64_t idle_ms, uint64_t deliveries,
                      ReplyWriter& reply) const {
    if (!request_.claim_ms.has_value()) return ReplyEntry(entry, reply);
    ReplyEntry(entry, reply, /*more=*/2);
    ReplyUnsigned(idle_ms, reply);
    ReplyUnsigned(deliveries, reply);
  }

  const StreamReadRequest& request_;
  const uint64_t now_ms_;
  ConsumerGroup group_;
  StreamConsumer consumer_;
};

void Xreadgroup(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const auto request = StreamReadRequest::Parse(args, /*is_for_group=*/true, keys.call());
  std::vector<std::optional<StreamId>> ids(keys.size());
  ForEachElement(keys.size(), [&](size_t i) {
    keys[i].CountLookup();
    GroupOfKey(keys[i], request.group, " in XREADGROUP with GROUP option");
    ids[i] = XreadgroupIdArgument(args[request.ids_at + i]);
  });
  const bool may_wait = request.timeout_ms.has_value() && keys.call().may_block;
  StreamsReply streams(reply);
  ForEachElement(keys.size(), [&](size_t i) {
    keys[i].CountLookup();
    GroupRead read(keys[i], request, WallTimeMs(keys.call()));
    if (ids[i].has_value()) {
      streams.BeginStream(keys[i].name());
      read.DeliverAgain(*ids[i], reply);
    } else if (const auto due = read.Due(); due.claimed.size() + due.added.size() > 0) {
      streams.BeginStream(keys[i].name());
      read.Deliver(due, reply);
    } else if (may_wait && read.WasSeenLately()) {
      return;
    }
    read.SaveAsSeen();
  });
  if (!streams.empty()) return streams.Finish();
  if (!may_wait || !keys.Block({*request.timeout_ms}, reply)) reply.NilArray();
}

constexpr CommandRow kStreamReadRows[] = {
    {.name = "xread",
     .arity = -4,
     .flags = kFlagReadonly | kFlagBlocking | kFlagMovableKeys | kFlagCollection,
     .acl = kAclStream,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<Xread>,
     .find_keys = KeysOfStreamRead,
     .summary =
         "Returns the entries behind an id from each of several streams, and can wait for some.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N + M) for each stream, with M returned entries",
     .arguments = "[COUNT count] [BLOCK milliseconds] streams=STREAMS {key... id...}"},
    {.name = "xreadgroup",
     .arity = -7,
     .flags = kFlagWrite | kFlagBlocking | kFlagMovableKeys | kFlagCollection,
     .acl = kAclStream,
     .key_use = kKeyReadWrite | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<Xreadgroup>,
     .find_keys = KeysOfStreamRead,
     .summary =
         "Delivers new or pending entries to a consumer of a group, and can wait for new ones.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N) for each stream and each returned entry",
     .arguments = "group-block=GROUP {group consumer} [COUNT count] [BLOCK milliseconds] "
                  "[CLAIM min-idle-time:integer] [NOACK] streams=STREAMS {key... id...}"},
};

}  // namespace

std::span<const CommandRow> StreamReadCommands() { return kStreamReadRows; }

}  // namespace kindred
