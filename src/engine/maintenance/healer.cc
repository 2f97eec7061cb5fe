#include "maintenance/healer.h"

#include <algorithm>
#include <functional>
#include <mutex>
#include <numeric>
#include <span>
#include <utility>

#include "base/bytes.h"
#include "replica/stored_entries.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kHealerPageEntries = 1000;
// A peer that holds a few more keys in a page's range should still answer with one page.
constexpr uint32_t kAnswerEntries = 1500;
constexpr size_t kMendedMax = 128;    // keys at a time
constexpr size_t kFilledMax = 32;     // the same where nothing is urgent, and it may take hours
constexpr size_t kCountedAhead = 64;  // vnodes, beside what is asked for
constexpr size_t kWalkedSlotsMax = 1024;
constexpr size_t kToMendMax = 1000;  // that wait for it

// In `meta`: the flush watermarks below which no record is left.
//
//   u8(1) (db:u8 watermark:u64)*         of the databases that were ever flushed
constexpr char kFreedFlushesKey[] = "freed-flushes";

// Empty if there has been no flush.
std::string EncodeWatermarks(const FlushWatermarks& flushes) {
  std::string bytes;
  ByteWriter out(&bytes);
  for (uint8_t db = 0; db < Stripe::kDatabases; ++db) {
    if (flushes.flushed(db) == 0) continue;
    if (bytes.empty()) out.U8(1);
    out.U8(db);
    out.U64(flushes.flushed(db));
  }
  return bytes;
}

// Of a stored record, as it is after its database's flushes.
SlotDigests::Item DigestItemOf(const Entry& entry, const FlushWatermarks& flushes) {
  return DigestItemOf(entry.key, HeaderOfEntry(entry, flushes.flushed(DbOf(entry.key))).outline());
}

// What has died while a replica was away could not go (maintenance/settler.h). Counting these slots
// again for the comparison finds it.
void ForgetSlotsWithDead(Stripes& stripes) {
  for (uint32_t index = 0; index < stripes.size(); ++index) {
    Stripe& stripe = stripes[index];
    std::lock_guard lock(stripe.mutex());
    stripe.digests().ForgetDead();
  }
}

}  // namespace

Healer::Healer(const Deps& deps, uint32_t loop)
    : deps_(deps),
      loop_(loop),
      anti_entropy_(*this, deps.settings.streamed_keys_min),
      bootstrapper_({deps.settings, deps.store, deps.cluster}),
      catch_up_(deps.settings, deps.timeout_extension, deps.changes),
      return_tracker_({deps.settings, deps.cluster, deps.timeout_extension,
                       deps.stripes.index_backlog(), deps.pacer, anti_entropy_}),
      stream_({deps.settings, deps.store, deps.stripes, deps.clock, deps.cluster, deps.disk,
               deps.timeout_extension, deps.pacer, deps.lease_keeper, deps.counters, deps.waits},
              std::bind_front(&Healer::OnStreamed, this)),
      scrubber_({deps.settings, deps.store, deps.clock, deps.pacer, deps.counters, deps.waits}),
      pages_(deps.waits, &deps.pacer,
             [this](Page&& page, const Turn& turn) { OnScanned(page, turn); }) {
  std::string freed;
  deps.store.Load(Column::kMeta, kFreedFlushesKey, &freed);
  if (freed != EncodeWatermarks(deps.flushes)) BeginToFree();
}

void Healer::OnLinkUp(Peer peer) {
  if (deps_.settings.anti_entropy_ms == 0 || loop_ != 0) return;
  catch_up_.OnLinkUp(peer);
  CompareWithReturned(peer);
}

void Healer::CompareWithReturned(Peer peer) {
  ForgetSlotsWithDead(deps_.stripes);
  // It may also have held back vnodes that it only stands in for, which a comparison with it leaves
  // out.
  const auto view = deps_.cluster.view();
  const bool may_have_held = deps_.settings.settle_after_ms != 0 && view->IsMember(peer);
  for (uint32_t vnode = 0; may_have_held && vnode < view->topology().vnode_count(); ++vnode) {
    if (view->IsReplica(vnode) && !view->ReplicasOf(vnode).Has(peer)) DigestsOf(vnode);
  }
  anti_entropy_.CompareWith(peer);
  returned_.insert(peer);
  deps_.counters.set_returned_peers(returned_.size());
}

