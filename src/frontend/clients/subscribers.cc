#include "clients/subscribers.h"

#include <optional>

#include "base/glob.h"
#include "resp/reply_writer.h"

namespace kindred {
namespace {

// Of changed keys: a client that leaves more of them lying has lost touch.
constexpr uint64_t kNoticesBytesMax = uint64_t{256} << 20;
constexpr uint64_t kSentinelBytesMax = uint64_t{1} << 20;  // Likewise, of changes of the master.

size_t IndexOf(ChannelKind kind) { return static_cast<size_t>(kind); }

void Note(Client* client, ChannelKind kind, size_t count) {
  client->subscriptions[IndexOf(kind)].store(static_cast<uint32_t>(count),
                                             std::memory_order_relaxed);
}

void Write(const Publish& published, const std::string* pattern, ReplyWriter& reply) {
  reply.Push(pattern == nullptr ? 3 : 4);
  reply.Bulk(published.shard ? "smessage" : pattern == nullptr ? "message" : "pmessage");
  if (pattern != nullptr) reply.Bulk(*pattern);
  reply.Bulk(published.channel);
  reply.Bulk(published.message);
}

// In RESP2 only a client that has subscribed to something can tell messages from replies.
void Write(const CopiesNotice& notice, const Client& client, ReplyWriter& reply) {
  const bool pushes = reply.protocol() > 2;
  if (notice.broken_redirect != 0) {
    if (!pushes) return;
    reply.Push(2);
    reply.Bulk("tracking-redir-broken");
    return reply.Integer(static_cast<int64_t>(notice.broken_redirect));
  }
  if (pushes) {
    reply.Push(2);
    reply.Bulk("invalidate");
  } else if (notice.redirected && client.is_subscriber()) {
    reply.Array(3);
    reply.Bulk("message");
    reply.Bulk("__redis__:invalidate");
  } else {
    return;
  }
  if (notice.changed.all) return reply.Nil();
  reply.Array(notice.changed.keys.size());
  for (const std::string& key : notice.changed.keys) reply.Bulk(key);
}

}  // namespace

uint64_t Subscribers::Message::bytes() const {
  if (notice == nullptr) {
    return sizeof(Publish) + published->channel.size() + published->message.size();
  }
  uint64_t bytes = sizeof(CopiesNotice);
  for (const std::string& key : notice->changed.keys) bytes += sizeof(std::string) + key.size();
  return bytes;
}

bool Subscribers::Add(Client* client, ChannelKind kind, std::string_view name) {
  std::lock_guard lock(mutex_);
  Names& names = subscribers_[client].names[IndexOf(kind)];
  if (!names.emplace(name).second) return false;
  Note(client, kind, names.size());
  Topic& topic = topics_[IndexOf(kind)][std::string(name)];
  if (topic.name == nullptr) topic.name = std::make_shared<const std::string>(name);
  topic.clients.insert(client);
  return true;
}

bool Subscribers::Remove(Client* client, ChannelKind kind, std::string_view name) {
  std::lock_guard lock(mutex_);
  const auto subscriber = subscribers_.find(client);
  if (subscriber == subscribers_.end()) return false;
  Names& names = subscriber->second.names[IndexOf(kind)];
  const auto known = names.find(name);
  if (known == names.end()) return false;
  DropLocked(client, kind, name);
  names.erase(known);
  Note(client, kind, names.size());
  return true;
}

void Subscribers::DropLocked(Client* client, ChannelKind kind, std::string_view name) {
  auto& topics = topics_[IndexOf(kind)];
  const auto topic = topics.find(name);
  topic->second.clients.erase(client);
  if (topic->second.clients.empty()) topics.erase(topic);
}

Subscribers::Names Subscribers::NamesOf(Client* client, ChannelKind kind) const {
  std::lock_guard lock(mutex_);
  const auto subscriber = subscribers_.find(client);
  return subscriber == subscribers_.end() ? Names() : subscriber->second.names[IndexOf(kind)];
}

std::array<Subscribers::Names, kChannelKinds> Subscribers::Leave(Client* client) {
  std::lock_guard lock(mutex_);
  const auto subscriber = subscribers_.find(client);
  if (subscriber == subscribers_.end()) return {};
  std::array<Names, kChannelKinds> left = std::move(subscriber->second.names);
  subscribers_.erase(subscriber);
  for (size_t kind = 0; kind < kChannelKinds; ++kind) {
    for (const std::string& name : left[kind]) {
      DropLocked(client, static_cast<ChannelKind>(kind), name);
    }
    Note(client, static_cast<ChannelKind>(kind), 0);
  }
  client->message_bytes.store(0, std::memory_order_relaxed);
  return left;
}

void Subscribers::Deliver(Publish published, uint64_t bytes_max, const Accepts& on_cluster_port) {
  DeliverTo(/*on_sentinel_port=*/false, std::move(published), bytes_max, on_cluster_port);
}

void Subscribers::DeliverOnSentinelPort(Publish published) {
  DeliverTo(/*on_sentinel_port=*/true, std::move(published), kSentinelBytesMax, nullptr);
}

void Subscribers::DeliverTo(bool on_sentinel_port, Publish published, uint64_t bytes_max,
                            const Accepts& on_cluster_port) {
  const auto shared = std::make_shared<const Publish>(std::move(published));
  std::lock_guard lock(mutex_);
  const auto post = [&](ChannelKind by, const Topic& topic) REQUIRES(mutex_) {
    const Message message{shared, by == ChannelKind::kPattern ? topic.name : nullptr};
    std::optional<bool> accepted;
    for (Client* client : topic.clients) {
      if ((client->face == Face::kSentinel) != on_sentinel_port) continue;
      // Its connection sends what it has before it closes, and its user may have lost the channel.
      if (client->kill.load(std::memory_order_relaxed)) continue;
      if (client->face == Face::kCluster && on_cluster_port != nullptr) {
        if (!accepted.has_value()) accepted = on_cluster_port(by, *topic.name);
        if (!*accepted) continue;
      }
      PostLocked(client, message, bytes_max);
    }
  };
  const ChannelKind kind = shared->shard ? ChannelKind::kShard : ChannelKind::kChannel;
  const auto& channels = topics_[IndexOf(kind)];
  if (const auto topic = channels.find(shared->channel); topic != channels.end()) {
    post(kind, topic->second);
  }
  if (shared->shard) return;
  for (const auto& [pattern, topic] : topics_[IndexOf(ChannelKind::kPattern)]) {
    if (GlobMatch(pattern, shared->channel)) post(ChannelKind::kPattern, topic);
  }
}

void Subscribers::Post(Client* client, std::shared_ptr<const CopiesNotice> notice) {
  std::lock_guard lock(mutex_);
  PostLocked(client, {nullptr, nullptr, std::move(notice)}, kNoticesBytesMax);
}

// What lies here counts like output that waits (network/connection.h). But nobody looks at that
// while the client's loop is busy, so the hard limit is one here, too.
void Subscribers::PostLocked(Client* client, Message message, uint64_t bytes_max) {
  const uint64_t bytes = message.bytes();
  subscribers_[client].messages.Post(*client, std::move(message), bytes, bytes_max,
                                     &client->message_bytes);
}

void Subscribers::Take(Client* client, int protocol, std::string* out) {
  std::vector<Message> messages;
  {
    std::lock_guard lock(mutex_);
    const auto subscriber = subscribers_.find(client);
    if (subscriber == subscribers_.end()) return;
    messages = subscriber->second.messages.Take();
    client->message_bytes.store(0, std::memory_order_relaxed);
  }
  ReplyWriter reply(out, protocol);
  for (const Message& message : messages) {
    if (message.notice != nullptr) {
      Write(*message.notice, *client, reply);
    } else {
      Write(*message.published, message.pattern.get(), reply);
    }
  }
}

void Subscribers::Disconnect(const May& may) {
  std::lock_guard lock(mutex_);
  for (const auto& [client, subscriber] : subscribers_) {
    bool may_stay = true;
    for (size_t kind = 0; kind < kChannelKinds; ++kind) {
      for (const std::string& name : subscriber.names[kind]) {
        may_stay = may_stay && may(*client, static_cast<ChannelKind>(kind), name);
      }
    }
    if (may_stay) continue;
    client->kill.store(true, std::memory_order_relaxed);
    if (client->wake) client->wake();
  }
}

}  // namespace kindred
