#include "node/shared.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "channels/change_feed.h"
#include "channels/publisher.h"
#include "node/boot.h"
#include "store/keys.h"
#include "topology/planner.h"
#include "topology/slot.h"

namespace kindred {

namespace {

constexpr uint64_t kNoteTimeMs = 10'000;
constexpr uint64_t kLogSlowMs = 2000;  // so long a log is taken to be slow after it has been

// Whether there is no record on the disk at all.
bool HasNoRecords(Store& store) {
  const Page page = store.Scan({Column::kRecords, {}, {}});
  return page.empty() && page.next.empty();
}

// Soon others compare what they hold with this node, which need not count its slots for it one
// after the other.
void KnowThatAllIsEmpty(Shared& shared, const Topology& topology) {
  Store& store = shared.store();
  const uint64_t sequence = store.last_sequence();
  if (store.durable() < sequence || !HasNoRecords(store)) return;
  for (uint32_t i = 0; i < kSlots; ++i) {
    const auto slot = static_cast<uint16_t>(i);
    Stripe& stripe = shared.stripe(shared.StripeOf(topology.VnodeOf(slot))).stripe;
    std::lock_guard lock(stripe.mutex());
    if (store.last_sequence() != sequence) return;  // a client has written something
    stripe.digests().Restore(slot, 0);
  }
}

// How far ahead of the cluster's time others may name theirs: grants are logged ahead.
uint64_t NamedAheadMaxMs(const Settings& settings) {
  return settings.max_clock_drift_ms + Grants::kLoggedMax * settings.grant_ms;
}

}  // namespace

Shared::Shared(const Settings& settings, Store& store, const Identity& identity,
               const CommandTable& commands)
    : settings_(settings),
      commands_(commands),
      store_(store),
      self_(identity.self),
      replaces_(identity.replaces),
      clock_(identity.actor, identity.clock, NamedAheadMaxMs(settings),
             identity.topology.nodes().size() <= 1),
      changes_(identity.life),
      leases_(settings.lease_ms, identity.lived_before && settings.rules.leases_hold_starts),
      hints_(store, {settings.hint_bytes_max, settings.hint_window_ms}),
      cache_budget_(settings.cache_bytes, settings.stripes),
      active_expiry_(settings.active_expiry),
      decisions_(settings.loops),
      topology_(std::make_shared<const Topology>(identity.topology)),
      peer_ids_({identity.self.id}),
      peer_versions_(identity.peer_versions),
      liveness_(settings.loops, settings.suspect_after_ms),
      cluster_clock_(settings.max_clock_drift_ms, NamedAheadMaxMs(settings)),
      roster_(std::make_shared<const Roster>(identity.roster)) {
  scripts_.set_commands(commands_);
  scripts_.set_libraries(roster_->functions());
  scripts_.set_audience([this](bool shard, std::string_view channel) {
    uint64_t clients = 0;
    for (const auto& [peer, at_peer] : channels_.Reached(shard, channel)) clients += at_peer;
    return clients;
  });
  for (uint32_t i = 0; i < settings_.stripes; ++i) {
    stripes_.push_back(std::make_unique<StripeAndPrimary>(store, cache_budget_, *this, i));
  }
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) {
    flushed_[db] = identity.flushed[db];
    flush_clocks_[db] = identity.life;
    for (auto& each : stripes_) each->stripe.RestoreFlushed(db, identity.flushed[db]);
    hints_.Flush(db, identity.flushed[db]);
  }
  for (const auto& [vnode, fence] : identity.fences) {
    stripes_[StripeOf(vnode)]->stripe.RestoreFence(fence);
  }
  for (const auto& [vnode, grant] : identity.grants) {
    stripes_[StripeOf(vnode)]->stripe.grants().Restore(vnode, grant);
  }
  for (const UndecidedGroup& group : identity.groups) {
    const auto parts = SplitRecordKey(group->items.front().key);
    stripes_[StripeOf(topology_->VnodeOf(parts->slot))]->stripe.RestoreGroup(group);
  }
  for (const auto& [slot, digest] : identity.digests.slots) {
    stripes_[StripeOf(topology_->VnodeOf(slot))]->stripe.digests().Restore(slot, digest);
  }
  const Counts counts = store.LoadCounts();
  for (const auto& [where, number] : counts.all()) {
    if (where.second == kOwnDatabase) continue;  // an earlier `kindred salvage` has counted these
    stripes_[StripeOf(topology_->VnodeOf(where.first))]->stripe.RestoreCounts(
        CountChangeOf(where.first, where.second, number));
  }
  {
    std::lock_guard lock(mutex_);
    RebuildViewLocked();
  }
  TellStripesWhetherAlone();
}