// A replica that has not counted for a while has missed what was written then, though its links
// were up. A node that has lost its disk repairs itself until it is filled. With each view keys may
// have another primary, which has not kept in mind what of them is dead.
//
// A node of another site lags until it has been compared with. After a start it is not known what
// it has missed, so its lag counts from then.
void Healer::NoteReturns(const ClusterView& view, uint64_t now_ms) {
  if (view.version() == view_version_) return;
  const bool has_started = std::exchange(view_version_, view.version()) == 0;
  for (Peer peer : view.members()) {
    if (peer == kSelf || view.IsVacant(peer)) continue;
    if (!view.alive(peer) || view.IsFilling(peer)) {
      passed_over_.insert(peer);
      if (view.IsInOtherSite(peer))
        deps_.changes.missed_writes().HoldLag(peer, has_started ? now_ms : UINT64_MAX);
    } else if (passed_over_.erase(peer) > 0) {
      CompareWithReturned(peer);
    }
  }
  std::erase_if(passed_over_, [&](Peer peer) { return !view.IsMember(peer); });
  const bool is_redealt = std::exchange(dealt_epoch_, view.dealt_epoch()) != view.dealt_epoch();
  // One side deletes a vnode that has moved away, so all its keys would differ.
  if (is_redealt) anti_entropy_.Restart();
  const std::vector<Peer> former_primaries = primaries_;
  const bool is_minor = TakeOnlySyncStates(view) && !is_redealt;
  if ((passed_over_.empty() && !is_minor) || (is_redealt && !has_started))
    ForgetSlotsWithDead(deps_.stripes);
  FindDeadAsNewPrimary(former_primaries, view);
}

// Only a primary collects tombstones, and the former one drops those that it had not finished.
// Counting their slots finds them; no comparison may be left that would do so.
void Healer::FindDeadAsNewPrimary(const std::vector<Peer>& former, const ClusterView& view) {
  if (deps_.settings.settle_after_ms == 0 || view.has_single_copies()) return;
  const auto is_away = [this](Peer peer) { return passed_over_.contains(peer); };
  std::vector<uint32_t> vnodes;
  for (uint32_t vnode = 0; vnode < std::min(former.size(), primaries_.size()); ++vnode) {
    const bool is_new = primaries_[vnode] == kSelf && former[vnode] != kSelf;
    if (is_new && std::ranges::none_of(view.ReplicasOf(vnode), is_away)) vnodes.push_back(vnode);
  }
  if (!vnodes.empty()) ForgetSlotsWithDead(deps_.stripes);
  for (uint32_t vnode : vnodes) DigestsOf(vnode);
}

// Whether the view is new for a member's SyncState, and has the same primaries.
bool Healer::TakeOnlySyncStates(const ClusterView& view) {
  const auto primaries = std::exchange(primaries_, {});
  const auto sync_states = std::exchange(sync_states_, {});
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode)
    primaries_.push_back(view.PrimaryOf(vnode));
  for (Peer peer : view.members()) sync_states_.push_back(view.sync_state(peer));
  return primaries == primaries_ && sync_states != sync_states_;
}

bool Healer::IsFilling(const ClusterView& view) const {
  return view.has_to_fill() && deps_.cluster.filled_epoch() != view.epoch();
}

// A node that is being filled compares everything anyway, and needs a moment in which nothing is
// left to mend. So no other comparison is begun until it has all.
void Healer::TickComparisons(const Turn& turn) {
  catch_up_.OnTick(turn);
  const uint64_t every_ms = deps_.settings.anti_entropy_ms;
  if (every_ms == 0) return;
  NoteReturns(*turn.view, turn.now_ms);

  const size_t room = kMendedMax - std::min(kMendedMax, to_mend_.size());
  const auto stored = [&] { return StoredKeys(turn.topology()); };
  for (std::string& key : catch_up_.TakeKeys(room, stored, turn)) {
    if (!Sabotaged(deps_.settings.rules.mend_differences)) to_mend_.push_back(std::move(key));
  }
  if (IsFilling(*turn.view)) return;
  // A repair that a client waits for has to come to its end, too.
  if (!requested_.has_value()) catch_up_.StartComparisons(anti_entropy_, turn);
  if (turn.now_ms < compare_at_ms_) return;
  for (Peer peer : turn.view->members()) {
    const bool is_due = compare_at_ms_ != 0 && peer != kSelf;
    if (is_due && turn.view->link_up(peer)) anti_entropy_.CompareWith(peer);
  }
  compare_at_ms_ = turn.now_ms + every_ms;
}

