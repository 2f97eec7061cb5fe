// SUBSCRIBE, PSUBSCRIBE, SSUBSCRIBE and their opposites, PUBLISH, SPUBLISH, PUBSUB.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "clients/session_errors.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"
#include "session/transaction.h"
#include "topology/slot.h"

namespace kindred {
namespace {

// --- subscribing

// What the client has subscribed to, as it is told: shard channels count by themselves.
int64_t CountOf(const Client& client, ChannelKind kind) {
  if (kind == ChannelKind::kShard) return client.subscribed_to(kind);
  return int64_t{client.subscribed_to(ChannelKind::kChannel)} +
         client.subscribed_to(ChannelKind::kPattern);
}

// One for each name; what there is instead of a reply. No name: there was nothing to end.
void Confirm(std::string_view word, std::optional<std::string_view> name, int64_t count,
             ReplyWriter& reply) {
  reply.Push(3);
  reply.Bulk(word);
  if (name) {
    reply.Bulk(*name);
  } else {
    reply.Nil();
  }
  reply.Integer(count);
}

// Other nodes publish nothing for the Sentinel port, so they are not told of its subscriptions.
bool IsAnnounced(const Session& session) { return session.face() != Face::kSentinel; }

// A client of a cluster expects the shard that it talks to to have just some of the slots.
bool IsCrossSlot(Session& session, ChannelKind kind, Args names, ReplyWriter& reply) {
  if (kind != ChannelKind::kShard || session.face() != Face::kCluster) return false;
  for (std::string_view name : names) {
    if (KeySlot(name) == KeySlot(names[0])) continue;
    reply.Error(kCrossSlot);
    return true;
  }
  return false;
}

void SubscribeTo(Session& session, ChannelKind kind, std::string_view word, Args names,
                 ReplyWriter& reply) {
  if (IsCrossSlot(session, kind, names, reply)) return;
  for (std::string_view name : names) {
    if (session.server().subscribers().Add(&session.client(), kind, name) && IsAnnounced(session)) {
      session.node().announcer().Add(kind, name);
    }
    Confirm(word, name, CountOf(session.client(), kind), reply);
  }
  session.HoldReplyUntilHeard();
}

void Subscribe(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  SubscribeTo(session, ChannelKind::kChannel, "subscribe", args.subspan(1), reply);
}

void Psubscribe(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  SubscribeTo(session, ChannelKind::kPattern, "psubscribe", args.subspan(1), reply);
}

void Ssubscribe(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (session.transaction().running) return reply.Error(kSsubscribeInTransaction);
  SubscribeTo(session, ChannelKind::kShard, "ssubscribe", args.subspan(1), reply);
}

// Without names, from all of the kind.
void UnsubscribeFrom(Session& session, ChannelKind kind, std::string_view word, Args names,
                     ReplyWriter& reply) {
  if (IsCrossSlot(session, kind, names, reply)) return;
  Client& client = session.client();
  Subscribers& subscribers = session.server().subscribers();
  Subscribers::Names all;
  std::vector<std::string_view> from(names.begin(), names.end());
  if (names.empty()) {
    all = subscribers.NamesOf(&client, kind);
    from.assign(all.begin(), all.end());
  }
  std::vector<int64_t> counts;
  for (std::string_view name : from) {
    if (subscribers.Remove(&client, kind, name) && IsAnnounced(session)) {
      session.node().announcer().Remove(kind, name);
    }
    counts.push_back(CountOf(client, kind));
  }
  // Nothing of a channel comes behind its confirmation. Within EXEC's reply there is no place.
  if (!session.transaction().running) subscribers.Take(&client, reply.protocol(), reply.out());
  for (size_t i = 0; i < from.size(); ++i) Confirm(word, from[i], counts[i], reply);
  if (from.empty()) Confirm(word, std::nullopt, CountOf(client, kind), reply);
  session.HoldReplyUntilHeard();
}

void Unsubscribe(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  UnsubscribeFrom(session, ChannelKind::kChannel, "unsubscribe", args.subspan(1), reply);
}

void Punsubscribe(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  UnsubscribeFrom(session, ChannelKind::kPattern, "punsubscribe", args.subspan(1), reply);
}

void Sunsubscribe(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  UnsubscribeFrom(session, ChannelKind::kShard, "sunsubscribe", args.subspan(1), reply);
}

// --- PUBSUB

void ListNames(Session& session, ChannelKind kind, Args args, ReplyWriter& reply) {
  if (args.size() > 3) return reply.Error(SubcommandSyntax(args[1], "PUBSUB"));
  const std::vector<std::string> names = session.node().shared().channels().NamesOf(
      kind, args.size() == 3 ? args[2] : "*", session.server().SubscribersToldOn(session.face()));
  reply.Array(names.size());
  for (const std::string& name : names) reply.Bulk(name);
}

void CountClients(Session& session, ChannelKind kind, Args args, ReplyWriter& reply) {
  const Args names = args.subspan(2);
  const auto counts = session.server().SubscribersToldOn(session.face());
  reply.Array(2 * names.size());
  for (std::string_view name : names) {
    reply.Bulk(name);
    reply.Integer(
        static_cast<int64_t>(session.node().shared().channels().ClientsOf(kind, name, counts)));
  }
}

void Channels(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  ListNames(session, ChannelKind::kChannel, args, reply);
}

void ShardChannels(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  ListNames(session, ChannelKind::kShard, args, reply);
}

void Numsub(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  CountClients(session, ChannelKind::kChannel, args, reply);
}

void ShardNumsub(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  CountClients(session, ChannelKind::kShard, args, reply);
}

void Numpat(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Integer(static_cast<int64_t>(session.node().shared().channels().CountNames(
      ChannelKind::kPattern, session.server().SubscribersToldOn(session.face()))));
}

constexpr std::string_view kPubsubHelp[] = {
    "CHANNELS [<pattern>]",
    "    Lists channels that have a subscriber.",
    "NUMPAT",
    "    Tells how many different patterns are subscribed to.",
    "NUMSUB [<channel> ...]",
    "    Tells for each named channel how many clients subscribe to it.",
    "SHARDCHANNELS [<pattern>]",
    "    Lists shard channels that have a subscriber.",
    "SHARDNUMSUB [<shardchannel> ...]",
    "    Tells for each named shard channel how many clients subscribe to it.",
};

void PubsubHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kPubsubHelp, reply);
}