Shared::~Shared() = default;

// Where this node is the holder, all others read the vnode under its leases; where another is, that
// one alone counts on this node.
bool Shared::IsLeased(const Stripe& stripe, uint32_t vnode, Peer to, const Turn& turn) {
  if (!settings_.rules.leases_hold_grants) return false;
  const std::optional<Peer> holder = stripe.grants().HolderOf(vnode);
  absl::InlinedVector<Peer, 4> readers;
  if (holder.value_or(kSelf) != kSelf) {
    readers.push_back(*holder);
  } else {
    for (Peer peer : turn.view->ReplicasOf(vnode)) {
      if (peer != to) readers.push_back(peer);
    }
  }
  return leases_.Close(vnode, readers, turn.steady_us);
}

// Looked at twice: a lease that is given in between comes with the news.
bool Shared::EndLeases(const Stripe& stripe, uint32_t vnode, Peer to, const Turn& turn) {
  if (settings_.lease_ms == 0) return true;
  if (IsLeased(stripe, vnode, to, turn)) return false;
  NoteChange(vnode);
  if (IsLeased(stripe, vnode, to, turn)) return false;
  leases_.Open(vnode);
  return true;
}

std::shared_ptr<const ClusterView> Shared::view() const {
  std::lock_guard lock(mutex_);
  return view_;
}

Peer Shared::PeerOf(std::string_view node_id) {
  std::lock_guard lock(mutex_);
  return PeerOfLocked(node_id);
}

Peer Shared::PeerOfLocked(std::string_view node_id) {
  const auto found = std::find(peer_ids_.begin(), peer_ids_.end(), node_id);
  if (found != peer_ids_.end()) return static_cast<Peer>(found - peer_ids_.begin());
  peer_ids_.emplace_back(node_id);
  return static_cast<Peer>(peer_ids_.size() - 1);
}

std::optional<std::string> Shared::IdOf(Peer peer) const {
  std::lock_guard lock(mutex_);
  if (peer >= peer_ids_.size()) return std::nullopt;
  return peer_ids_[peer];
}

void Shared::RebuildViewLocked() {
  const auto peer_of = [this](const NodeInfo& node) { return PeerOfLocked(node.id); };
  for (const NodeInfo& node : topology_->nodes()) peer_of(node);
  liveness_.Expect(peer_ids_.size());
  std::vector<ClusterView::PeerState> states(peer_ids_.size());
  aside_.assign(peer_ids_.size(), false);
  bool others = false;
  for (Peer peer = 1; peer < states.size(); ++peer) {
    aside_[peer] = IsAsideLocked(peer);
    states[peer] = {liveness_.alive(peer) && !aside_[peer], liveness_.link_up(peer),
                    refuse_writes_.contains(peer), liveness_.gone(peer)};
    others = others || states[peer].alive;
  }
  // If nobody else is there it does what it can.
  aside_[kSelf] = IsAsideLocked(kSelf);
  states[kSelf] = {!aside_[kSelf] || !others, true, refuse_writes_.contains(kSelf)};
  const uint64_t version = view_version_.load(std::memory_order_relaxed) + 1;
  displaces_.store(topology_->colocation_change().has_value(), std::memory_order_release);
  view_ = std::make_shared<const ClusterView>(
      topology_, peer_of, std::move(states), version, IsPausedLocked(),
      peer_versions_.Lowest(*topology_, self_.id, settings_.unknown_peer_version));
  steps_.OnView(view_);
  view_version_.store(version, std::memory_order_release);
}