uint64_t Healer::StoredKeys(const Topology& topology) {
  std::vector<uint32_t> vnodes(topology.vnode_count());
  std::iota(vnodes.begin(), vnodes.end(), 0);
  uint64_t keys = 0;
  for (const Counts::Number& number : deps_.stripes.CountKeys(topology, vnodes))
    keys += static_cast<uint64_t>(number.keys);
  return keys;
}

void Healer::OnTick(const Turn& turn) {
  if (loop_ == 0 && walks_.empty()) CountUntimed();
  if (loop_ == 0 && walks_.empty()) CountFlushed();
  if (loop_ == 0) Scrub(turn);
  ReadPage(turn);
  if (loop_ != 0) return;
  return_tracker_.OnTick(IsIdle(), turn);
  TickComparisons(turn);
  const bool fills = IsFilling(*turn.view);
  // Also when all has moved meanwhile.
  bootstrapper_.TakeDue(turn.now_ms, &to_mend_);
  const bool is_indexed = !deps_.stripes.index_backlog().holds_filling;
  if (fills)
    bootstrapper_.OnTick(anti_entropy_, IsIdle() && bootstrapper_.IsIdle() && is_indexed, turn);
  anti_entropy_.OnTick(turn.now_ms);
  stream_.OnTick(turn);
  deps_.counters.set_vnodes_to_compare(anti_entropy_.vnodes_left());
  // A comparison may also end with its link, without OnCompared.
  std::erase_if(returned_, [&](Peer peer) {
    return !turn.view->IsMember(peer) || anti_entropy_.vnodes_left() == 0;
  });
  deps_.counters.set_returned_peers(returned_.size());
  MendKeys(fills, turn);
  TickRequested(turn);
}

void Healer::MendKeys(bool fills, const Turn& turn) {
  if (to_mend_.empty() || (fills && !stream_.MayGoOn(turn.now_ms))) return;
  if (turn.view->sync_state(kSelf).is_catching_up && deps_.stripes.index_backlog().holds_background)
    return;
  const size_t at_once =
      (fills ? kFilledMax : kMendedMax) * WindowFactor(turn.view->longest_round_trip_ms());
  while (!to_mend_.empty() && mending_ < at_once) {
    const std::string key = std::move(to_mend_.front());
    to_mend_.pop_front();
    ++mending_;
    deps_.reader.Mend(key, std::bind_front(&Healer::OnMended, this), turn);
  }
}

void Healer::Scrub(const Turn& turn) {
  const auto vnode = IsCounting() ? std::nullopt : scrubber_.TakeVnode();
  if (vnode.has_value() && *vnode < turn.topology().vnode_count()) {
    std::lock_guard lock(deps_.stripes.OfVnode(*vnode).mutex());
    BeginCounts(*vnode, /*verifies=*/true);
  }
  scrubber_.OnTick(turn);
}

// --- what clients ask for

void Healer::TickRequested(const Turn& turn) {
  if (const auto report = deps_.requested_repair.TakeNew()) BeginRequested(*report, turn);
  if (!requested_.has_value()) return;
  RepairReport& report = requested_->report;
  report.vnodes_to_scrub = requested_->is_comparing ? 0 : scrubber_.vnodes_left();
  report.wrong_digests = deps_.counters.wrong_digests() - requested_->wrong_digests_before;
  if (!requested_->is_comparing) {
    if (scrubber_.vnodes_left() > 0 || IsCounting()) return deps_.requested_repair.Tell(report);
    CompareForRequested(turn);
  }
  report.vnodes_left = anti_entropy_.vnodes_left();
  report.vnodes = std::max(report.vnodes, report.vnodes_left);
  report.healed =
      std::min(report.differing, deps_.counters.healed_keys() - requested_->healed_before);
  report.is_running = !anti_entropy_.IsAtRest() || !IsIdle() || !bootstrapper_.IsIdle();
  if (!report.is_running) return EndRequested();
  deps_.requested_repair.Tell(report);
}

