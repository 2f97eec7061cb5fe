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
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "channels/announcer.h"
#include "channels/publisher.h"
#include "message/outbox.h"
#include "node/coordinator.h"
#include "node/early_messages.h"
#include "node/far_counts.h"
#include "node/healer.h"
#include "node/held_leases.h"
#include "node/held_records.h"
#include "node/keyspace.h"
#include "node/members.h"
#include "node/news_broadcast.h"
#include "node/request.h"
#include "node/roster_changes.h"
#include "node/script_library.h"
#include "node/settler.h"
#include "node/shared.h"
#include "node/sweeper.h"

namespace kindred {

class Cleaner;
class Evictor;
class Gossiper;
class HintKeeper;
class Seeker;

class Node {
 public:
  // `shared` outlives the node.
  Node(Shared& shared, uint32_t loop, uint64_t seed);
  ~Node();

  // A client's command. If it can be answered at once the reply is appended to `reply`. Here and
  // in the next two, databases are as clients name them; below they have their stored numbers.
  Submitted Submit(Request request, std::string* reply, uint64_t now_ms);

  // Commands on these keys are about to come: has their memory at hand. A hint.
  static constexpr size_t kKeysAheadMax = 16;
  void LookAhead(std::span<const std::string_view> keys, uint8_t db);
  // The same for these requests of a peer.
  void LookAhead(std::span<const Message> messages);

  // Several commands as one. REQUIRES: they have keys, and all keys are in one slot if the node is
  // not alone.
  Submitted SubmitGroup(GroupRequest request, std::string* reply, uint64_t now_ms);

  // A client changes users, and is answered as by Submit; or the node's configuration does, which
  // is tried until it has taken effect.
  Submitted ChangeRoster(RosterChange change, std::string* reply, uint64_t now_ms);
  void InsistOnRosterChange(RosterChange change, uint64_t now_ms);

  // The session that waited for request `id` is gone; its reply is not wanted any more.
  void Abandon(uint64_t id);

  // Where a write to this key would run now. Writes of one connection to one key stay in order as
  // long as it is the same peer.
  Peer RouteOf(std::string_view key);

  // No other node holds keys: commands on keys of several slots run as one here.
  bool is_alone() { return view().is_alone(); }

  // What comes from now on has arrived before this, on a steady clock, in microseconds.
  void SetSteady(uint64_t steady_us) { steady_us_ = steady_us; }

  // Inputs from the edge. `link` is where an answer goes; for answers on our own links it is 0.
  void OnMessage(Peer from, LinkId link, Message&& message, uint64_t now_ms);
  void OnLinkUp(Peer peer, uint64_t now_ms);    // our link of this loop to `peer` is ready
  void OnLinkDown(Peer peer, uint64_t now_ms);  // it broke
  void OnHandover(Outbox::Handover handover, uint64_t now_ms);
  void OnLoaded(const std::string& key, Found found, std::string_view value, uint64_t now_ms);
  void OnScanned(uint64_t ticket, Page page, uint64_t now_ms);
  void OnSynced(uint64_t round, uint64_t now_ms);
  void OnComputed(uint64_t request, uint64_t now_ms);  // of a task
  void OnTick(uint64_t now_ms);  // every few milliseconds
  // What came since the last call has come: the leases that it wants are asked for now.
  void EndTurn(uint64_t now_ms) { leases_.EndTurn(TurnAt(now_ms)); }
  bool WantsEndTurn() const { return leases_.WantsEndTurn(); }
  // Every second; of loop 0's node alone.
  void OnSecond(uint64_t now_ms);

  // Becomes a member of the cluster that the peer on the other end of our link belongs to. Only
  // loop 0's node, on a node that is alone and holds no keys; what came of it is in members().
  void Join(Peer seed, uint64_t now_ms) { members_.Join(seed, TurnAt(now_ms)); }
  const Members& members() const { return members_; }
  // How a node that is alone finds whom to join.
  Seeker& seeker() { return *seeker_; }
  void OnSeedUp(Peer peer, uint64_t now_ms);

  // What this loop's clients subscribe to; its outbox is the node's.
  Announcer& announcer() { return announcer_; }

  Outbox& outbox() { return outbox_; }
  const ClusterView& view();  // the latest snapshot; good until the next call into the node
  Shared& shared() { return shared_; }
  size_t pending() const { return coordinator_.pending(); }
  bool delays_prepares() const { return !delayed_prepares_.empty(); }

  // --- for the parts of the node

