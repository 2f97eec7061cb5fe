#ifndef KINDRED_CLIENTS_SUBSCRIBERS_H_
#define KINDRED_CLIENTS_SUBSCRIBERS_H_

// Which of this node's clients subscribe to what, and what was published for them, or tells them
// that a key has changed (clients/tracking.h): a message lies here, once for all receivers, until
// each client's loop has taken it and written it down.
//
// Any thread; one lock. For subscribers at other nodes see channels/channel_directory.h.

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/mutex.h"
#include "channels/channel_directory.h"
#include "clients/clients.h"
#include "clients/mailbox.h"
#include "message/channel_messages.h"
#include "message/message.h"

namespace kindred {

// For a client that keeps copies of keys, or that another redirects to (clients/tracking.h).
struct CopiesNotice {
  explicit CopiesNotice(KeysChanged what, bool for_another = false, uint64_t gone = 0)
      : changed(std::move(what)), redirected(for_another), broken_redirect(gone) {}
  KeysChanged changed;
  bool redirected = false;
  uint64_t broken_redirect = 0;  // not 0: the redirect target, which is gone
};

class Subscribers {
 public:
  using Names = std::set<std::string, std::less<>>;

  // False if the client had subscribed, or had not. It lives until Leave.
  bool Add(Client* client, ChannelKind kind, std::string_view name);
  bool Remove(Client* client, ChannelKind kind, std::string_view name);
  Names NamesOf(Client* client, ChannelKind kind) const;
  // The client gets nothing any more, not even what lies here. Returns what it had subscribed to.
  std::array<Names, kChannelKinds> Leave(Client* client);

  // For all clients that have subscribed to its channel, or to a pattern that fits. A client for
  // which more than `bytes_max` would lie here is disconnected; 0: there is no limit.
  // Clients of the cluster port get it only by subscriptions that `on_cluster_port` accepts, if
  // that is given.
  using Accepts = std::function<bool(ChannelKind kind, std::string_view name)>;
  void Deliver(Publish published, uint64_t bytes_max, const Accepts& on_cluster_port = nullptr);
  // Clients of the Sentinel port get these messages only, and no other client gets them.
  void DeliverOnSentinelPort(Publish published);
  // It need not have subscribed to anything.
  void Post(Client* client, std::shared_ptr<const CopiesNotice> notice);
  // Appends what lies here for the client.
  void Take(Client* client, int protocol, std::string* out);

  // Disconnects clients that have subscribed to what they may not.
  using May = std::function<bool(const Client& client, ChannelKind kind, std::string_view name)>;
  void Disconnect(const May& may);

 private:
  struct Message {
    std::shared_ptr<const Publish> published;
    std::shared_ptr<const std::string> pattern;            // by which it came; null: by its channel
    std::shared_ptr<const CopiesNotice> notice = nullptr;  // instead

    uint64_t bytes() const;
  };
  struct Subscriber {
    std::array<Names, kChannelKinds> names;
    Mailbox<Message> messages;
  };
  struct Topic {
    std::shared_ptr<const std::string> name;
    absl::flat_hash_set<Client*> clients;
  };

  void DeliverTo(bool on_sentinel_port, Publish published, uint64_t bytes_max,
                 const Accepts& on_cluster_port);
  void DropLocked(Client* client, ChannelKind kind, std::string_view name) REQUIRES(mutex_);
  void PostLocked(Client* client, Message message, uint64_t bytes_max) REQUIRES(mutex_);

  mutable Mutex mutex_;
  absl::flat_hash_map<Client*, Subscriber> subscribers_ GUARDED_BY(mutex_);
  std::array<ByName<Topic>, kChannelKinds> topics_ GUARDED_BY(mutex_);  // by ChannelKind
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_SUBSCRIBERS_H_