void Healer::BeginRequested(const RepairReport& report, const Turn& turn) {
  requested_ = Requested{};
  requested_->report = report;
  requested_->healed_before = deps_.counters.healed_keys();
  requested_->wrong_digests_before = deps_.counters.wrong_digests();
  if (!report.is_deep) return CompareForRequested(turn);
  scrubber_.WantAll(turn.topology().vnode_count());
}

void Healer::CompareForRequested(const Turn& turn) {
  requested_->is_comparing = true;
  for (Peer peer : turn.view->members()) {
    if (peer == kSelf || VnodesSharedWith(peer).empty()) continue;
    requested_->open.insert(peer);
    if (IsReachable(peer)) anti_entropy_.CompareWith(peer);
  }
}

void Healer::EndRequested() {
  RepairReport& report = requested_->report;
  report.nodes_away = requested_->open.size();
  const std::vector<uint32_t> vnodes(requested_->vnodes.begin(), requested_->vnodes.end());
  for (const Counts::Number& number :
       deps_.stripes.CountKeys(deps_.cluster.view()->topology(), vnodes)) {
    report.keys += static_cast<uint64_t>(number.keys);
  }
  deps_.requested_repair.Tell(report);
  requested_.reset();
}

// Before this node took another's place it held nothing with anybody, and that was soon compared.
void Healer::OnCompared(Peer peer) {
  returned_.erase(peer);
  return_tracker_.OnCompared(peer);
  deps_.changes.missed_writes().ReleaseLag(peer);
  if (deps_.cluster.view()->has_to_fill()) bootstrapper_.OnCompared(peer);
  if (!requested_.has_value() || requested_->open.erase(peer) == 0) return;
  ++requested_->report.nodes;
  const std::vector<uint32_t> shared = VnodesSharedWith(peer);
  requested_->vnodes.insert(shared.begin(), shared.end());
}

// --- what the comparison needs

// What follows looks at the latest view, and not the loop's: that one may be replaced only
// between turns, as the turn refers to it.

// A silent peer may be busy, and is waited for; its link is closed if that takes too long.
bool Healer::IsReachable(Peer peer) const {
  const auto view = deps_.cluster.view();
  // A comparison would push records to it faster than it indexes them.
  const bool can_wait =
      !view->sync_state(kSelf).is_catching_up && !IsFilling(*view) && !requested_.has_value();
  if (can_wait && view->sync_state(peer).is_backlogged) return false;
  return view->link_up(peer) && (!view->IsCutOff(peer) || IsFilling(*view));
}

std::vector<uint32_t> Healer::VnodesSharedWith(Peer peer) {
  const auto view = deps_.cluster.view();
  std::vector<uint32_t> shared;
  for (uint32_t vnode = 0; vnode < view->topology().vnode_count(); ++vnode) {
    const ReplicaSet& replicas = view->ReplicasOf(vnode);
    if (replicas.Has(kSelf) && replicas.Counts(peer)) shared.push_back(vnode);
  }
  return shared;
}

std::optional<VnodeDigests> Healer::DigestsOf(uint32_t vnode) {
  const auto [first, last] = deps_.cluster.view()->topology().SlotsOf(vnode);
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  if (auto sums = stripe.digests().Of(first, last)) return VnodeDigests{first, *std::move(sums)};
  BeginCounts(vnode, /*verifies=*/false);
  return std::nullopt;
}

// One walk for each run of slots, so that the others are not read. A run may go on in the next
// vnode, as each walk waits for a sync and a worker. REQUIRES: the stripe's lock.
void Healer::BeginCounts(uint32_t vnode, bool verifies) {
  const auto [first, last] = deps_.cluster.view()->topology().SlotsOf(vnode);
  SlotDigests& digests = deps_.stripes.OfVnode(vnode).digests();
  for (uint32_t slot = first; slot <= last; ++slot) {
    const uint64_t count = digests.BeginCount(static_cast<uint16_t>(slot), verifies);
    if (count == 0) continue;
    Walk* walk = walks_.size() > (pages_.is_reading() ? 1 : 0) ? &walks_.back() : nullptr;
    const bool goes_on = walk != nullptr && !walk->counts.empty() && walk->verifies == verifies &&
                         walk->counts.back().first + 1u == slot &&
                         walk->counts.size() < kWalkedSlotsMax;
    if (!goes_on) walk = &walks_.emplace_back(Walk{SlotStart(slot), {}, 0, {}, 0, {}});
    walk->until = SlotStart(slot + 1);
    walk->after = deps_.store.last_sequence();
    walk->verifies = verifies;
    walk->counts.emplace_back(static_cast<uint16_t>(slot), count);
  }
}