void Shared::OnLinkUp(Peer peer, uint32_t lane, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (liveness_.OnUp(peer, lane, now_ms)) RebuildViewLocked();
}

void Shared::OnPeerVersion(std::string_view node_id, uint8_t version) {
  std::lock_guard lock(mutex_);
  // That of a node that joins is stored with the topology that has it.
  if (!peer_versions_.Set(node_id, version) || !topology_->IndexOf(node_id).has_value()) return;
  store_.Commit(PeerVersionsBatch(peer_versions_, *topology_));
  RebuildViewLocked();
}

void Shared::OnLinkDown(Peer peer, uint32_t lane) {
  std::lock_guard lock(mutex_);
  if (liveness_.OnDown(peer, lane)) RebuildViewLocked();
}

std::vector<Shared::PeerLink> Shared::links() const {
  std::lock_guard lock(mutex_);
  std::vector<PeerLink> links;
  for (Peer peer : view_->members()) {
    if (peer != kSelf && liveness_.link_up(peer)) {
      links.push_back({peer, liveness_.link_up_since_ms(peer)});
    }
  }
  return links;
}

void Shared::OnHeard(Peer peer, uint32_t lane, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (liveness_.OnHeard(peer, lane, now_ms)) RebuildViewLocked();
}

void Shared::OnLivenessTick(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  const bool is_silent = liveness_.OnTick(now_ms - patience_.MoreMs(now_ms));
  const bool is_new = NoteRefusesWritesLocked(kSelf, disk_failed() || disk_full() || stands_down());
  if (is_silent || is_new) RebuildViewLocked();
}

void Shared::SetStandsDown(bool stands_down) {
  stands_down_.store(stands_down, std::memory_order_relaxed);
  OnRefusesWrites(kSelf, disk_failed() || disk_full() || stands_down);
}

bool Shared::NoteRefusesWritesLocked(Peer peer, bool refuses) {
  return refuses ? refuse_writes_.insert(peer).second : refuse_writes_.erase(peer) != 0;
}

void Shared::OnRefusesWrites(Peer peer, bool refuses) {
  std::lock_guard lock(mutex_);
  if (NoteRefusesWritesLocked(peer, refuses)) RebuildViewLocked();
}

void Shared::OnWallClock(uint64_t wall_ms, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  cluster_clock_.set_members(topology_->nodes().size());
  cluster_clock_.OnWallClock(wall_ms, MsOfTime(clock_.last()), now_ms);
  TakeTimeLocked();
  // The next life has to go on from here, or it would refuse the times in its own records.
  if (set_back_ms() <= settings_.max_clock_drift_ms || now_ms < note_time_ms_) return;
  note_time_ms_ = now_ms + kNoteTimeMs;
  store_.Commit(TimeBatch(TimeOfMs(clock_.TimeMs(now_ms))));
}

void Shared::OnClocks(Peer from, const Clocks& told, uint64_t named, uint64_t now_ms) {
  if (!settings_.rules.share_time) return;
  std::lock_guard lock(mutex_);
  if (!view_->is_alone() && !view_->IsMember(from)) return;
  cluster_clock_.OnAnswer(from, told, MsOfTime(named), now_ms);
  TakeTimeLocked();
}

void Shared::TakeTimeLocked() {
  const bool is_member = topology_->nodes().size() > 1;
  if (!is_member || cluster_clock_.has_compared()) clock_.SetTime(cluster_clock_.ahead_ms());
  set_back_ms_.store(cluster_clock_.set_back_ms(), std::memory_order_relaxed);
  if (view_->paused() != IsPausedLocked()) return RebuildViewLocked();
  for (Peer peer = 0; peer < aside_.size(); ++peer) {
    if (IsAsideLocked(peer) != aside_[peer]) return RebuildViewLocked();
  }
}