// --- rows

constexpr uint32_t kPubsubAnyTime = kFlagPubsub | kFlagLoading | kFlagStale;
constexpr uint32_t kSubscribing = kPubsubAnyTime | kFlagNoScript;

constexpr SessionCommand kPubsubCommands[] = {
    {.row = {.name = "subscribe",
             .arity = -2,
             .flags = kSubscribing,
             .channels = kAllKeys,
             .channel_use = kChannelAsked,
             .summary = "Makes the caller receive what PUBLISH sends on the named channels.",
             .since = "2.0.0",
             .group = "pubsub",
             .complexity = "O(N) for N channels",
             .arguments = "channel..."},
     .run = Subscribe},
    {.row = {.name = "unsubscribe",
             .arity = -1,
             .flags = kSubscribing,
             .summary = "Ends the caller's subscriptions to some channels, or to all.",
             .since = "2.0.0",
             .group = "pubsub",
             .complexity = "O(N) for N channels",
             .arguments = "[channel]..."},
     .run = Unsubscribe},
    {.row = {.name = "psubscribe",
             .arity = -2,
             .flags = kSubscribing,
             .channels = kAllKeys,
             .channel_use = kChannelAsked | kChannelPattern,
             .summary = "Subscribes the caller to every channel whose name fits a glob pattern.",
             .since = "2.0.0",
             .group = "pubsub",
             .complexity = "O(N) for N patterns",
             .arguments = "pattern:pattern..."},
     .run = Psubscribe},
    {.row = {.name = "punsubscribe",
             .arity = -1,
             .flags = kSubscribing,
             .summary = "Ends the caller's subscriptions to some patterns, or to all.",
             .since = "2.0.0",
             .group = "pubsub",
             .complexity = "O(N) for N patterns",
             .arguments = "[pattern:pattern]..."},
     .run = Punsubscribe},
    {.row = {.name = "ssubscribe",
             .arity = -2,
             .flags = kSubscribing,
             .channels = kAllKeys,
             .channel_use = kChannelAsked | kChannelShard,
             .summary = "Like SUBSCRIBE, for what SPUBLISH sends.",
             .since = "7.0.0",
             .group = "pubsub",
             .complexity = "O(N) for N channels",
             .arguments = "shardchannel..."},
     .run = Ssubscribe},
    {.row = {.name = "sunsubscribe",
             .arity = -1,
             .flags = kSubscribing,
             .channels = kAllKeys,
             .channel_use = kChannelShard,
             .summary = "Ends the caller's subscriptions to some shard channels, or to all.",
             .since = "7.0.0",
             .group = "pubsub",
             .complexity = "O(N) for N channels",
             .arguments = "[shardchannel]..."},
     .run = Sunsubscribe},
    {.row = {.name = "publish",
             .arity = 3,
             .flags = kPubsubAnyTime | kFlagFast | kFlagMayReplicate,
             .channels = kFirstKey,
             .channel_use = kChannelAsked,
             .kind = RowKind::kKeyspace,
             .summary = "Delivers a message to its channel's subscribers on all nodes.",
             .since = "2.0.0",
             .group = "pubsub",
             .complexity = "O(N + M) for N receivers and M patterns with subscribers",
             .arguments = "channel message"}},
    {.row = {.name = "spublish",
             .arity = 3,
             .flags = kPubsubAnyTime | kFlagFast | kFlagMayReplicate,
             .channels = kFirstKey,
             .channel_use = kChannelAsked | kChannelShard,
             .kind = RowKind::kKeyspace,
             .summary = "Like PUBLISH, for the clients that used SSUBSCRIBE.",
             .since = "7.0.0",
             .group = "pubsub",
             .complexity = "O(N) for N receivers",
             .arguments = "shardchannel message"}},
    {.row = {.name = "pubsub",
             .arity = -2,
             .summary = "Groups the subcommands that describe subscriptions.",
             .since = "2.8.0",
             .group = "pubsub",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "pubsub|channels",
             .arity = -2,
             .flags = kPubsubAnyTime,
             .summary = "Lists channels that have a subscriber.",
             .since = "2.8.0",
             .group = "pubsub",
             .complexity = "O(N) for N channels with subscribers",
             .arguments = "[pattern:pattern]"},
     .run = Channels},
    {.row = {.name = "pubsub|numpat",
             .arity = 2,
             .flags = kPubsubAnyTime,
             .summary = "Tells how many different patterns are subscribed to.",
             .since = "2.8.0",
             .group = "pubsub",
             .complexity = "O(1)"},
     .run = Numpat},
    {.row = {.name = "pubsub|numsub",
             .arity = -2,
             .flags = kPubsubAnyTime,
             .summary = "Tells for each named channel how many clients subscribe to it.",
             .since = "2.8.0",
             .group = "pubsub",
             .complexity = "O(N) for N channels",
             .arguments = "[channel]..."},
     .run = Numsub},
    {.row = {.name = "pubsub|shardchannels",
             .arity = -2,
             .flags = kPubsubAnyTime,
             .summary = "Lists shard channels that have a subscriber.",
             .since = "7.0.0",
             .group = "pubsub",
             .complexity = "O(N) for N channels with subscribers",
             .arguments = "[pattern:pattern]"},
     .run = ShardChannels},
    {.row = {.name = "pubsub|shardnumsub",
             .arity = -2,
             .flags = kPubsubAnyTime,
             .summary = "Tells for each named shard channel how many clients subscribe to it.",
             .since = "7.0.0",
             .group = "pubsub",
             .complexity = "O(N) for N channels",
             .arguments = "[shardchannel]..."},
     .run = ShardNumsub},
    {.row = HelpRow("pubsub|help", "6.2.0", "pubsub"), .run = PubsubHelp},
};

}  // namespace

std::span<const SessionCommand> PubsubCommands() { return kPubsubCommands; }

}  // namespace kindred
