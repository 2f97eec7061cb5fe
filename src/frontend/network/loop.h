#ifndef KINDRED_NETWORK_LOOP_H_
#define KINDRED_NETWORK_LOOP_H_

// One loop: a thread with its libuv loop, its Node, its clients' connections and its links.
//
// A turn: whatever is there is read (bytes, timers, the inbox) and fed to the Node and the
// sessions, and what these want is taken out of the Node's outbox after each input. At the end of
// the turn each connection and each link that has something to say writes once. What depends on the
// disk waits in a gate until the store says that it is durable. The clock is read once a turn.
//
// Owned by the process; all methods belong to the loop's thread, but for those that say otherwise.
// Before Start they belong to the thread that starts it.

#include <uv.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"
#include "loop/read_page.h"
#include "network/acceptor.h"
#include "network/connection.h"
#include "network/gate.h"
#include "network/inbox.h"
#include "network/loop_host.h"
#include "network/peer_links.h"
#include "network/seeds.h"
#include "network/short_inputs.h"
#include "network/tcp_stream.h"
#include "network/tls_context.h"
#include "network/turned_away.h"
#include "node/node.h"
#include "store/async_loads.h"
#include "system/wall_clock.h"
#include "system/worker_pool.h"

namespace kindred {

class Loop final : public LoopHost {
 public:
  // All of it outlives the loops.
  struct Deps {
    Server& server;
    Shared& shared;
    Store& store;
    // Looks several records up together, with I/O. Some may be left out, as kNotInMemory, where
    // others are large or cannot be read now: Store::Load has them in time.
    std::function<std::vector<Found>(std::span<const std::string> keys,
                                     std::vector<std::string>* values,
                                     std::span<const uint8_t> omits_bodies)>
        try_load;
    TryScan try_scan;
    std::function<std::unique_ptr<AsyncLoads>()> new_async_loads;
    WorkerPool& workers;
    WorkerPool& script_workers;  // for what may take as long as it likes
    const HandshakeSettings& handshake;
    const PeerTrust& peer_trust;
    const TlsContext& tls;
    PeerTls& peer_tls;
  };

  Loop(const Deps& deps, uint32_t index, uint32_t loops, uint64_t seed);
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // --- any thread

  Inbox& inbox() { return inbox_; }
  // Runs `run` on the loop.
  void Call(std::function<void()> run) { inbox_.Post(CallEvent{std::move(run)}); }

  void Wake(uint64_t connection) override {
    Call([this, connection] { TouchById(connection); });
  }

  // `all` has every loop of the process by its index, and outlives them.
  void Start(const std::vector<std::unique_ptr<Loop>>& all);
  // From now on no command is read; what is in flight is finished.
  void BeginDrain();
  // The node has left its cluster: only the clients of the cluster port stay, to be redirected.
  void OnLeft();
  bool drained() const { return drained_.load(std::memory_order_acquire); }
  // Ends the loop, whatever is in flight, and its thread. No other loop runs on after it has
  // destroyed this one, as they post to each other.
  void BeginStop();
  void Join();

  // How this node's search for its cluster stands.
  struct Search {
    Seeker::State state = Seeker::State::kNone;
    std::string trouble;         // why it was not taken in, the last time or for good
    std::string report;          // each address with what is wrong there
    size_t nodes = 0;            // that the addresses stand for, with this one
    bool may_be_member = false;  // see Seeker
  };
  Search search() const;

  // --- the loop's thread

  // Accepts peers on these listening sockets. `loopback_only`: others are closed.
  void ListenForPeers(const std::vector<int>& listeners, bool loopback_only);
  // Accepts clients, for all loops.
  void ListenForClients(const std::vector<int>& listeners, Face face, bool tls);
  // The same for clients of another protocol than RESP.
  void ListenForGateway(const std::vector<int>& listeners, const GatewayPort& port, bool tls);
  // Dials these addresses, until this node is linked to all members of its cluster. `seeks`: it has
  // none yet. Before the loop has started.
  void BeginSearch(Seeds::Settings settings, bool seeks);
  // Clients are told that this node has no cluster yet, or are served.
  void SetLoading(bool is_loading) { is_loading_ = is_loading; }

  // --- for its connections and links

  uv_loop_t* uv() override { return &uv_; }
  ReadBuffer& read_buffer() override { return read_buffer_; }
  Node& node() override { return node_; }
  Server& server() override { return deps_.server; }
  Admission& admission() override { return admission_; }
  Shared& shared() override { return deps_.shared; }
  const PeerTrust& peer_trust() const override { return deps_.peer_trust; }
  PeerTls& peer_tls() override { return deps_.peer_tls; }
  bool Drains(Face face) const override {
    return draining_ || (has_left_ && face != Face::kCluster);
  }
  uint64_t now_ms() override;
  void OnClientBytes(Connection& connection, std::string_view bytes) override;
  void OnPartialCommand(size_t bytes) override { links_.OnMoving(bytes); }
  void Touch(Connection& connection) override;
  void RunNextTurn(Connection& connection) override;
  void Expect(uint64_t request, Connection& connection) override;
  void OnInput() override;
  void RunOnWorker(std::function<void()> task) override;
  void TellTlsTrouble(const std::string& address, const std::string& why) override;
  void TellHttp(const std::string& address) override;
  void OnArrival() override;
  void OnMessage(Peer from, LinkId link, Message&& message, bool routine) override;
  void DrainOutbox() override;
  void OnLinkUp(Peer peer, const DialedLink::Target& target) override;
  bool OnSeedDown(const DialedLink::Target& target, const std::string& why, bool refused) override;
  void OnLinkDown(Peer peer) override;

