#ifndef KINDRED_CLIENTS_TRACKING_H_
#define KINDRED_CLIENTS_TRACKING_H_

// CLIENT TRACKING: clients that keep copies of what they have read, and are told when a key has
// changed. A client is remembered with each key that it reads, until that changes; or it names
// prefixes, and hears of every key that begins with one (BCAST).
//
// What it is told comes behind the replies that it is still to get. So a copy that it takes from a
// reply that was older is dropped by what follows. As soon as a first client wants it, all nodes
// tell this one of each key that changes (channels/change_feed.h); and whenever something of that
// may have been lost, clients are told to drop everything.
//
// Any thread; one lock, under which those of Clients and Subscribers may be taken.

#include <atomic>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"
#include "channels/channel_directory.h"
#include "clients/clients.h"
#include "clients/joined_changes.h"
#include "clients/remote_redirects.h"
#include "clients/subscribers.h"
#include "message/channel_messages.h"

namespace kindred {

class ClusterView;

struct TrackingOptions {
  bool on = false;
  bool broadcast = false;
  bool opt_in = false;    // only what CLIENT CACHING YES precedes is remembered
  bool opt_out = false;   // all but what CLIENT CACHING NO precedes
  bool no_loop = false;   // it does not want to hear of its own changes
  uint64_t redirect = 0;  // the client that is told instead; 0: none
  std::set<std::string, std::less<>> prefixes = {};
  Peer redirect_node = kSelf;

  bool RemembersReads(bool caching) const {
    return on && !broadcast && (opt_in ? caching : opt_out ? !caching : true);
  }
};

class Tracking {
 public:
  Tracking(Clients& clients, Subscribers& subscribers, ChannelDirectory& directory);

  // `writer`: by which the client's own changes are known. False: there is no client to redirect
  // to, and nothing has changed. It lasts until End or Leave.
  bool Begin(Client* client, const TrackingOptions& options, uint64_t writer);
  // Until then, it also hears of each replica that takes a write. REQUIRES: it has begun
  void NoteMinorityReads(const Client& client);
  void End(Client* client);
  // The client is gone: nothing is told to it any more. REQUIRES: it has left Clients.
  void Leave(Client* client);

  // The client is about to read them.
  void Remember(const Client& client, const std::vector<std::string_view>& keys);
  // The client has read them at some time after changes() was `since`. Those that may have changed
  // meanwhile are invalidated at once.
  void RememberSince(const Client& client, const std::vector<std::string>& keys, uint64_t since);
  uint64_t changes() const;
  // It is not known what the client has read.
  void InvalidateAll(const Client& client);
  void OnChanged(const KeysChanged& changed);
  void OnSecond();

  // Redirects between nodes (clients/remote_redirects.h). At the tracking client's node:
  bool may_have_batches() const { return may_have_batches_.load(std::memory_order_relaxed); }
  std::vector<std::pair<Peer, std::string>> TakeBatches(uint64_t now_ms);
  void OnBatchAnswered(Peer peer, std::optional<std::string_view> answer, const ClusterView& view);
  // At the target's node. False: there is no such client. Nothing: the batch is malformed.
  bool AcceptRedirect(Peer from, uint64_t target, uint64_t now_ms);
  std::optional<std::string> OnBatch(Peer from, std::string_view batch, uint64_t now_ms);
  // At both, by one loop. It also broadcasts what replicas have told.
  void OnTick(const ClusterView& view, uint64_t request_timeout_ms, uint64_t now_ms);

  // tracking-table-max-keys: beyond that, the oldest keys are invalidated.
  void SetKeysMax(uint64_t keys);

  struct Figures {
    size_t clients = 0;
    size_t keys = 0;
    size_t items = 0;  // keys, once for each client that has read them
    size_t prefixes = 0;
  };
  Figures figures() const;

 private:
  struct Tracker {
    Client* client = nullptr;
    TrackingOptions options;
    uint64_t writer = 0;
    bool reads_minority = false;

    bool Ignores(uint64_t writer_of_change) const;
  };
  struct RecentChange {
    uint64_t key_hash = 0;
    uint64_t writer = 0;
  };
  struct ReadKey {
    std::string name;
    absl::InlinedVector<uint64_t, 2> readers = {};  // ids of clients, sorted
  };
  using ReadKeys = std::list<ReadKey>;

  bool AddTargetLocked(uint64_t id) REQUIRES(mutex_);
  bool TellTargetLocked(uint64_t id, const KeysChanged& changed) REQUIRES(mutex_);
  void TellBrokenLocked(Tracker& tracker) REQUIRES(mutex_);
  void EndLocked(Client* client) REQUIRES(mutex_);
  void DropPrefixesLocked(const Tracker& tracker) REQUIRES(mutex_);
  void RememberLocked(uint64_t client, std::string_view key) REQUIRES(mutex_);
  void ForgetReadsLocked() REQUIRES(mutex_);
  void ForgetRecentLocked() REQUIRES(mutex_);
  void TellLocked(Tracker& tracker, const KeysChanged& changed) REQUIRES(mutex_);
  void TellReadersLocked(ReadKeys::iterator key, uint64_t writer) REQUIRES(mutex_);
  void BroadcastLocked(const KeysChanged& sorted) REQUIRES(mutex_);
  void ForgetSomeLocked() REQUIRES(mutex_);

  Clients& clients_;
  Subscribers& subscribers_;
  ChannelDirectory& directory_;
  std::atomic<bool> any_{false};
  std::atomic<bool> may_have_batches_{false};
  uint64_t next_tick_ms_ = 0;  // owned by the loop that calls OnTick

  mutable Mutex mutex_;
  std::map<uint64_t, Tracker> trackers_ GUARDED_BY(mutex_);  // by the client's id
  std::map<uint64_t, Client*> targets_ GUARDED_BY(mutex_);   // of redirects
  ReadKeys keys_ GUARDED_BY(mutex_);                         // oldest first
  absl::flat_hash_map<std::string_view, ReadKeys::iterator, NameHash> keys_by_name_
      GUARDED_BY(mutex_);
  // BCAST: ids by length, then by prefix.
  std::map<size_t, ByName<std::set<uint64_t>>> prefixes_ GUARDED_BY(mutex_);
  size_t items_ GUARDED_BY(mutex_) = 0;
  size_t minority_readers_ GUARDED_BY(mutex_) = 0;
  uint64_t keys_max_ GUARDED_BY(mutex_) = 0;
  uint64_t changes_ GUARDED_BY(mutex_) = 0;
  std::deque<RecentChange> recent_ GUARDED_BY(mutex_);  // the last of these
  JoinedChanges joined_ GUARDED_BY(mutex_);
  RedirectSender sender_ GUARDED_BY(mutex_);
  RedirectWatchdog watchdog_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_TRACKING_H_
