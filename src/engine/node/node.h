// The top of the deterministic core: one object for each loop, which routes that loop's requests,
// messages, ticks and disk events, and leaves what should happen in its outbox. What all loops
// share is in node/shared.h.
//
// Owned by its loop; every method is called by that loop alone.
#ifndef KINDRED_NODE_NODE_H_
#define KINDRED_NODE_NODE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "channels/announcer.h"
#include "channels/publisher.h"
#include "cluster/dead_node_remover.h"
#include "cluster/gossiper.h"
#include "cluster/link_watcher.h"
#include "cluster/members.h"
#include "cluster/roster_changes.h"
#include "cluster/script_library.h"
#include "cluster/seeker.h"
#include "coordinator/concluder.h"
#include "coordinator/keyspace.h"
#include "hold/client_pause.h"
#include "hold/flusher.h"
#include "hold/held_requests.h"
#include "hold/holder.h"
#include "loop/far_counts.h"
#include "loop/held_leases.h"
#include "loop/key_prefetcher.h"
#include "loop/loop_view.h"
#include "loop/rounds.h"
#include "loop/use_tracker.h"
#include "maintenance/cleaner.h"
#include "maintenance/evictor.h"
#include "maintenance/garbage_throttle.h"
#include "maintenance/healer.h"
#include "maintenance/hint_keeper.h"
#include "maintenance/range_source.h"
#include "maintenance/reaper.h"
#include "maintenance/settler.h"
#include "maintenance/splitter.h"
#include "maintenance/sweeper.h"
#include "message/outbox.h"
#include "node/early_messages.h"
#include "node/frame_receiver.h"
#include "node/shared.h"
#include "request/request.h"
#include "routing/forward_receiver.h"
#include "routing/frame_router.h"
#include "routing/read_frames.h"
#include "routing/step_joiner.h"
#include "snapshot/client_snapshots.h"

namespace kindred {

class Coordinator;
class SearchService;

class Node {
 public:
  // `shared` outlives the node.
  Node(Shared& shared, uint32_t loop, uint64_t seed);
  ~Node();

  // A client's command. If it can be answered at once the reply is appended to `reply`. Here and
  // in the next two, databases are as clients name them; below they have their stored numbers.
  Submitted Submit(Request request, std::string* reply, uint64_t now_ms);

  // Commands on these keys are about to come: has their memory at hand. A hint.
  static constexpr size_t kKeysAheadMax = KeyPrefetcher::kKeysMax;
  void LookAhead(std::span<const std::string_view> keys, uint8_t db);
  // The same for these requests of a peer.
  void LookAhead(std::span<const Message> messages);

  // Several commands as one.
  Submitted SubmitCompound(Request request, std::string* reply, uint64_t now_ms);
  // Whether the command may run in a group with `is_segment`, with the same result as by itself.
  bool MayJoinSegment(const Request& request, uint64_t now_ms);
  // A number that no request of this loop has or will have.
  uint64_t NewRequestId() { return ids_.Next(); }

  // A client changes users, and is answered as by Submit; or the node's configuration does, which
  // is tried until it has taken effect.
  Submitted ChangeRoster(RosterChange change, std::string* reply, uint64_t now_ms);
  void InsistOnRosterChange(RosterChange change, uint64_t now_ms);

  // CLIENT PAUSE or UNPAUSE, which is answered as by Submit.
  Submitted PauseClients(const ClientPause& pause, std::string* reply, uint64_t now_ms);
  // Likewise, with `text`, when the commands that run at these members have ended (Holder::Drain).
  Submitted ReplyWhenDrained(std::set<Peer> members, std::string text, std::string* reply,
                             uint64_t now_ms);

  // Has Shared::report answer at the other members, without those that are suspected. With `only`,
  // just that member is asked, and is waited for in any case. `then` may run at once.
  using OnReports = std::function<void(const std::map<Peer, std::string>&, const Turn&)>;
  void AskMembers(std::string question, std::optional<Peer> only, uint64_t deadline_ms,
                  OnReports then, uint64_t now_ms);

  // The session that waited for request `id` is gone; its reply is not wanted any more, but may
  // still
  // come.
  void Abandon(uint64_t id);
  // The session with this Request::connection has ended.
  void OnDisconnect(uint64_t connection, bool is_killed = false);

  // Where a write to this key would run now.
  Peer RouteOf(std::string_view key);

  // No other node holds keys: commands on keys of several slots run as one here.
  bool is_alone() { return view().is_alone(); }

  // What comes from now on has arrived before this, on a steady clock, in microseconds.
  void SetSteady(uint64_t steady_us) { steady_us_ = steady_us; }
  // For Turn::arrived_ms. A driver whose turns take no time need not call it.
  void SetArrival(uint64_t arrived_ms) { arrived_ms_ = arrived_ms; }