 private:
  // What waits for the disk.
  struct ConnectionAgain {
    uint64_t connection = 0;
  };
  using Gated = std::variant<Outbox::Answer, Outbox::Sync, Outbox::Scan, ConnectionAgain>;

  void Run();
  void OnWake();
  void OnEvent(LoopEvent event);
  void OnLoaded(const LoadedEvent& event);
  void OnTick();
  void OnSecond();
  void SetTimer(Connection& connection, uint64_t at_ms);
  void TickConnections();
  void DropOrphanedRequests();
  void RunWaiting();
  void RunAdmitted();
  void RunShortInputs();
  void TouchById(uint64_t connection);
  void TellPacer();
  void WatchDisk();
  void SetTick(uint64_t period_ms);

  void NoteBusy();
  void TellOfFirstLink(Peer peer, bool up);
  void RouteReplies(const std::vector<Outbox::Reply>& replies);
  void Route(const Outbox::Reply& reply);
  void RouteSends(std::vector<Outbox::Send>& sends);
  void RouteHandovers(std::vector<Outbox::Handover>& handovers);
  void RunTask(Outbox::Task task);
  void BeginLoads();
  void TakeAsyncLoads();
  void LoadOnWorkers();
  void LoadAlone(std::string key);
  void Scan(Outbox::Scan scan);

  void EndTurn();
  void ReleaseGated(uint64_t durable);
  void FlushConnections(uint64_t durable);

  void DealClient(ClientEvent event);
  void AddClient(ClientEvent event);
  void AddSurplusClient(ClientEvent event);
  void RemoveClient(uint64_t id);
  void TurnAway(int socket, bool tls, std::string error);
  void AddIncomingLink(int socket);
  void DropOldArrivals();
  void TellRefusal(const IncomingLink& link);
  void TickSearch();
  void NoteDrained();
  void CloseAll();

  const Deps deps_;
  const uint32_t index_;
  const uint32_t loops_;
  const std::vector<std::unique_ptr<Loop>>* all_ = nullptr;  // constant from Start on
  std::thread thread_;                                       // of the owner

  std::atomic<bool> drained_{false};
  mutable Mutex search_mutex_;
  Search search_ GUARDED_BY(search_mutex_);

  // Of the loop's thread.
  uv_loop_t uv_;
  uv_prepare_t before_poll_{};
  uv_check_t after_poll_{};
  uv_idle_t next_turn_{};  // runs, and keeps the loop from sleeping, while connections wait for it
  uv_timer_t tick_{};
  std::unique_ptr<AsyncLoads> async_loads_;  // null after the end
  uv_poll_t async_loaded_{};
  ReadBuffer read_buffer_;
  Inbox inbox_;
  Node node_;
  PeerLinks links_;
  std::vector<std::unique_ptr<Acceptor>> client_acceptors_;
  std::vector<std::unique_ptr<Acceptor>> peer_acceptors_;
  std::vector<std::unique_ptr<IncomingLink>> incoming_;
  std::vector<std::unique_ptr<TurnedAway>> turned_away_;
  std::deque<uint64_t> surplus_;                   // connections, oldest first; some may be gone
  std::map<std::string, uint64_t> told_refusals_;  // to the log, and until when that lasts
  uint64_t tls_trouble_ms_ = 0;                    // when the log was told
  uint64_t tls_troubles_untold_ = 0;
  uint64_t http_told_ms_ = 0;

  Admission admission_;
  absl::flat_hash_map<uint64_t, std::unique_ptr<Connection>> connections_;
  ShortInputs short_inputs_;
  uint64_t last_connection_ = 0;
  uint32_t next_client_loop_ = 0;
  absl::flat_hash_map<uint64_t, uint64_t> requests_;  // request -> connection
  bool has_orphaned_requests_ = false;                // their connections are gone
  std::vector<uint64_t> touched_;                     // connections
  std::vector<uint64_t> flushing_;
  absl::btree_set<std::pair<uint64_t, uint64_t>> timers_;  // when, and which connection
  std::deque<uint64_t> waiting_;                           // that wait for their next turn

  Outbox taken_;                    // of the Node, while it is emptied; kept for its memory
  std::vector<Outbox::Load> load_;  // records that this turn wants from the disk
  Gate<Gated> gate_;
  std::deque<std::function<void()>> for_workers_;  // that the pool had no room for

  uint64_t now_ms_ = 0;   // 0: not read in this turn
  uint64_t tick_ms_ = 0;  // the period of the tick
  uint64_t ticked_ms_ = 0;
  uint64_t busy_since_ms_ = 0;
  uint64_t turn_ms_ = 0;  // when the last turn began
  uint64_t busy_until_ms_ = 0;
  uint64_t next_second_ms_ = 0;
  // What was durable when the disk last moved or nothing waited for it, and when that was, by
  // libuv's clock.
  uint64_t disk_durable_ = 0;
  uint64_t disk_moved_ms_ = 0;
  uint64_t view_version_ = 0;     // that the links fit
  std::unique_ptr<Seeds> seeds_;  // null: this node needs no other way into its cluster
  uint64_t search_from_ms_ = 0;   // by libuv's clock
  bool is_loading_ = false;
  bool draining_ = false;
  bool has_left_ = false;
  bool stopping_ = false;
};

}  // namespace kindred

#endif  // KINDRED_NETWORK_LOOP_H_
