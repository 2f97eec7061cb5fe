#include "maintenance/range_stream.h"

#include <algorithm>
#include <mutex>
#include <optional>

#include "absl/container/flat_hash_set.h"
#include "repair/anti_entropy.h"
#include "replica/stored_entries.h"
#include "store/header.h"
#include "store/keys.h"

namespace kindred {
namespace {

// A frame holds up the loop, and whatever is behind it on the link.
constexpr uint64_t kFrameBytes = 256u << 10;
constexpr uint64_t kFirstFrameBytes = 64u << 10;  // while the window is one frame
constexpr uint64_t kFramesPerSecondMin = 50;      // at a low `move-rate-bytes`
constexpr size_t kNearWindowMax = 4;
constexpr uint64_t kQueuedMsMax = 50;   // beyond the round trip; then the window is halved
constexpr uint64_t kUnusedRateMs = 10;  // so much is caught up with, as ticks are coarse
constexpr uint64_t kActiveMs = 300;
// Another replica is asked for so many times a frame's size, as it may have more in its range.
constexpr uint32_t kOtherPageFactor = 2;
constexpr size_t kItemBytes = 24;  // beside its key and payloads

size_t BytesOfFrame(const RangeFrame& frame) {
  size_t bytes = 0;
  for (const RangeFrame::Item& item : frame.items) {
    bytes += kItemBytes + item.key.size();
    for (const Version& version : item.record.versions) bytes += version.payload.size();
  }
  return bytes;
}

// Its keys ascend within the range, and the next frame begins behind them.
bool FitsRead(const RangeFrame& frame, const RangeRead& read) {
  const std::string& end = frame.next.empty() ? read.until : frame.next;
  const auto& items = frame.items;
  if (end <= read.from || end > read.until) return false;
  return items.empty() || (items.front().key >= read.from && items.back().key < end &&
                           std::ranges::adjacent_find(items, std::greater_equal(),
                                                      &RangeFrame::Item::key) == items.end());
}

bool IsFlushed(const Record& record, uint64_t flushed) {
  return std::ranges::any_of(record.versions,
                             [flushed](const Version& each) { return each.dot.time <= flushed; });
}

// With the source they are a majority of those that hold the vnode. Nothing: too few are alive. Of
// two replicas, one of which has lost its disk, the other is in every quorum.
std::optional<std::set<Peer>> WitnessesFor(const RangeStream::Range& range,
                                           const ClusterView& view) {
  const ReplicaSet& replicas = view.ReplicasOf(range.vnode);
  const auto counts = [&replicas](Peer peer) { return replicas.Counts(peer); };
  const bool is_only_other =
      replicas.n() == 2 && view.IsFilling(kSelf) && std::ranges::count_if(replicas, counts) == 1;
  const size_t need = is_only_other ? 0 : replicas.Majority() - 1;
  std::set<Peer> witnesses;
  for (Peer peer : view.AskedFor(range.vnode)) {
    if (witnesses.size() < need && peer != range.source && counts(peer) && view.alive(peer))
      witnesses.insert(peer);
  }
  if (witnesses.size() < need) return {};
  return witnesses;
}

// What the large values cost that this node had already, in units of a small record.
size_t CostOfKnownBodies(const RangeFrame& frame, const Page& own) {
  constexpr size_t kBytesOfUnit = 256;
  size_t cost = 0;
  for (const Entry& entry : own) {
    if (!HasHeader(entry.value)) continue;
    const auto sent = std::ranges::lower_bound(frame.items, entry.key, {}, &RangeFrame::Item::key);
    if (sent != frame.items.end() && sent->key == entry.key &&
        sent->record.context == HeaderOfEntry(entry).outline().context)
      cost += entry.value.size() / kBytesOfUnit;
  }
  return cost;
}

}  // namespace

RangeStream::RangeStream(const Deps& deps, OnEnded on_ended)
    : deps_(deps), on_ended_(std::move(on_ended)) {}

void RangeStream::OnTick(const Turn& turn) {
  if (!caught_up_.empty() && !IsActive(turn.now_ms)) {
    caught_up_.clear();
    deps_.counters.set_catching_up({});
  }
  Uncache();
  const auto is_late = [&](const Streams::value_type& each) {
    const Stream& stream = each.second;
    return !stream.asked.empty() &&
           (stream.read.at_epoch != turn.view->epoch() ||
            turn.now_ms >= stream.deadline_ms + deps_.timeout_extension.MoreMs(turn.now_ms));
  };
  for (auto late = std::ranges::find_if(streams_, is_late); late != streams_.end();
       late = std::ranges::find_if(streams_, is_late)) {
    window_ = 1;
    End(late, turn);
  }
  AskForFrames(turn);
}

void RangeStream::OnLinkDown(Peer peer) {
  for (auto& [id, stream] : streams_) {
    if (stream.asked.contains(peer)) stream.deadline_ms = 0;
  }
}

void RangeStream::End(Streams::iterator stream, const Turn& turn) {
  const auto ended = streams_.extract(stream);
  on_ended_(ended.key(), ended.mapped().range.from, ended.mapped().healed, turn);
}

RangeStream::Streams::iterator RangeStream::FindRead(uint64_t id) {
  return std::ranges::find_if(streams_, [id](const Streams::value_type& each) {
    return each.second.awaits != Awaits::kTurn && each.second.read.id == id;
  });
}

// --- asking

void RangeStream::AskForFrames(const Turn& turn) {
  auto in_flight =
      static_cast<size_t>(std::ranges::count_if(streams_, [](const Streams::value_type& each) {
        return each.second.awaits != Awaits::kTurn;
      }));
  for (auto& [id, stream] : streams_) {
    if (in_flight >= window_ || !MayGoOn(turn.now_ms)) return;
    if (stream.awaits != Awaits::kTurn) continue;
    AskSource(stream, turn);
    ++in_flight;
  }
}

// A few streams fill a long link only with larger frames.
void RangeStream::AskSource(Stream& stream, const Turn& turn) {
  const Range& range = stream.range;
  const size_t far = WindowFactor(turn.view->round_trip_ms(range.source));
  const size_t scale = std::clamp<size_t>(window_ / streams_.size(), 1, far);
  const uint64_t bytes = std::min(window_ == 1 ? kFirstFrameBytes : scale * kFrameBytes,
                                  far * deps_.pacer.rate_bytes() / kFramesPerSecondMin);
  stream.read = {.id = ++last_read_,
                 .vnode = range.vnode,
                 .from = range.from,
                 .until = range.until,
                 .entries_max = static_cast<uint32_t>(far * deps_.settings.frame_entries_max),
                 .bytes_max = static_cast<uint32_t>(bytes),
                 .at_epoch = turn.view->epoch()};
  stream.awaits = Awaits::kFrame;
  stream.charged_us = frame_cost_us_;
  AddCost(stream.charged_us, turn.now_ms);
  Ask(stream, {range.source}, stream.read, turn);
}

void RangeStream::Ask(Stream& stream, const std::set<Peer>& peers, const RangeRead& read,
                      const Turn& turn) {
  stream.asked = peers;
  stream.asked_ms = turn.now_ms;
  stream.deadline_ms = turn.DeadlineMs(2 * deps_.settings.request_timeout_ms);
  for (Peer peer : peers) {
    turn.out->sends.push_back({peer, turn.loop, read});
    if (!turn.view->link_up(peer)) stream.deadline_ms = 0;
  }
}

// --- what comes

void RangeStream::OnFrame(Peer from, RangeFrame&& frame, const Turn& turn) {
  const auto found = FindRead(frame.id);
  if (found == streams_.end() || found->second.asked.erase(from) == 0) return;
  Stream& stream = found->second;
  if (stream.awaits == Awaits::kFrame) {
    OnRecords(found, std::move(frame), turn);
  } else {
    const absl::flat_hash_set<uint64_t> shown(frame.hashes.begin(), frame.hashes.end());
    std::erase_if(stream.frame.items, [&shown](const RangeFrame::Item& item) {
      return !item.is_decided && !shown.contains(HashOf(item.key, item.record));
    });
    if (stream.asked.empty()) ReadOwn(found, turn);
  }
  AskForFrames(turn);
}

void RangeStream::OnRecords(Streams::iterator found, RangeFrame&& frame, const Turn& turn) {
  Stream& stream = found->second;
  if (!FitsRead(frame, stream.read)) return End(found, turn);
  FitWindow(stream, turn);
  const uint32_t pace = std::clamp(frame.pace, Pacer::kFloor, deps_.pacer.NoteActivity());
  frame_cost_us_ = CostUs(frame.items.size(), BytesOfFrame(frame), pace);
  charged_until_us_ += frame_cost_us_;
  charged_until_us_ -= stream.charged_us;
  active_until_ms_ = turn.now_ms + kActiveMs;
  if (frame.next.empty()) frame.next = stream.range.until;
  stream.sent = frame.items.size();
  stream.frame = std::move(frame);

  auto& items = stream.frame.items;
  if (std::ranges::all_of(items, &RangeFrame::Item::is_decided) ||
      Sabotaged(deps_.settings.rules.stream_witnesses))
    return ReadOwn(found, turn);
  const auto witnesses = WitnessesFor(stream.range, *turn.view);
  if (!witnesses.has_value())
    std::erase_if(items, [](const RangeFrame::Item& item) { return !item.is_decided; });
  if (!witnesses.has_value() || witnesses->empty()) return ReadOwn(found, turn);
  RangeRead read = stream.read;
  read.until = stream.frame.next;
  read.entries_max *= kOtherPageFactor;
  read.bytes_max *= kOtherPageFactor;
  read.wants_hashes = true;
  stream.awaits = Awaits::kWitnesses;
  Ask(stream, *witnesses, read, turn);
}

// --- taking it

// One scan takes the place of a look-up for each key. It waits for the frames before it to be
// durable, so the stream is no faster than the disk.
void RangeStream::ReadOwn(Streams::iterator found, const Turn& turn) {
  Stream& stream = found->second;
  stream.awaits = Awaits::kDisk;
  stream.sequence = deps_.store.last_sequence();
  if (stream.frame.items.empty() || Sabotaged(deps_.settings.rules.stream_merges))
    return OnOwn(found, {}, turn);
  const auto on_page = [this, id = stream.read.id](Page&& own, const Turn& then) {
    if (const auto read = FindRead(id); read != streams_.end()) OnOwn(read, own, then);
    AskForFrames(then);
  };
  deps_.waits.UntilScanned({.after = stream.sequence,
                            .from = stream.range.from,
                            .until = stream.frame.next,
                            .entries_max = kOtherPageFactor * stream.read.entries_max,
                            .bytes_max = kOtherPageFactor * stream.read.bytes_max,
                            .wants_bodies = true},
                           on_page, turn);
}

void RangeStream::OnOwn(Streams::iterator found, const Page& own, const Turn& turn) {
  Stream& stream = found->second;
  const uint32_t vnode = stream.range.vnode;
  if (stream.read.at_epoch != turn.view->epoch() || !turn.view->ReplicasOf(vnode).Has(kSelf) ||
      deps_.disk.failed() || deps_.disk.full())
    return End(found, turn);
  if (!own.next.empty()) {
    stream.frame.next = own.next;
    stream.sent -= std::erase_if(
        stream.frame.items, [&own](const RangeFrame::Item& item) { return item.key >= own.next; });
  }
  const size_t bytes = BytesOfFrame(stream.frame);
  const size_t cost = stream.sent + CostOfKnownBodies(stream.frame, own);
  const size_t changed = MergeFrame(stream, own, turn);
  stream.awaits = Awaits::kTurn;
  Uncache();
  if (turn.view->HasToFill(vnode)) {
    if (changed > 0) deps_.counters.NoteFilled(changed, bytes);
  } else {
    stream.healed += changed;
    deps_.counters.NoteDiffering(changed);
    deps_.counters.NoteHealed(changed);
    if (changed > 0) NoteCaughtUp(vnode, bytes, turn.now_ms);
  }
  stream.range.from = std::exchange(stream.frame, {}).next;
  if (stream.range.from == stream.range.until || !IsWorthStreaming(changed, cost)) End(found, turn);
}

size_t RangeStream::MergeFrame(Stream& stream, const Page& own, const Turn& turn) {
  const Rules& rules = deps_.settings.rules;
  std::erase_if(stream.frame.items, [&](const RangeFrame::Item& item) {
    return !deps_.clock.HearRecord(item.record, turn.now_ms);
  });
  Stripe& stripe = deps_.stripes.OfVnode(stream.range.vnode);
  std::lock_guard lock(stripe.mutex());
  if (stream.frame.as_of < stripe.fence() && !Sabotaged(rules.stream_fences)) return 0;
  Uncommitted added{.vnode = stream.range.vnode, .keys = {}};
  std::vector<Stripe::Writing> writings;
  writings.reserve(stream.frame.items.size());
  auto stored = own.begin();
  for (RangeFrame::Item& item : stream.frame.items) {
    while (stored != own.end() && stored->key < item.key) ++stored;
    if (IsFlushed(item.record, stripe.flushed(DbOf(item.key))) ||
        deps_.cluster.IsDisplaced(item.key))
      continue;
    const bool is_stored = stored != own.end() && stored->key == item.key;
    const bool is_cached = stripe.cache().Has(item.key);
    CachedRecord* entry =
        stripe.FindAsOf(stream.sequence, item.key, is_stored ? stored->value : std::string_view());
    if (entry == nullptr) continue;
    Record merged =
        entry->record.empty() ? std::move(item.record) : Merge(entry->record, item.record);
    if (!is_cached) added.keys.push_back(std::move(item.key));
    if (merged == entry->record) continue;
    ++entry->pins;
    writings.push_back({&stripe, entry, std::move(merged)});
  }
  std::vector<CachedRecord*> pinned;
  pinned.reserve(writings.size());
  for (const Stripe::Writing& each : writings) pinned.push_back(each.entry);
  if (!writings.empty()) {
    added.sequence = Stripe::WriteAll(writings);
    deps_.lease_keeper.NoteChange(stream.range.vnode);
  }
  for (CachedRecord* entry : pinned) --entry->pins;
  uncommitted_.push_back(std::move(added));
  return pinned.size();
}

void RangeStream::NoteCaughtUp(uint32_t vnode, size_t bytes, uint64_t now_ms) {
  const InfoCounters::CatchingUp before = deps_.counters.catching_up();
  const uint64_t since_ms = caught_up_.empty() ? now_ms : before.since_ms;
  caught_up_.insert(vnode);
  deps_.counters.set_catching_up({since_ms, caught_up_.size(), before.bytes + bytes});
}

// Copies must not take the place of what clients use. But a record that leaves the cache voids the
// pages that were read before it was written (Stripe::FindAsOf).
void RangeStream::Uncache() {
  uint64_t up_to = deps_.store.durable();
  for (const auto& [id, stream] : streams_) {
    if (stream.awaits == Awaits::kDisk) up_to = std::min(up_to, stream.sequence);
  }
  for (; !uncommitted_.empty() && uncommitted_.front().sequence <= up_to;
       uncommitted_.pop_front()) {
    Stripe& stripe = deps_.stripes.OfVnode(uncommitted_.front().vnode);
    std::lock_guard lock(stripe.mutex());
    for (const std::string& key : uncommitted_.front().keys) stripe.Uncache(key, up_to);
  }
}

// --- how fast

void RangeStream::FitWindow(const Stream& stream, const Turn& turn) {
  const uint64_t round_trip_ms = turn.view->round_trip_ms(stream.range.source);
  const bool has_queued = turn.now_ms - stream.asked_ms > 2 * round_trip_ms + kQueuedMsMax;
  window_ = std::clamp<size_t>(has_queued ? window_ / 2 : window_ + 1, 1,
                               kNearWindowMax * WindowFactor(round_trip_ms));
}

// Small records are bound by the processors before they reach the rate, so below the full pace they
// are held to that fraction of the CPU time.
uint64_t RangeStream::CostUs(size_t entries, size_t bytes, uint32_t pace) const {
  const uint64_t rate_us = bytes * 1'000'000 / deps_.pacer.rate_bytes();
  if (pace == Pacer::kFull) return rate_us;
  return std::max(rate_us, Pacer::CpuCostUs(entries, bytes)) * Pacer::kFull / pace;
}

void RangeStream::AddCost(uint64_t us, uint64_t now_ms) {
  const uint64_t from_us = (now_ms - std::min(now_ms, kUnusedRateMs)) * 1000;
  charged_until_us_ = std::max(charged_until_us_, from_us) + us;
}

void RangeStream::Add(uint64_t id, Range range) { streams_[id].range = std::move(range); }

void RangeStream::Clear() { streams_.clear(); }

}  // namespace kindred