bool Healer::IsCounting() const {
  return std::ranges::any_of(walks_, [](const Walk& walk) { return !walk.counts.empty(); });
}

// Counts stored by older releases lack expiry times. Such vnodes are recounted, one at a time.
void Healer::CountUntimed() {
  for (; timed_stripes_ < deps_.stripes.size(); ++timed_stripes_) {
    std::optional<uint16_t> slot;
    {
      Stripe& stripe = deps_.stripes[timed_stripes_];
      std::lock_guard lock(stripe.mutex());
      for (const auto& [where, number] : stripe.counts().all()) {
        if (number.untimed != 0) slot = std::min(slot.value_or(where.first), where.first);
      }
    }
    if (!slot.has_value()) continue;
    DigestsOf(deps_.cluster.view()->topology().VnodeOf(*slot));
    return;
  }
}

void Healer::BeginToFree() {
  flushes_ = deps_.flushes.count();
  freed_flushes_ = EncodeWatermarks(deps_.flushes);
  to_free_ = 0;
}

// What a flush has ended is still on the disk. Counting a vnode frees it.
void Healer::CountFlushed() {
  if (deps_.flushes.count() != flushes_) BeginToFree();
  const uint32_t vnodes = deps_.cluster.view()->topology().vnode_count();
  if (to_free_ > vnodes) return;
  for (size_t begun = 0; to_free_ < vnodes && begun < kCountedAhead; ++to_free_)
    begun += DigestsOf(to_free_).has_value() ? 0 : 1;
  if (to_free_ < vnodes || !walks_.empty()) return;
  Batch batch;
  batch.Put(Column::kMeta, kFreedFlushesKey, freed_flushes_);
  batch.is_deferrable = true;
  deps_.store.Commit(std::move(batch));
  deps_.store.FreeDeleted();
  ++to_free_;
}

void Healer::Read(uint64_t id, const std::string& from, const std::string& until) {
  Start({from, until, 0, {}, 0, {}, id});
}

// While it is filled, a node reads its own site first.
bool Healer::IsNear(Peer peer) const {
  const auto view = deps_.cluster.view();
  return IsFilling(*view) && view->has_sites() && !view->IsInOtherSite(peer);
}

bool Healer::Stream(uint64_t id, uint32_t vnode, const std::string& from,
                    const std::string& until) {
  const auto view = deps_.cluster.view();
  if (Sabotaged(deps_.settings.rules.mend_differences)) return false;
  Peer source = anti_entropy_.peer();
  const ReplicaSet& replicas = view->ReplicasOf(vnode);
  for (Peer peer : replicas) {
    const bool may_be_source = peer != kSelf && replicas.Counts(peer) && view->alive(peer);
    if (may_be_source && !IsNear(source) && IsNear(peer)) source = peer;
  }
  stream_.Add(id, {source, vnode, from, until});
  return true;
}

void Healer::OnStreamed(uint64_t id, const std::string& next, uint64_t healed, const Turn& turn) {
  if (requested_.has_value()) requested_->report.differing += healed;
  anti_entropy_.OnStreamed(id, next, turn.now_ms);
  ReadPage(turn);
}

// If it has been written since the page was read it is in memory, and looked at again. What the
// peer lacks it finds itself, if it compares as well; if it has not, the next look mends it.
void Healer::Mend(const RangeTell::Item& theirs) {
  const uint32_t vnode = deps_.cluster.view()->VnodeOfRecordKey(theirs.key);
  catch_up_.OnDifference(anti_entropy_.peer(), vnode);
  if (theirs.hash == 0 && !requested_.has_value() && !anti_entropy_.IsNamed(vnode)) return;
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const CachedRecord* entry = stripe.Find(theirs.key);
  const bool is_same = entry != nullptr && HashOf(theirs.key, entry->record) == theirs.hash;
  if (is_same || Sabotaged(deps_.settings.rules.mend_differences)) return;
  to_mend_.push_back(theirs.key);
  if (!deps_.cluster.view()->HasToFill(vnode)) deps_.counters.NoteDiffering();
  if (requested_.has_value()) ++requested_->report.differing;
}