Clocks Shared::TellClocks(uint64_t asked_ms, uint64_t now_ms) const {
  std::lock_guard lock(mutex_);
  return cluster_clock_.Tell(asked_ms, now_ms);
}

Shared::OwnClock Shared::own_clock() const {
  std::lock_guard lock(mutex_);
  return {cluster_clock_.StateOf(kSelf), cluster_clock_.OffMs(kSelf)};
}

void Shared::WatchLog(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (store_.durable() >= watched_sequence_) {
    watched_sequence_ = store_.last_sequence();
    watched_since_ms_ = now_ms;
  } else if (now_ms > watched_since_ms_ + settings_.hedge_ms_max) {
    log_slow_until_ms_.store(now_ms + kLogSlowMs, std::memory_order_relaxed);
  }
}

Batch Shared::LastBatch() {
  bool has_unknown = false;
  SavedDigests digests;
  for (const auto& each : stripes_) {
    std::lock_guard lock(each->stripe.mutex());
    has_unknown = has_unknown || each->primary.has_unknown();
    std::ranges::copy(each->stripe.digests().Counted(), std::back_inserter(digests.slots));
  }
  return has_unknown ? Batch() : CleanShutdownBatch(clock_.last(), std::move(digests));
}

uint64_t Shared::Install(const Topology& topology) {
  // Who runs the change by which he leaves is told by nobody else.
  if (!topology.IndexOf(self_.id).has_value()) {
    if (topology.epoch() > view()->epoch()) NoteReplaced();
    return 0;
  }
  // No change of a cluster gives it other vnodes.
  if (!view()->is_alone() && topology.vnode_count() != view()->topology().vnode_count()) return 0;
  if (topology.nodes().size() > 1 && view()->members().size() == 1)
    KnowThatAllIsEmpty(*this, topology);
  uint64_t sequence = 0;
  {
    std::lock_guard lock(mutex_);
    const bool is_newer = topology.epoch() > topology_->epoch();
    Topology next = WithOwnAddress(is_newer ? PlanLaterAddresses(topology, *topology_)
                                            : PlanLaterAddresses(*topology_, topology));
    if (next == *topology_ || (is_newer && GetsVnodesBack(next))) return 0;
    if (is_newer) paused_ = false;
    sequence = InstallLocked(std::move(next));
  }
  TellStripesWhetherAlone();
  return sequence;
}

// As long as it has something of vnodes that it held before, it must not get any back. It learns of
// the next epoch again.
bool Shared::GetsVnodesBack(const Topology& next) const {
  const auto self = next.IndexOf(self_.id), before = topology_->IndexOf(self_.id);
  if (!next.is_moving() || !self.has_value() || topology_->nodes().size() == 1) return false;
  if (clean_epoch() == topology_->epoch() || !settings_.rules.clean_first) return false;
  const auto holds = [](const Topology& topology, uint32_t vnode, std::optional<size_t> node) {
    const auto is_it = [&](uint16_t index) { return node == size_t{index}; };
    return std::ranges::any_of(topology.ReplicasOf(vnode), is_it) ||
           std::ranges::any_of(topology.NextReplicasOf(vnode), is_it);
  };
  for (uint32_t vnode = 0; vnode < next.vnode_count(); ++vnode) {
    if (holds(next, vnode, self) && !holds(*topology_, vnode, before)) return true;
  }
  return false;
}

bool Shared::has_left() const {
  if (!is_replaced()) return false;
  std::lock_guard lock(mutex_);
  const auto self = topology_->IndexOf(self_.id);
  return self.has_value() && topology_->nodes()[*self].is_leaving;
}

// Nobody knows better than this node where it is. If others have heard of a later address, as they
// have when it was started on an older copy of its directory, this one becomes the latest.
Topology Shared::WithOwnAddress(const Topology& topology) const {
  const auto index = topology.IndexOf(self_.id);
  if (!index.has_value()) return topology;
  const NodeInfo& known = topology.nodes()[*index];
  if (HasSameAddress(known, self_)) return topology;
  NodeInfo self = self_;
  self.address_ms = std::max(self_.address_ms, known.address_ms + 1);
  return PlanAddress(topology, self);
}