  void SetRequestTimeout(uint64_t ms) { timeout_ms_ = ms; }

  // Inputs from the edge. `link` is where an answer goes; for answers on our own links it is 0.
  void OnMessage(Peer from, LinkId link, Message&& message, uint64_t now_ms);
  void OnLinkUp(Peer peer, uint64_t now_ms);    // our link of this loop to `peer` is ready
  void OnLinkDown(Peer peer, uint64_t now_ms);  // it broke
  void OnHandover(Outbox::Handover handover, uint64_t now_ms);
  void OnPost(const Outbox::Post& post, uint64_t now_ms);
  void OnLoaded(const std::string& key, Found found, std::string_view value, uint64_t now_ms);
  void OnScanned(uint64_t ticket, Page page, uint64_t now_ms);
  void OnSynced(uint64_t round, uint64_t now_ms);
  void OnComputed(uint64_t request, uint64_t now_ms);  // of a task
  void OnTick(uint64_t now_ms);                        // every few milliseconds
  // What came since the last call has come: its writes and transactions start, its frames leave,
  // and the leases that it wants are asked for.
  void EndTurn(uint64_t now_ms);
  bool WantsEndTurn() const;
  // Before replies leave, so that OBJECT IDLETIME knows of their commands everywhere.
  void FlushUses() { uses_.Flush(); }
  // The part of that which runs and sends frames.
  void FlushFrames(uint64_t now_ms);
  // Every second; of loop 0's node alone.
  void OnSecond(uint64_t now_ms);

  // Becomes a member of the cluster that the peer on the other end of our link belongs to. Only
  // loop 0's node, on a node that is alone and holds no keys; what came of it is in members().
  void Join(Peer seed, uint64_t now_ms) { members_.Join(seed, TurnAt(now_ms)); }
  const Members& members() const { return members_; }
  // How a node that is alone finds whom to join.
  Seeker& seeker() { return seeker_; }
  void OnSeedUp(Peer peer, uint64_t now_ms);

  // What this loop's clients subscribe to; its outbox is the node's.
  Announcer& announcer() { return announcer_; }

  Outbox& outbox() { return outbox_; }
  // The latest snapshot; good until the next call into the node.
  const ClusterView& view() { return view_.Latest(); }
  Shared& shared() { return shared_; }
  // Jobs that wait for replicas, or for a primary.
  size_t pending() const {
    return frame_router_.size() + router_.size() + read_frames_.size() + reader_.size();
  }
  // Commands and transactions of this loop's clients that are on their way.
  size_t client_requests() const;
  // Whether clients have sent commands on keys since the last call.
  bool TakeHasClients() { return std::exchange(has_clients_, false); }
  bool delays_prepares() const { return !delayed_prepares_.empty(); }
  uint32_t loop() const { return loop_; }

 private:
  struct RunDeps;

  Turn TurnAt(uint64_t now_ms);
  bool MayHold() const { return stops_commands_ || held_.size() > 0 || !shared_.holds().empty(); }
  // Nothing: it may run. Otherwise it waits for a hold, or is refused.
  std::optional<Submitted> Hold(Request& request, std::string* reply, uint64_t now_ms);
  void ReleaseHeld(uint64_t now_ms);
  bool WantsFollow() const { return followed_changes_ != shared_.holds().changes(); }
  void FollowHolds(uint64_t now_ms);
  // True: the message is put off, as its sender may not hold.
  bool Fence(Peer from, LinkId link, Message& message, const Turn& turn);
  Submitted Settled(const Submitted& submitted, std::string* reply, const Turn& turn);
  Submitted SubmitPublish(const Request& request, std::string* reply, const Turn& turn);
  Submitted SubmitReport(const Request& request, const Turn& turn);
  void OnPublishMessage(Peer from, LinkId link, Publish&& publish, const Turn& turn);
  void Dispatch(Peer from, LinkId link, Message&& message, const Turn& turn);
  void DispatchEarly(const Turn& turn);
  void SettleHandovers(const Turn& turn);
  void FindMissed(const Outbox::Missed& missed, const Turn& turn);
  bool HasOwnHandover() const;