  using Deferred = std::function<void(const Turn&)>;
  // The record key and vnode of a key. As all here, within a turn: its view is the one of the turn,
  // which another loop may be replacing.
  void Locate(std::string_view key, uint8_t db, std::string* record_key, uint32_t* vnode);
  uint32_t VnodeOfRecordKey(std::string_view record_key);
  // The vnode of all these record keys; nothing if one is none, or they are of several.
  std::optional<uint32_t> CommonVnode(std::span<const std::string> record_keys);
  const Topology& topology() const { return view_->topology(); }  // by which they are located
  // The key's entry; null if its record has to come from the disk, or others wait for that: then
  // what `later()` gives, a Deferred, runs when it is there, in turn. Only then is it asked for, so
  // that nothing is copied for a record that is here. REQUIRES: the stripe's lock.
  template <typename Later>
  CachedRecord* FindOrDefer(Stripe& stripe, const std::string& key, const Later& later) {
    CachedRecord* entry = FindUnlessLoading(stripe, key);
    if (entry != nullptr) return entry;
    std::string to_load = key;  // what comes later may take the key with it
    DeferUntilLoaded(stripe, std::move(to_load), later());
    return nullptr;
  }
  // The same for several keys; the entries stay where they are as long as they are held on to.
  template <typename Later>
  std::optional<HeldRecords> FindAllOrDefer(Stripe& stripe, std::span<const std::string> keys,
                                            const Later& later) {
    const auto later_with_all = [&]() -> Deferred {
      if (keys.size() == 1) return later();
      auto awaited = std::make_shared<AwaitedKeys::Hold>();
      for (const std::string& key : keys) awaited->Add(stripe.awaited(), key);
      return [awaited, again = later()](const Turn& turn) { again(turn); };
    };
    HeldRecords held;
    for (const std::string& key : keys) {
      CachedRecord* entry = FindOrDefer(stripe, key, later_with_all);
      if (entry == nullptr) return {};
      held.Add(entry);
    }
    return held;
  }
  bool IsLoading(std::string_view key) const { return !loading_.empty() && loading_.contains(key); }
  // A peer knows of a flush. REQUIRES: no stripe's lock is held.
  void LearnFlush(uint8_t db, uint64_t time, const Turn& turn);
  // Whatever clients of this node keep may be out of date.
  void ForgetCopies(const Turn& turn);
  // When to stop waiting for a peer's answer and ask another one as well.
  uint64_t HedgeMs(Peer peer) const;
  // When this loop heard of the peer last, over its own link to it; 0: never.
  uint64_t heard_ms(Peer peer) const { return peer < heard_ms_.size() ? heard_ms_[peer] : 0; }
  // Has the peer answer at once, if it does anything at all. Not more often than makes sense.
  void Probe(Peer peer, const Turn& turn);
  void NoteLatency(Peer peer, uint64_t ms);
  // Merges a copy into an entry, whose stripe's lock is held.
  Answered TakeCopy(Stripe& stripe, CachedRecord& entry, const Replicate& replicate);
  uint32_t loop() const { return loop_; }
  // A command over the whole keyspace, for a script.
  void AskKeyspace(const Request& request, Keyspace::Then then, const Turn& turn) {
    keyspace_.Submit(request, turn, std::move(then));
  }
  // Runs `act`, which may call view(), without ending the turn: its view stays.
  template <typename Act>
  void WithinTurn(const Act& act) {
    keeps_view_ = true;
    act();
    keeps_view_ = false;
  }
  // See KeyReader.
  void Mend(const std::string& record_key, const Turn& turn) {
    coordinator_.reader().Mend(record_key, turn);
  }
  size_t mending() { return coordinator_.reader().mending(); }
  void OnMended(const std::string& key, bool is_filled, const Turn& turn) {
    healer_.OnMended(key, is_filled, turn);
  }
  // See Coordinator.
  void SendOwn(std::shared_ptr<const Commands> commands, Router::How how, Job::Then then,
               const Turn& turn) {
    coordinator_.SendOwn(std::move(commands), how, std::move(then), turn);
  }
  // See Coordinator; and what has come of it.
  void Evict(const std::string& record_key, bool only_volatile, const Turn& turn) {
    coordinator_.Evict(record_key, only_volatile, turn);
  }
  void OnEvicted(const std::string& record_key, bool is_gone);
  // See Coordinator; and what the nodes have agreed on, if that is known.
  void AgreeOn(const Topology& next, const Turn& turn) { coordinator_.AgreeOn(next, turn); }
  void OnAgreed(const std::optional<Topology>& stands, const Turn& turn) {
    members_.OnAgreed(stands, turn);
  }
  void AskAgreed(const Turn& turn) { coordinator_.AgreeOn(Topology(), turn); }
  void OnToldAgreed(const std::optional<Topology>& stands, const Turn& turn) {
    members_.OnToldAgreed(stands, turn);
  }
  void AskToJoin(Peer member, const Turn& turn) { members_.AskToJoin(member, turn); }
  // What stands in a decision. REQUIRES: no stripe's lock is held.
  void OnVerdict(const Verdict& verdict, const Turn& turn);
  bool is_showing_transaction() const { return !verdicts_.empty(); }

 private:
  Turn TurnAt(uint64_t now_ms);
  Submitted Settled(const Submitted& submitted, std::string* reply, const Turn& turn);
  Submitted SubmitPublish(const Request& request, std::string* reply, const Turn& turn);
  void OnPublishMessage(Peer from, LinkId link, Publish&& publish, const Turn& turn);
  void Dispatch(Peer from, LinkId link, Message&& message, const Turn& turn);
  void DispatchEarly(const Turn& turn);
  void SettleHandovers(const Turn& turn);
  bool HasOwnHandover() const;