void Shared::TellStripesWhetherAlone() {
  const bool is_alone = view()->has_single_copies();
  for (auto& each : stripes_) {
    std::lock_guard lock(each->stripe.mutex());
    each->stripe.SetAlone(is_alone);
  }
}

// Whoever goes by it finds it in the log: what he does later is not durable without it.
uint64_t Shared::InstallLocked(Topology topology) {
  for (size_t peer = 1; peer < peer_ids_.size(); ++peer) {
    if (!topology.IndexOf(peer_ids_[peer])) cluster_clock_.Forget(static_cast<Peer>(peer));
  }
  topology_ = std::make_shared<const Topology>(std::move(topology));
  Batch batch = PeerVersionsBatch(peer_versions_, *topology_);
  std::ranges::move(TopologyBatch(*topology_).changes, std::back_inserter(batch.changes));
  const uint64_t sequence = store_.Commit(std::move(batch));
  RebuildViewLocked();
  return sequence;
}

void Shared::OnAddress(const NodeInfo& node) {
  std::lock_guard lock(mutex_);
  Topology next = PlanAddress(*topology_, node);
  if (next != *topology_) InstallLocked(std::move(next));
}

void Shared::SetPaused(bool paused) {
  std::lock_guard lock(mutex_);
  if (std::exchange(paused_, paused) != paused) RebuildViewLocked();
}

void Shared::EndFilling(uint64_t epoch) {
  filled_epoch_.store(epoch, std::memory_order_relaxed);
  std::lock_guard lock(mutex_);
  Topology next = PlanFilled(*topology_, self_.id);
  if (next != *topology_) InstallLocked(std::move(next));
}

bool Shared::IsDisplacedNow(std::string_view record_key) const {
  const auto parts = SplitRecordKey(record_key);
  return settings_.rules.hold_displaced && parts.has_value() && parts->db != kOwnDatabase &&
         view()->topology().Displaces(parts->key);
}

Shared::FlushedUpTo Shared::Flush(uint16_t dbs, uint64_t time, uint64_t now_ms) {
  std::lock_guard flushing(flush_mutex_);
  FlushedUpTo result{0, store_.last_sequence()};
  std::vector<uint8_t> behind;
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) {
    if (((dbs >> db) & 1) == 0) continue;
    if (time <= flushed(db)) {
      result.clock = std::max(result.clock, flush_clocks_[db]);
    } else {
      behind.push_back(db);
      // Durable before anything shows it: the stripes' batches are queued behind it.
      result.after = store_.Commit(FlushedBatch(db, time));
    }
  }
  if (behind.empty()) return result;
  std::vector<std::unique_lock<std::mutex>> locks;
  for (auto& each : stripes_) locks.emplace_back(each->stripe.mutex());
  const uint64_t clock = clock_.last();
  clock_.Hear(time, now_ms);
  for (uint8_t db : behind) {
    flush_clocks_[db] = clock;
    for (auto& each : stripes_) {
      result.after = std::max(result.after, each->stripe.Flush(db, time));
    }
    flushed_[db].store(time, std::memory_order_release);
    hints_.Flush(db, time);
  }
  flushes_.fetch_add(1, std::memory_order_release);
  result.clock = std::max(result.clock, clock);
  return result;
}

std::vector<uint64_t> Shared::flushed() const {
  std::vector<uint64_t> all;
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) all.push_back(flushed(db));
  return all;
}

void Shared::OnScriptEnded(const ScriptContext& script, uint32_t loop, Outbox* out) {
  for (const auto& [level, text] : script.log) scripts_.Log(level, text);
  scripts_.Count(script.tally);
  for (const ScriptMessage& each : script.messages) {
    Publisher::Send(channels_, loop, {0, each.shard, each.channel, each.message}, out);
  }
}

