#include "state/cluster_state.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "base/upgrade.h"
#include "fmt/format.h"
#include "replica/stored_entries.h"
#include "state/boot.h"
#include "store/keys.h"
#include "topology/planner.h"

namespace kindred {
namespace {

// What the release with this version of the peer protocol finalizes. 0: the version is unknown.
uint8_t HighestFormatOf(uint8_t version) {
  if (version >= kMessageVersion) return kFormatAfterFinalize;
  return version == kOldestMessageVersion ? kFormatOfPreviousRelease : 0;
}

std::string NotFinalizedText() {
  return fmt::format("the cluster was not finalized under 0.4.0: {}", kHowToUpgrade);
}

}  // namespace

ClusterState::ClusterState(const Deps& deps, const Identity& identity)
    : deps_(deps),
      self_(identity.self),
      replaces_(identity.replaces),
      topology_(std::make_shared<const Topology>(identity.topology)),
      peer_ids_({identity.self.id}),
      peer_versions_(identity.peer_versions),
      finalized_format_(identity.finalized_format),
      is_new_(identity.is_new && identity.topology.nodes().size() == 1),
      liveness_(deps.settings.loops, deps.settings.suspect_after_ms) {
  if (identity.lived_before && topology_->nodes().size() > 1 &&
      deps.settings.anti_entropy_ms != 0) {
    sync_states_[kSelf] = {
        .is_catching_up = true, .has_restarted = true, .is_repairing = true, .yields = true};
  }
  if (identity.has_torn_log && !Sabotaged(deps.settings.rules.distrust_torn))
    sync_states_[kSelf].torn = 1;
  RebuildViewLocked();  // no other thread knows of it yet
  deps_.stripes.SetAlone(view_->has_single_copies());
}

std::shared_ptr<const ClusterView> ClusterState::view() const {
  std::lock_guard lock(mutex_);
  return view_;
}

Peer ClusterState::PeerOf(std::string_view node_id) {
  std::lock_guard lock(mutex_);
  return PeerOfLocked(node_id);
}

Peer ClusterState::PeerOfLocked(std::string_view node_id) {
  const auto found = std::find(peer_ids_.begin(), peer_ids_.end(), node_id);
  if (found != peer_ids_.end()) return static_cast<Peer>(found - peer_ids_.begin());
  peer_ids_.emplace_back(node_id);
  return static_cast<Peer>(peer_ids_.size() - 1);
}

std::optional<std::string> ClusterState::IdOf(Peer peer) const {
  std::lock_guard lock(mutex_);
  if (peer >= peer_ids_.size()) return std::nullopt;
  return peer_ids_[peer];
}

void ClusterState::RebuildViewLocked() {
  const auto peer_of = [this](const NodeInfo& node)
                           REQUIRES(mutex_) { return PeerOfLocked(node.id); };
  for (const NodeInfo& node : topology_->nodes()) peer_of(node);
  liveness_.Expect(peer_ids_.size());
  std::vector<ClusterView::PeerState> states(peer_ids_.size());
  aside_ = deps_.time.Aside(peer_ids_.size());
  bool others = false;
  for (size_t i = 1; i < states.size(); ++i) {
    const auto peer = static_cast<Peer>(i);
    states[peer] = {.alive = liveness_.alive(peer) && !aside_[peer],
                    .link_up = liveness_.link_up(peer),
                    .refuses_writes = refuse_writes_.contains(peer),
                    .gone = liveness_.gone(peer),
                    .round_trip_ms = liveness_.round_trip_ms(peer),
                    .stands_aside = aside_[peer],
                    .has_disk_trouble = disk_trouble_.contains(peer)};
    others = others || states[peer].alive;
  }
  // If nobody else is there it does what it can.
  states[kSelf] = {!aside_[kSelf] || !others, true, refuse_writes_.contains(kSelf)};
  states[kSelf].has_disk_trouble = disk_trouble_.contains(kSelf);
  PresumeLostBehindLocked();
  for (const auto& [peer, sync_state] : sync_states_) {
    states[peer].sync_state = sync_state;
    if (Sabotaged(deps_.settings.rules.yield_primaries)) states[peer].sync_state.yields = false;
  }
  const uint64_t version = view_version_.load(std::memory_order_relaxed) + 1;
  displaces_.store(topology_->colocation_change().has_value(), std::memory_order_release);
  view_ = std::make_shared<const ClusterView>(
      topology_, peer_of, std::move(states), version, IsPausedLocked(),
      peer_versions_.Lowest(*topology_, self_.id, deps_.settings.unknown_peer_version), cuts_,
      is_replaced(), DataFormatLocked());
  deps_.generations.OnView(view_);
  view_version_.store(version, std::memory_order_release);
}

// A member that comes back is alive a moment before its first heartbeat arrives.
void ClusterState::PresumeLostBehindLocked() {
  if (view_ == nullptr || deps_.settings.anti_entropy_ms == 0) return;
  for (Peer peer : view_->members()) {
    if (peer == kSelf || !view_->responds(peer) || liveness_.alive(peer)) continue;
    sync_states_[peer].is_catching_up = sync_states_[peer].yields = true;
  }
}

void ClusterState::SetSyncState(Peer peer, SyncState sync_state) {
  std::lock_guard lock(mutex_);
  if (peer == kSelf) sync_state.torn = sync_states_[kSelf].torn;
  if (std::exchange(sync_states_[peer], sync_state) != sync_state) RebuildViewLocked();
}

void ClusterState::NoteTorn(std::string_view node_id) {
  std::lock_guard lock(mutex_);
  if (node_id == self_.id || !topology_->IndexOf(node_id).has_value()) return;
  if (std::exchange(sync_states_[PeerOfLocked(node_id)].torn, 1) == 0) RebuildViewLocked();
}

void ClusterState::OnLinkUp(Peer peer, uint32_t lane, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (liveness_.OnUp(peer, lane, now_ms)) RebuildViewLocked();
}

void ClusterState::OnPeerVersion(std::string_view node_id, uint8_t version) {
  std::lock_guard lock(mutex_);
  // That of a node that joins is stored with the topology that has it.
  if (!peer_versions_.Set(node_id, version) || !topology_->IndexOf(node_id).has_value()) return;
  deps_.store.Commit(PeerVersionsBatch(peer_versions_, *topology_));
  RebuildViewLocked();
}

void ClusterState::OnClusterVersion(Peer from, uint8_t version) {
  std::lock_guard lock(mutex_);
  if (view_->is_alone()) version_to_join_ = version;
  if (version <= view_->peer_version() || !view_->IsMember(from)) return;
  if (!peer_versions_.Raise(*topology_, version)) return;
  deps_.store.Commit(PeerVersionsBatch(peer_versions_, *topology_));
  RebuildViewLocked();
}

bool ClusterState::OnLinkDown(Peer peer, uint32_t lane) {
  std::lock_guard lock(mutex_);
  const bool was_up = liveness_.link_up(peer);
  if (!liveness_.OnDown(peer, lane)) return false;
  if (lane == 0 && peer < peer_ids_.size()) peer_versions_.OnLinkDown(peer_ids_[peer]);
  RebuildViewLocked();
  return was_up;
}

std::vector<ClusterState::PeerLink> ClusterState::links() const {
  std::lock_guard lock(mutex_);
  std::vector<PeerLink> links;
  for (Peer peer : view_->members()) {
    if (peer != kSelf && liveness_.link_up(peer)) {
      links.push_back({peer, liveness_.link_up_since_ms(peer)});
    }
  }
  return links;
}

void ClusterState::OnHeard(Peer peer, uint32_t lane, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (liveness_.OnHeard(peer, lane, now_ms)) RebuildViewLocked();
}

uint64_t ClusterState::HeardMs(Peer peer) const {
  std::lock_guard lock(mutex_);
  return liveness_.heard_ms(peer);
}

void ClusterState::OnLivenessTick(uint32_t lane, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  const bool is_silent = liveness_.OnTick(now_ms - deps_.timeout_extension.MoreMs(now_ms), lane);
  const bool is_new =
      NoteRefusesWritesLocked(kSelf, deps_.disk.failed() || deps_.disk.full() || stands_down());
  if (is_silent || is_new) RebuildViewLocked();
}

void ClusterState::OnRoundTrip(Peer peer, uint64_t ms, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (!view_->IsInOtherSite(peer) || Sabotaged(deps_.settings.rules.follow_links)) return;
  if (liveness_.OnRoundTrip(peer, ms, now_ms)) RebuildViewLocked();
}

void ClusterState::SetCuts(std::vector<ClusterView::Cut> cuts) {
  std::lock_guard lock(mutex_);
  if (cuts == cuts_) return;
  cuts_ = std::move(cuts);
  RebuildViewLocked();
}

void ClusterState::SetStandsDown(bool stands_down) {
  stands_down_.store(stands_down, std::memory_order_relaxed);
  OnRefusesWrites(kSelf, deps_.disk.failed() || deps_.disk.full() || stands_down);
}

bool ClusterState::NoteRefusesWritesLocked(Peer peer, bool refuses) {
  if (!refuses) return refuse_writes_.erase(peer) + disk_trouble_.erase(peer) != 0;
  const bool is_own_disk = peer == kSelf && (deps_.disk.failed() || deps_.disk.full());
  const bool is_new_trouble = is_own_disk && disk_trouble_.insert(peer).second;
  return refuse_writes_.insert(peer).second || is_new_trouble;
}

void ClusterState::OnDiskTrouble(Peer peer) {
  std::lock_guard lock(mutex_);
  if (refuse_writes_.contains(peer) && disk_trouble_.insert(peer).second) RebuildViewLocked();
}

void ClusterState::OnRefusesWrites(Peer peer, bool refuses) {
  std::lock_guard lock(mutex_);
  if (NoteRefusesWritesLocked(peer, refuses)) RebuildViewLocked();
}

void ClusterState::OnWallClock(uint64_t wall_ms, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  deps_.time.OnWallClock(wall_ms, topology_->nodes().size(), now_ms);
  FollowClocksLocked();
}

void ClusterState::OnClocks(Peer from, const Clocks& told, uint64_t named, uint64_t now_ms) {
  if (Sabotaged(deps_.settings.rules.share_time)) return;
  std::lock_guard lock(mutex_);
  if (!view_->is_alone() && !view_->IsMember(from)) return;
  deps_.time.OnClocks(from, told, named, topology_->nodes().size(), now_ms);
  FollowClocksLocked();
}

void ClusterState::FollowClocksLocked() {
  if (view_->paused() != IsPausedLocked() || deps_.time.Aside(aside_.size()) != aside_) {
    RebuildViewLocked();
  }
}

uint64_t ClusterState::Install(const Topology& topology) {
  // A runner that removes itself is told by no other node.
  if (!topology.IndexOf(self_.id).has_value()) {
    if (topology.epoch() > view()->epoch()) NoteReplaced();
    return 0;
  }
  // No change of a cluster gives it other vnodes.
  if (!view()->is_alone() && topology.vnode_count() != view()->topology().vnode_count()) return 0;
  if (topology.nodes().size() > 1 && view()->members().size() == 1) {
    deps_.stripes.KnowThatAllIsEmpty(topology);
  }
  // A new node writes no headers in a cluster that may still go back.
  const bool enters = topology.nodes().size() > 1 && is_new();
  if (enters) deps_.stripes.StartSplitting({.body_bytes_min = 0, .rules = {}});
  const absl::Cleanup resume = [&] {
    if (enters && data_format() >= kFormatOfHeaders) deps_.stripes.StartSplitting(deps_.settings);
  };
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
  deps_.stripes.SetAlone(view()->has_single_copies());
  return sequence;
}

// As long as it has something of vnodes that it held before, it must not get any back. It learns of
// the next epoch again.
bool ClusterState::GetsVnodesBack(const Topology& next) const {
  const auto self = next.IndexOf(self_.id), before = topology_->IndexOf(self_.id);
  if (!next.is_moving() || !self.has_value() || topology_->nodes().size() == 1) return false;
  if (clean_epoch() == topology_->epoch() || Sabotaged(deps_.settings.rules.clean_first))
    return false;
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

void ClusterState::NoteReplaced() {
  std::lock_guard lock(mutex_);
  if (!is_replaced_.exchange(true, std::memory_order_relaxed)) RebuildViewLocked();
}

// Nobody knows better than this node where it is. If others have heard of a later address, as they
// have when it was started on an older copy of its directory, this one becomes the latest.
Topology ClusterState::WithOwnAddress(const Topology& topology) const {
  const auto index = topology.IndexOf(self_.id);
  if (!index.has_value()) return topology;
  const NodeInfo& known = topology.nodes()[*index];
  if (HasSameAddress(known, self_)) return topology;
  NodeInfo self = self_;
  self.address_ms = std::max(self_.address_ms, known.address_ms + 1);
  return PlanAddress(topology, self);
}

// The topology is logged first, so nothing that is done under it is durable without it.
uint64_t ClusterState::InstallLocked(Topology topology) {
  for (size_t peer = 1; peer < peer_ids_.size(); ++peer) {
    if (!topology.IndexOf(peer_ids_[peer])) deps_.time.Forget(static_cast<Peer>(peer));
  }
  topology_ = std::make_shared<const Topology>(std::move(topology));
  // A member whose link has not told yet must not switch off what the cluster uses.
  const uint8_t version = view_->is_alone() ? version_to_join_ : view_->peer_version();
  if (version > deps_.settings.unknown_peer_version) peer_versions_.Raise(*topology_, version);
  Batch batch = PeerVersionsBatch(peer_versions_, *topology_);
  const Batch stored = TopologyBatch(*topology_);
  for (size_t i = 0; i < stored.size(); ++i)
    batch.Put(stored[i].column, stored[i].key, std::string(stored[i].value));
  if (view_->is_alone() && topology_->nodes().size() > 1) EnterClusterLocked(&batch);
  const uint64_t sequence = deps_.store.Commit(std::move(batch));
  RebuildViewLocked();
  return sequence;
}

void ClusterState::OnAddress(const NodeInfo& node) {
  std::lock_guard lock(mutex_);
  Topology next = PlanAddress(*topology_, node);
  if (next != *topology_) InstallLocked(std::move(next));
}

void ClusterState::SetPaused(bool paused) {
  std::lock_guard lock(mutex_);
  if (std::exchange(paused_, paused) != paused) RebuildViewLocked();
}

void ClusterState::EndFilling(uint64_t epoch) {
  filled_epoch_.store(epoch, std::memory_order_relaxed);
  std::lock_guard lock(mutex_);
  if (std::exchange(sync_states_[kSelf].torn, 0) != 0) {
    Batch batch;
    batch.Delete(Column::kMeta, kTornLogKey);
    deps_.store.Commit(std::move(batch));
    RebuildViewLocked();
  }
  Topology next = PlanFilled(*topology_, self_.id);
  if (next != *topology_) InstallLocked(std::move(next));
}

bool ClusterState::IsDisplacedNow(std::string_view record_key) const {
  const auto fields = SplitRecordKey(record_key);
  return !Sabotaged(deps_.settings.rules.hold_displaced) && fields.has_value() &&
         fields->db != kOwnDatabase &&
         view()->topology().Displaces(OwnerOf(fields->key, fields->db));
}

// --- the finalized data format (cluster/members_finalize.cc)

bool ClusterState::IsUpgraded(std::string_view node_id) const {
  std::lock_guard lock(mutex_);
  return node_id == self_.id || peer_versions_.ToldBy(node_id) >= kMessageVersion;
}

uint8_t ClusterState::finalized_format() const {
  std::lock_guard lock(mutex_);
  return finalized_format_;
}

bool ClusterState::is_new() const {
  std::lock_guard lock(mutex_);
  return is_new_;
}

uint8_t ClusterState::data_format() const {
  std::lock_guard lock(mutex_);
  return DataFormatLocked();
}

uint8_t ClusterState::DataFormatLocked() const {
  return is_new_ ? kFormatAfterFinalize : std::max(finalized_format_, kFormatBeforeFinalize);
}

void ClusterState::Finalize() {
  std::lock_guard lock(mutex_);
  FinalizeLocked(kFormatAfterFinalize);
}

void ClusterState::NoteFounding(std::span<const NodeInfo> founders) {
  std::lock_guard lock(mutex_);
  uint8_t format = is_new_ ? kFormatAfterFinalize : finalized_format_;
  for (const NodeInfo& node : founders) {
    if (node.id != self_.id)
      format = std::min(format, HighestFormatOf(peer_versions_.ToldBy(node.id)));
  }
  formats_to_join_[kSelf] = format;
}

void ClusterState::OnFinalizedFormat(Peer from, uint8_t format) {
  if (format > kFormatAfterFinalize || Sabotaged(deps_.settings.rules.learn_finalized)) return;
  std::lock_guard lock(mutex_);
  if (view_->is_alone()) {
    formats_to_join_[from] = format;
  } else if (view_->IsMember(from)) {
    FinalizeLocked(format);
  }
}

std::string ClusterState::WhyTooOld(uint8_t version) const {
  if (version >= kMessageVersion || Sabotaged(deps_.settings.rules.refuse_old_release)) return {};
  std::lock_guard lock(mutex_);
  const uint8_t format = DataFormatLocked();
  if (format < kFormatOfPreviousRelease) return has_joined_ ? "" : NotFinalizedText();
  if (format <= HighestFormatOf(version)) return {};
  return fmt::format(
      "the cluster is finalized at data format {}, which a node of peer protocol {} cannot use: "
      "start that node with the release that the members run",
      format, version);
}

// A seed that is alone tells no format.
std::string ClusterState::WhyNotToJoin(Peer seed) const {
  std::lock_guard lock(mutex_);
  const auto told = formats_to_join_.find(seed);
  if (told == formats_to_join_.end() || told->second >= kFormatOfPreviousRelease) return {};
  return peer_versions_.ToldBy(peer_ids_[seed]) == kOldestMessageVersion ? NotFinalizedText() : "";
}

void ClusterState::FinalizeLocked(uint8_t format) {
  if (format <= finalized_format_) return;
  finalized_format_ = format;
  is_new_ = false;
  Batch batch;
  AddFinalizedFormat(format, &batch);
  deps_.store.Commit(std::move(batch));
  RebuildViewLocked();
}

// Only members count, because a seed may belong to another cluster. A node that was finalized
// while it was alone does not finalize the cluster that it joins.
void ClusterState::EnterClusterLocked(Batch* batch) {
  has_joined_ = !formats_to_join_.contains(kSelf);
  finalized_format_ = 0;
  if (is_new_ && Sabotaged(deps_.settings.rules.only_founders_finalize))
    finalized_format_ = kFormatAfterFinalize;
  for (const NodeInfo& node : topology_->nodes())
    finalized_format_ = std::max(finalized_format_, formats_to_join_[PeerOfLocked(node.id)]);
  formats_to_join_.clear();
  is_new_ = false;
  AddFinalizedFormat(finalized_format_, batch);
}

}  // namespace kindred