  // Requests of peers about single records.
  void OnAskMessage(Peer from, LinkId link, const Ask& ask, const Turn& turn);
  void OnLeaseAsk(Peer from, const LeaseAsk& ask, const Turn& turn);
  void OnLease(Peer from, Lease&& lease, const Turn& turn);
  void OnGuardedMessage(Peer from, LinkId link, Guarded&& guarded, const Turn& turn);
  void OnGroupDecided(const GroupDecided& decided);
  void OnReplicateMessage(Peer from, LinkId link, const Replicate& replicate, const Turn& turn);
  void TickDelayedAcks(const Turn& turn);
  void OnPrepareMessage(Peer from, LinkId link, Prepare prepare, const Turn& turn);
  bool MayGrantNow(Peer from, const Prepare& prepare, const Turn& turn);
  bool IsLeased(Peer from, const Prepare& prepare, const Turn& turn);
  void RunDelayedPrepares(LinkId link, uint32_t vnode, const Turn& turn);
  bool WaitsForPrepare(LinkId link, uint32_t vnode, const Turn& turn);
  void RunDelayedWrites(const Turn& turn);
  void TickDelayedPrepares(const Turn& turn);
  void AnswerPrepare(Peer from, LinkId link, const Prepare& prepare, const Turn& turn);

  // Groups of writes of which nobody knows whether they are decided (node_groups.cc).
  void Conclude(std::vector<Guarded> groups, const Turn& turn);
  void Doubt(std::vector<Guarded> groups, const Turn& turn);
  void TickGroups(const Turn& turn);
  void NoteParts(const std::vector<UndecidedGroup>& kept, const Turn& turn);
  void AskForDecisions(const std::vector<Guarded>& groups, const Turn& turn);
  void TickDoubts(const Turn& turn);
  static void AnswerLink(LinkId link, Answered&& answered, const Turn& turn);
  template <typename Act>
  void WithPrimary(uint64_t round, const Act& act);
  // The stripes whose time this loop keeps.
  template <typename Act>
  void ForOwnStripes(const Act& act) {
    for (uint32_t index = loop_; index < shared_.stripes(); index += shared_.settings().loops) {
      Shared::StripeAndPrimary& place = shared_.stripe(index);
      std::lock_guard lock(place.stripe.mutex());
      act(place);
    }
  }
  CachedRecord* FindUnlessLoading(Stripe& stripe, const std::string& key);
  void DeferUntilLoaded(Stripe& stripe, std::string key, Deferred again);

  Shared& shared_;
  const uint32_t loop_;
  Outbox outbox_;
  std::shared_ptr<const ClusterView> view_;
  uint64_t view_version_ = UINT64_MAX;
  bool keeps_view_ = false;
  HeldLeases leases_;
  Coordinator coordinator_;
  Keyspace keyspace_;
  NewsBroadcast broadcast_;
  RosterChanges roster_changes_;
  ScriptLibrary script_library_;
  Members members_;
  std::unique_ptr<Seeker> seeker_;
  Sweeper sweeper_;
  std::unique_ptr<Evictor> evictor_;
  Healer healer_;
  Settler settler_;
  std::unique_ptr<HintKeeper> hint_keeper_;
  std::unique_ptr<Cleaner> cleaner_;
  FarCounts far_counts_;
  std::unique_ptr<Gossiper> gossiper_;
  Announcer announcer_;
  Publisher publisher_;
  struct Loading {
    uint64_t ticket = 0;  // replica/loads.h
    std::vector<Deferred> waiting;
  };
  std::map<std::string, Loading, std::less<>> loading_;
  // Groups that are to be concluded when it is known what their decisions say.
  struct InDoubt {
    std::vector<Guarded> groups;
    uint64_t ask_ms = 0;
  };
  std::vector<InDoubt> doubts_;
  std::vector<Verdict> verdicts_;  // of large transactions whose parts have not all been shown yet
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
  struct DelayedAck {
    LinkId link = 0;
    uint64_t until_us = 0;
    Answered ack;
  };
  EarlyMessages early_;
  DatabaseMap databases_;                 // as of the last tick
  std::vector<DelayedAck> delayed_acks_;  // of changes that readers have not been told of
  uint64_t steady_us_ = 0;
  uint64_t sweep_groups_ms_ = 0;  // when it is next looked for groups that nobody touches
  std::vector<UndecidedGroup> groups_left_;       // that were there the last time
  std::vector<DelayedPrepare> delayed_prepares_;  // at most kDelayedPreparesMax
  std::vector<DelayedWrite> delayed_writes_;      // in the order in which they came
  std::vector<uint64_t> heard_ms_, probed_ms_;    // by peer
  std::string key_ahead_;                         // LookAhead's record key
  std::vector<double> slow_ms_;  // by peer: about the 99th percentile of its answers
};

}  // namespace kindred

#endif  // KINDRED_NODE_NODE_H_