void Shared::TellEvents(const KeyEvents& events, uint64_t writer, uint32_t lane, Outbox* out) {
  if (events.empty()) return;
  const auto now = view();
  TellNotifications(channels_, events, now->topology().databases(), lane, out, DeliveryIn(*now));
  TellChangedKeys(channels_, events, writer, lane, out);
}

// A key has expired whatever becomes of the write; if that is lost, the next one tells it again.
void Shared::TellEventsOfUnknown(const KeyEvents& events, uint32_t lane, const Turn& turn) {
  EventDelivery* const delivery = DeliveryIn(*turn.view);
  if (delivery == nullptr || !settings_.rules.tell_unknown) return;
  KeyEvents expired;
  for (const KeyEvent& event : events) {
    if (event.letter == 'x') expired.push_back(event);
    if (event.letter == 'e') delivery->AddDoubted(event);
  }
  TellNotifications(channels_, expired, turn.view->topology().databases(), lane, turn.out,
                    delivery);
}

Shared::RosterSnapshot Shared::roster() const {
  std::lock_guard lock(mutex_);
  return {roster_, roster_generation_.load(std::memory_order_relaxed)};
}

std::optional<RosterVersion> Shared::told_roster() const {
  std::lock_guard lock(mutex_);
  if (topology_->nodes().size() <= 1 || roster_->time() == 0) return std::nullopt;
  return roster_->version();
}

uint64_t Shared::StoreRosterLocked(Roster roster) {
  roster_ = std::make_shared<const Roster>(std::move(roster));
  scripts_.set_libraries(roster_->functions());
  roster_generation_.fetch_add(1, std::memory_order_release);
  return store_.Commit(RosterBatch(*roster_));
}

std::optional<uint64_t> Shared::ChangeRoster(uint64_t generation, std::string text,
                                             uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (generation != roster_generation_.load(std::memory_order_relaxed)) return std::nullopt;
  const uint64_t time = std::max(clock_.Name(now_ms), roster_->time() + 1);
  return StoreRosterLocked(Roster(time, std::move(text)));
}

void Shared::NoteRoster(const RosterVersion& version) {
  std::lock_guard lock(mutex_);
  roster_noted_ = std::max(roster_noted_, version);
}

bool Shared::lacks_roster() const {
  std::lock_guard lock(mutex_);
  return roster_noted_ > roster_->version();
}

void Shared::TakeRoster(Roster roster) {
  std::lock_guard lock(mutex_);
  if (roster.version() > roster_->version()) StoreRosterLocked(std::move(roster));
}

void Shared::AdoptRoster(Roster roster) {
  std::lock_guard lock(mutex_);
  const bool alone = topology_->nodes().size() <= 1;
  if (alone ? roster != *roster_ : roster.version() > roster_->version()) {
    StoreRosterLocked(std::move(roster));
  }
}

std::vector<Counts::Number> Shared::CountKeys(const std::vector<uint32_t>& vnodes) {
  std::vector<Counts::Number> totals(Stripe::kDatabases);
  std::vector<bool> wanted(view()->topology().vnode_count());
  for (uint32_t vnode : vnodes) {
    if (vnode < wanted.size()) wanted[vnode] = true;
  }
  const auto view_now = view();
  // Until all are counted, as a transaction writes in several at once.
  std::vector<std::unique_lock<std::mutex>> locks;
  for (auto& each : stripes_) {
    locks.emplace_back(each->stripe.mutex());
    for (const auto& [where, number] : each->stripe.counts().all()) {
      if (!wanted[view_now->topology().VnodeOf(where.first)]) continue;
      totals[where.second].AddSlot(number);
    }
  }
  return totals;
}

void Shared::set_far_keys(const std::vector<Counts::Number>& by_db) {
  std::lock_guard lock(mutex_);
  far_keys_ = by_db;
}

std::vector<Counts::Number> Shared::far_keys() const {
  std::lock_guard lock(mutex_);
  return far_keys_;
}

}  // namespace kindred