bool Healer::IsBusy() const {
  const bool waits = catch_up_.is_being_mended() && !IsFilling(*deps_.cluster.view());
  return waits || to_mend_.size() >= kToMendMax;
}

// Keys that are to be read again do not count: one that is busy would hold up all others.
bool Healer::IsIdle() const { return to_mend_.empty() && mending_ == 0; }

void Healer::Heed(uint32_t vnode, const DigestTell::Promises& promises) {
  const auto view = deps_.cluster.view();
  if (!view->HasToFill(vnode)) return;
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const ReplicaSet& replicas = view->ReplicasOf(vnode);
  if (!replicas.Counts(kSelf) || replicas.IsTorn(kSelf)) stripe.Heed(vnode, promises);
  to_mend_.insert(to_mend_.end(), promises.kept.begin(), promises.kept.end());
}

void Healer::OnMended(const std::string& key, KeyReader::Mended mended, const Turn& turn) {
  --mending_;
  if (mended.is_done) deps_.counters.NoteHealed();
  const uint32_t vnode = turn.view->VnodeOfRecordKey(key);
  if (!turn.view->HasToFill(vnode)) return;
  if (!mended.is_filled) return bootstrapper_.ReadAgain(key, turn.now_ms);
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const CachedRecord* entry = stripe.Borrow(key);
  const size_t bytes = entry == nullptr ? 0 : StoredBytesOf(key, entry->record);
  deps_.counters.NoteFilled(1, bytes);
  stream_.Charge(bytes, turn.now_ms);
}

void Healer::Send(Peer to, Message message) {
  const auto view = deps_.cluster.view();
  if (auto* digests = message.GetIf<DigestAsk>()) {
    digests->at_epoch = view->epoch();
    digests->fills = view->has_to_fill();
  } else {
    message.Get<RangeAsk>().at_epoch = view->epoch();
  }
  deps_.out.sends.push_back({to, loop_, std::move(message)});
}

// --- what peers ask

void Healer::OnDigestAsk(LinkId link, const DigestAsk& ask, const Turn& turn) {
  if (ask.vnode >= turn.view->topology().vnode_count()) return;
  // The peer would mend key by key what is on its way here.
  const bool waits = (catch_up_.is_being_mended() || stream_.IsActive(turn.now_ms)) && !ask.fills;
  const auto digests = waits ? std::nullopt : DigestsOf(ask.vnode);
  DigestTell tell{ask.id, !digests.has_value(), {}, {}};
  if (digests.has_value() && digests->Sum() != ask.digest) tell.slots = digests->slots;
  if (digests.has_value() && ask.fills) {
    Stripe& stripe = deps_.stripes.OfVnode(ask.vnode);
    std::lock_guard lock(stripe.mutex());
    tell.promises = stripe.PromisesOf(ask.vnode, turn.view->topology());
  }
  if (tell.promises && deps_.guard.is_on() && !Sabotaged(deps_.settings.rules.inherit_marks))
    tell.marks = deps_.guard.MarksOf(turn.view->ReplicasOf(ask.vnode), *turn.view);
  turn.out->answers.push_back({link, 0, std::move(tell)});
}

void Healer::OnRangeAsk(LinkId link, const RangeAsk& ask, const Turn& turn) {
  if (ask.ranges.empty()) return;
  Start({ask.ranges.front().from, ask.until, 0, {}, link, ask});
  ReadPage(turn);
}

// What a flush has ended must not be taken from replicas that have missed it.
void Healer::OnDigestTell(Peer from, const DigestTell& tell, const Turn& turn) {
  // Behind a fence that is far ahead this node would take no write.
  if (tell.promises && !deps_.clock.MayHear(tell.promises->fence, turn.now_ms)) return;
  const size_t dbs = tell.promises.has_value() ? tell.promises->flushed.size() : 0;
  for (size_t db = 0; db < std::min(dbs, Stripe::kDatabases); ++db) {
    deps_.flushes.Learn(static_cast<uint8_t>(db), tell.promises->flushed[db], turn);
  }
  deps_.guard.Witness(tell.marks);
  anti_entropy_.OnDigestTell(from, tell, turn.now_ms);
  GoOn(turn);
}

