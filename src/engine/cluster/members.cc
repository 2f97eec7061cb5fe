#include "cluster/members.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "topology/planner.h"
#include "topology/vacancy.h"

namespace kindred {

Members::Members(const Deps& deps, DisplacedKeys& displaced_keys, std::string_view stored_vote)
    : deps_(deps), displaced_keys_(displaced_keys), vote_(deps.store, deps.cluster, stored_vote) {}

// --- heartbeats

// By the latest view, as it may have changed in this turn.
SyncState Members::SyncStateToTell(const Turn& turn) const {
  if (turn.loop != 0) return {};
  const auto view = deps_.cluster.view();
  SyncState own = view->sync_state(kSelf);
  if (view->peer_version() < kTornVersion) own.torn = 0;
  return own;
}

template <typename AnyHeartbeat>
AnyHeartbeat Members::HeartbeatOf(uint64_t id, uint64_t asked_ms, const Turn& turn) {
  DotClock& clock = deps_.clock;
  return {id,
          turn.view->epoch(),
          clock.last(),
          clock.decided(deps_.store.durable()),
          deps_.flushes.flushed(),
          deps_.roster.told(),
          turn.view->addresses(),
          deps_.time.TellClocks(asked_ms, turn.arrived_ms),
          turn.view->refuses_writes(kSelf),
          deps_.decisions.own_parts_from_ms(),
          SyncStateToTell(turn)};
}

template <typename AnyHeartbeat>
void Members::Learn(Peer from, const AnyHeartbeat& heartbeat, const Turn& turn) {
  if (!turn.view->IsMember(from)) return;
  if (!deps_.clock.Hear(heartbeat.clock, turn.now_ms)) return;
  deps_.clock.Learn(heartbeat.decided);
  for (uint8_t db = 0; db < std::min(heartbeat.flushed.size(), Stripe::kDatabases); ++db) {
    deps_.flushes.Learn(db, heartbeat.flushed[db], turn);
  }
  if (heartbeat.epoch > turn.view->epoch()) {
    turn.out->sends.push_back({from, turn.loop, TopologyAsk{++last_id_}});
  }
  // One loop listens, and asks, for all. Where addresses differ each side asks the other, and both
  // know the later ones then.
  if (turn.loop != 0) return;
  deps_.cluster.OnRefusesWrites(from, heartbeat.refuses_writes);
  // Its clock may be ahead, and what it says of the future is nothing to count on.
  deps_.decisions.OnPartsFrom(from, std::min(heartbeat.parts_from_ms, turn.time_ms));
  if (heartbeat.epoch == turn.view->epoch() && heartbeat.addresses != turn.view->addresses()) {
    turn.out->sends.push_back({from, 0, TopologyAsk{++last_id_}});
  }
  if (heartbeat.roster > deps_.roster.snapshot().roster->version()) {
    turn.out->sends.push_back({from, 0, RosterAsk{++last_id_}});
  }
}

void Members::SendHeartbeat(Peer peer, const Turn& turn) {
  auto heartbeat = HeartbeatOf<Heartbeat>(++last_id_, turn.now_ms, turn);
  if (!turn.view->IsMember(peer)) heartbeat.sync_state = {};  // it may run an older release
  turn.out->sends.push_back({peer, turn.loop, std::move(heartbeat)});
}

void Members::OnMessage(Peer from, LinkId link, Heartbeat message, const Turn& turn) {
  Learn(from, message, turn);
  if (turn.view->IsMember(from)) heartbeat_ms_[from] = turn.now_ms;
  // Also to a node that is about to join.
  if (turn.loop == 0 && !turn.view->is_alone() && !Sabotaged(deps_.settings.rules.tell_version)) {
    turn.out->answers.push_back({link, 0, VersionToTell(*turn.view)});
  }
  auto seen = HeartbeatOf<HeartbeatSeen>(message.id, message.clocks.asked_ms, turn);
  if (!turn.view->IsMember(from)) seen.sync_state = {};
  turn.out->answers.push_back({link, 0, std::move(seen)});
}

// A node that joins compares its clock before it is a member, or it would name its first dots by
// it.
void Members::OnMessage(Peer from, LinkId, HeartbeatSeen message, const Turn& turn) {
  if (message.roster.has_value() && turn.view->IsMember(from)) deps_.roster.Note(*message.roster);
  deps_.roster.doubt().OnAnswer(from, message.clocks.asked_ms);
  ReviewRoster(turn);
  deps_.cluster.OnClocks(from, message.clocks, message.clock, turn.arrived_ms);
  Learn(from, message, turn);
}

void Members::OnMessage(Peer, LinkId, DecidedNews message, const Turn&) {
  deps_.clock.Learn(message.decided);
}

// All that can be reached.
void Members::TellMembers(const Message& message, const Turn& turn) {
  for (Peer peer : turn.view->members()) {
    if (peer != kSelf && turn.view->link_up(peer))
      turn.out->sends.push_back({peer, turn.loop, message});
  }
}

void Members::OnTick(const Turn& turn) {
  ReviewRoster(turn);
  // That others are to write in this node's place they hear at once.
  const bool refuses_writes = turn.view->refuses_writes(kSelf);
  const SyncState sync_state = SyncStateToTell(turn);
  const bool is_news = refuses_writes != told_refuses_writes_ || sync_state != told_sync_state_;
  told_refuses_writes_ = refuses_writes;
  told_sync_state_ = sync_state;
  if (is_news || turn.now_ms >= next_heartbeat_ms_) {
    next_heartbeat_ms_ = turn.now_ms + deps_.settings.heartbeat_ms;
    TellMembers(HeartbeatOf<Heartbeat>(++last_id_, turn.now_ms, turn), turn);
    if (turn.loop == 0 && turn.view->has_disk_trouble(kSelf)) TellMembers(DiskTrouble(), turn);
  }
  if (turn.loop == 0 && deps_.clock.TakeGuardedSent()) {
    const DecidedNews news{deps_.clock.decided(deps_.store.durable())};
    if (!turn.view->is_large()) TellMembers(news, turn);
    for (Peer peer : deps_.clock.TakeGuardedSentTo()) {
      if (peer != kSelf && turn.view->link_up(peer)) turn.out->sends.push_back({peer, 0, news});
    }
  }
  if (running_.has_value() && turn.now_ms >= running_->deadline_ms) TimeOut(turn);
  if (deferred_.has_value()) Adopt(*std::exchange(deferred_, std::nullopt), turn);
  vote_.OnTick(turn);
  if (running_.has_value() && running_->later != nullptr && turn.now_ms >= running_->later_ms)
    (this->*std::exchange(running_->later, nullptr))(turn);
  TickRequested(turn);
  LearnOutcomeOfSwap(turn);
  TickMoves(turn);
  TickColocation(turn);
}

// --- the topology and the roster

void Members::OnMessage(Peer, LinkId link, TopologyAsk message, const Turn& turn) {
  turn.out->answers.push_back({link, 0, TopologyTell{message.id, turn.view->topology().Encode()}});
}

void Members::OnMessage(Peer from, LinkId, TopologyTell message, const Turn& turn) {
  const auto topology = Topology::Decode(message.topology);
  if (!topology.ok()) return;
  // The nodes that were given up may have gone on, and have taken in others.
  const bool may_be_theirs = !turn.view->IsMember(from) && deps_.guard.has_given_up_any();
  if (may_be_theirs && join_state_ != JoinState::kAsking) return;
  if (topology->IndexOf(deps_.cluster.self_id()).has_value() || turn.view->IsMember(from))
    Adopt(*topology, turn);
}

// A node that was replaced may still read under a lease of this one, if this one has missed the
// Freeze. Writes of the new epoch would not wait for it.
bool Members::Adopt(const Topology& topology, const Turn& turn) {
  // This node was given up. The next handshake says so, and has it refilled.
  if (HasVacancyOf(topology, deps_.cluster.self_id())) return true;
  const auto view = deps_.cluster.view();
  std::vector<Peer> dropped;
  for (size_t i = 0; topology.epoch() > view->epoch() && i < view->members().size(); ++i) {
    const NodeInfo& node = view->topology().nodes()[i];
    if (!node.is_leaving && !topology.IndexOf(node.id).has_value())
      dropped.push_back(view->PeerOfNode(i));
  }
  if (!dropped.empty() && !Sabotaged(deps_.settings.rules.outwait_leases)) {
    deps_.leases.Suspend(turn.steady_us + Leases::kMsMax * 1000);
    if (!deps_.leases.ReadersOf(dropped, turn.steady_us).empty()) {
      deferred_ = topology;
      return false;
    }
  }
  deps_.cluster.Install(topology);
  return true;
}

void Members::OnMessage(Peer from, LinkId link, Install message, const Turn& turn) {
  OnMessage(from, link, TopologyTell{message.id, std::move(message.topology)}, turn);
  turn.out->answers.push_back(
      {link, deps_.store.last_sequence(), Installed{message.id, deps_.cluster.view()->epoch()}});
}

bool Members::HasRoster() const { return deps_.roster.snapshot().roster->time() != 0; }

void Members::ReviewRoster(const Turn& turn) {
  deps_.roster.doubt().Review(*turn.view, deps_.roster.is_behind(), turn.now_ms,
                              deps_.settings.suspect_after_ms);
}

void Members::OnMessage(Peer from, LinkId link, RosterAsk message, const Turn& turn) {
  if (!turn.view->IsMember(from)) return;
  turn.out->answers.push_back(
      {link, 0, RosterTell{message.id, deps_.roster.snapshot().roster->Encode()}});
}

void Members::OnMessage(Peer from, LinkId, RosterTell message, const Turn& turn) {
  Roster roster;
  if (!turn.view->IsMember(from) || !Roster::Decode(message.roster, &roster)) return;
  // A version from a clock that is far ahead would win for as long.
  if (deps_.clock.Hear(roster.time(), turn.now_ms)) deps_.roster.Take(std::move(roster));
}

// --- the node that joins

uint64_t Members::KeysHere() const {
  std::vector<uint32_t> vnodes(deps_.cluster.view()->topology().vnode_count());
  std::iota(vnodes.begin(), vnodes.end(), 0);
  int64_t keys = 0;
  for (const Counts::Number& number :
       deps_.stripes.CountKeys(deps_.cluster.view()->topology(), vnodes))
    keys += number.keys;
  return static_cast<uint64_t>(std::max<int64_t>(keys, 0));
}

// The first topology may have come before the answer; then others may have written here already.
void Members::Join(Peer seed, const Turn& turn) {
  seed_ = seed;
  join_failure_ = {turn.view->members().size() == 1 && KeysHere() > 0 ? kHoldsKeys : ""};
  if (join_failure_.why.empty())
    join_failure_ = ChangeFailure::Transient(deps_.cluster.WhyNotToJoin(seed));
  join_state_ = join_failure_.why.empty() ? JoinState::kAsking : JoinState::kRefused;
}

void Members::AskToJoin(Peer seed, const Turn& turn) {
  Join(seed, turn);
  if (join_state_ != JoinState::kAsking) return;
  const Topology& topology = turn.view->topology();
  const auto index = topology.IndexOf(deps_.cluster.self_id());
  JoinAsk ask{++last_id_, topology.nodes()[*index], deps_.cluster.replaces(), kMessageVersion};
  turn.out->sends.push_back({seed, turn.loop, std::move(ask)});
}

void Members::OnLinkUp(Peer peer, const Turn& turn) {
  ReviewRoster(turn);
  SendHeartbeat(peer, turn);
  if (join_state_ == JoinState::kAsking && peer == seed_) AskToJoin(peer, turn);
}

void Members::OnMessage(Peer, LinkId, ChangeFailed message, const Turn& turn) {
  if (message.failure.why.empty()) message.failure.why = "the member's answer is not understood";
  if (const auto passed = passed_on_.extract(message.id))
    return AnswerJoin(passed.mapped(), std::move(message.failure), turn);
  if (join_state_ != JoinState::kAsking) return;
  join_state_ = JoinState::kRefused;
  join_failure_ = std::move(message.failure);
}

void Members::OnMessage(Peer from, LinkId link, JoinTell message, const Turn& turn) {
  if (const auto passed = passed_on_.extract(message.id)) {
    const Joiner& joiner = passed.mapped();
    if (joiner.is_own) return EndOwnChange({});
    message.id = joiner.ask_id;
    turn.out->answers.push_back({joiner.link, 0, std::move(message)});
    return;
  }
  if (join_state_ != JoinState::kAsking) return;
  const auto topology = Topology::Decode(message.topology);
  Roster roster;
  if (!topology.ok() || !Roster::Decode(message.roster, &roster))
    return OnMessage(from, link, ChangeFailed{message.id, {}}, turn);
  // First, as a member tells the others its roster, and they would take it for the later one.
  deps_.roster.Adopt(std::move(roster));
  deps_.cluster.Install(*topology);
  join_state_ = JoinState::kMember;
}

}  // namespace kindred