  // Requests of peers about single records.
  void OnAskFrame(Peer from, LinkId link, const AskFrame& frame, const Turn& turn);
  void OnAskMessage(Peer from, LinkId link, const Ask& ask, const Turn& turn);
  void OnLeaseAsk(Peer from, const LeaseAsk& ask, const Turn& turn);
  void OnLease(Peer from, Lease&& lease, const Turn& turn);
  void OnWrites(Peer from, LinkId link, std::span<Guarded> writes, bool is_framed,
                const Turn& turn);
  void OnAck(Peer from, const Ack& ack, const Turn& turn);
  void OnNack(Peer from, const Nack& nack, const Turn& turn);
  void OnAckFrame(Peer from, const AckFrame& ack, const Turn& turn);
  void OnGroupAskMessage(LinkId link, const GroupAsk& ask, const Turn& turn);
  void OnGroupsDecided(std::span<const GroupDecided> groups, const Turn& turn);
  void ShowDecided(Stripe& stripe, const GroupDecided& decided);  // under its lock
  void OnReplicateMessage(Peer from, LinkId link, const Replicate& replicate, const Turn& turn);
  void AnswerLinkAt(uint64_t at_us, LinkId link, Answered&& answered, const Turn& turn);
  void OnPrepareMessage(Peer from, LinkId link, Prepare prepare, const Turn& turn);
  bool MayGrantNow(Peer from, const Prepare& prepare, const Turn& turn);
  bool IsLeased(Peer from, const Prepare& prepare, const Turn& turn);
  void RunDelayedPrepares(LinkId link, uint32_t vnode, const Turn& turn);
  bool WaitsForPrepare(LinkId link, uint32_t vnode, const Turn& turn);
  void RetryDelayed(const Turn& turn);
  void AnswerPrepare(Peer from, LinkId link, const Prepare& prepare, const Turn& turn);

  static void AnswerLink(LinkId link, Answered&& answered, const Turn& turn);
  template <typename Act>
  void WithPrimary(uint64_t round, const Act& act);

  Shared& shared_;
  const uint32_t loop_;
  Outbox outbox_;

  // The components of this loop, layer by layer; node_wiring.cc says what each is handed.
  LoopView view_;
  JobIds ids_;
  Waits waits_;
  Rounds rounds_{{shared_.store(), shared_.timeout_extension(), ids_, waits_}};
  RecordLoader loader_;
  FrameReceiver frames_;
  PeerTimings timings_;
  HeldLeases held_leases_;
  UseTracker uses_{shared_.eviction().uses(), rounds_};

  StepJoiner step_joiner_;
  OwnCopy own_copy_;
  Router router_;
  ReplySender replies_;
  FrameRouter frame_router_;
  KeyReader reader_;
  ReadFrames read_frames_{reader_};
  ForwardReceiver forwards_;

  Holder holder_;
  Flusher flusher_{holder_, shared_.disk(), shared_.events(), ids_};

  Concluder concluder_;
  Keyspace keyspace_;
  const std::unique_ptr<const RunDeps> run_deps_;
  const std::unique_ptr<Coordinator> coordinator_;
  FarCounts far_counts_;

  SnapshotRounds snapshot_rounds_;
  ClientSnapshots snapshots_;

  GarbageThrottle garbage_throttle_;
  Sweeper sweeper_;
  Reaper reaper_;
  Evictor evictor_;
  Healer healer_;
  RangeSource range_source_;
  Settler settler_;
  HintKeeper hint_keeper_;
  Cleaner cleaner_;
  Splitter splitter_;

  DisplacedKeys displaced_keys_;
  Members members_;
  Seeker seeker_;
  Gossiper gossiper_;
  LinkWatcher link_watcher_;
  DeadNodeRemover remover_;
  RosterChanges roster_changes_;
  ScriptLibrary script_library_;

  Announcer announcer_;
  Publisher publisher_;
  const std::unique_ptr<SearchService> search_;

  struct DelayedPrepare {
    Peer from = kSelf;
    LinkId link = 0;
    uint64_t until_ms = 0;
    Prepare prepare;
  };
  struct DelayedWrite {  // behind a delayed Prepare of its writer
    Peer from = kSelf;
    LinkId link = 0;
    uint32_t vnode = 0;
    Guarded guarded;
  };
  EarlyMessages early_;
  EarlyMessages fenced_;
  HeldRequests held_;
  uint64_t followed_changes_ = 0;  // see Holds::changes
  uint64_t followed_ms_ = 0;
  bool stops_commands_ = false;  // for a hold, all those on keys
  NextTick retry_delayed_{waits_, [this](const Turn& turn) { RetryDelayed(turn); }};
  DatabaseMap databases_;  // as of the last tick
  uint64_t steady_us_ = 0;
  uint64_t arrived_ms_ = 0;
  uint64_t timeout_ms_ = shared_.settings().request_timeout_ms;
  bool has_clients_ = false;
  std::vector<DelayedPrepare> delayed_prepares_;  // at most kDelayedPreparesMax
  std::vector<DelayedWrite> delayed_writes_;      // in the order in which they came
  std::string key_ahead_;                         // LookAhead's record key
};

}  // namespace kindred

#endif  // KINDRED_NODE_NODE_H_