// With what the comparison has asked for.
void Healer::GoOn(const Turn& turn) {
  ReadPage(turn);
  stream_.AskForFrames(turn);
}

// --- reading

void Healer::Start(Walk walk) {
  walk.after = deps_.store.last_sequence();
  // Reads for comparisons pass the counts that have not begun. They do not pass each other, or two
  // peers that keep asking would starve this node's own pass.
  auto place = walks_.end();
  while (walk.counts.empty() && place - walks_.begin() > 1 && !std::prev(place)->counts.empty())
    --place;
  walks_.insert(place, std::move(walk));
}

void Healer::ReadPage(const Turn& turn) {
  if (walks_.empty() || !pages_.MayRead(turn)) return;
  Walk& walk = walks_.front();
  // By an older sequence the stripe could not tell that a flushed record is still as it was read.
  walk.after = std::max(walk.after, deps_.store.durable());
  const uint32_t entries = walk.ask.has_value() ? kAnswerEntries : kHealerPageEntries;
  pages_.Read({.after = walk.after,
               .from = walk.from,
               .until = walk.until,
               .entries_max = entries,
               .wants_bodies = walk.verifies},
              turn);
}

void Healer::OnScanned(const Page& page, const Turn& turn) {
  deps_.counters.NoteCompared(page.size());
  if (walks_.front().counts.empty()) {
    const Walk walk = std::move(walks_.front());
    walks_.pop_front();
    if (walk.ask.has_value()) {
      turn.out->answers.push_back({walk.link, 0, TellRanges(*walk.ask, HashesOf(page), page.next)});
    } else {
      anti_entropy_.OnRead(walk.id, HashesOf(page), page.next, turn.now_ms);
    }
  } else {
    Count(walks_.front(), page);
    if (walks_.front().counts.empty()) {
      walks_.pop_front();
    } else if (walks_.size() > 1 && walks_[1].counts.empty()) {
      std::swap(walks_[0], walks_[1]);  // a peer does not wait for the count of a large slot
    }
  }
  ReadPage(turn);
}

KeyHashes Healer::HashesOf(const Page& page) const {
  KeyHashes hashes;
  for (const Entry& entry : page) {
    const uint64_t hash = DigestItemOf(entry, deps_.flushes).hash;
    if (hash != 0) hashes.push_back({entry.key, hash});
  }
  return hashes;
}

// It takes the slots that have ended out of the walk.
void Healer::Count(Walk& walk, const Page& page) {
  const auto view = deps_.cluster.view();
  std::vector<SlotDigests::Item> items;  // before others have to wait for the lock
  for (const Entry& entry : page) items.push_back(DigestItemOf(entry, deps_.flushes));
  const auto counts = std::exchange(walk.counts, {});
  size_t read = 0;
  for (size_t begin = 0, end = 0; begin < counts.size(); begin = end) {
    const uint32_t vnode = view->topology().VnodeOf(counts[begin].first);
    const uint16_t last = view->topology().SlotsOf(vnode).second;
    Stripe& stripe = deps_.stripes.OfVnode(vnode);
    std::vector<const Entry*> flushed;
    std::lock_guard lock(stripe.mutex());
    for (; end < counts.size() && counts[end].first <= last; ++end) {
      const auto [slot, count] = counts[end];
      for (; read < page.size() && SplitRecordKey(page[read].key)->slot == slot; ++read) {
        if (items[read].hash == 0) flushed.push_back(&page[read]);
        stripe.digests().Count(count, slot, page[read].key, items[read]);
      }
    }
    stripe.DropFlushed(walk.after, flushed);
    for (const auto& [slot, count] : std::span(counts).subspan(begin, end - begin)) {
      if (!page.next.empty() && page.next < SlotStart(slot + 1)) {
        stripe.CountedUpTo(count, slot, page.next);
        walk.counts.emplace_back(slot, count);
      } else if (!stripe.EndCount(count, slot)) {
        deps_.counters.NoteWrongDigest();
        deps_.changes.missed_writes().Add(kSelf, vnode);
      }
    }
  }
  walk.from = page.next;
  walk.after = deps_.store.last_sequence();
}

}  // namespace kindred
