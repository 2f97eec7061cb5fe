#include "repair/anti_entropy.h"

#include <utility>

#include "base/bytes.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr size_t kComparisonsMax = 16;  // vnodes that are looked at together
constexpr uint64_t kAskAgainMs = 500;   // a question whose answer is lost
constexpr uint64_t kCountingMs = 10;    // so long somebody is given to count

}  // namespace

AntiEntropy::AntiEntropy(Host& host, size_t streamed_keys_min)
    : host_(host), streamed_keys_min_(streamed_keys_min) {}

std::string SlotStart(uint32_t slot) {
  std::string key;
  ByteWriter(&key).U16(static_cast<uint16_t>(slot));
  return slot == kSlots ? std::string(1, '\xff') : key;
}

uint64_t VnodeDigests::Sum() const {
  // A record that stands in another slot makes another sum.
  uint64_t sum = 0;
  for (uint64_t slot : slots) sum = sum * 31 + slot;
  return sum;
}

void AntiEntropy::OnLinkDown(Peer peer) {
  wanted_.erase(peer);
  if (peer_ == peer) EndWalk();
}

void AntiEntropy::BeginWalk(Peer peer) {
  peer_ = last_peer_ = peer;
  walk_ = std::move(wanted_.extract(peer).mapped());
  vnodes_ = host_.VnodesSharedWith(peer);
  if (!walk_.all.has_value())
    std::erase_if(vnodes_, [this](uint32_t vnode) { return !IsNamed(vnode); });
}

void AntiEntropy::Restart() {
  if (!peer_.has_value()) return;
  if (walk_.all.has_value()) CompareWith(*peer_);
  CompareWith(*peer_, std::move(walk_.vnodes));
  EndWalk();
}

void AntiEntropy::EndWalk() {
  peer_.reset();
  vnodes_.clear();
  comparisons_.clear();
  host_.EndStreams();
}

// In turn: the first ones may be wanted again before the last one has been compared with.
std::optional<Peer> AntiEntropy::NextPeer() const {
  for (const auto& [peer, wanted] : wanted_) {
    if (host_.IsReachable(peer) && host_.IsNear(peer) && peer != last_peer_) return peer;
  }
  std::optional<Peer> first;
  for (const auto& [peer, wanted] : wanted_) {
    if (!host_.IsReachable(peer)) continue;
    if (peer > last_peer_) return peer;
    if (!first.has_value()) first = peer;
  }
  return first;
}

size_t AntiEntropy::vnodes_left() const {
  size_t left = vnodes_.size() + comparisons_.size();
  for (const auto& [peer, wanted] : wanted_) left += wanted.all.value_or(wanted.vnodes.size());
  return left;
}

void AntiEntropy::OnTick(uint64_t now_ms) {
  if (peer_.has_value() && !host_.IsReachable(*peer_)) Restart();
  if (!peer_.has_value()) {
    if (!host_.IsIdle()) return;
    const std::optional<Peer> next = NextPeer();
    if (!next.has_value()) return;
    BeginWalk(*next);
  }
  const size_t comparisons_max = kComparisonsMax * WindowFactor(host_.RoundTripMs(*peer_));
  while (comparisons_.size() < comparisons_max && !vnodes_.empty()) {
    comparisons_[++last_id_].vnode = vnodes_.back();
    vnodes_.pop_back();
  }
  for (auto& [id, comparison] : comparisons_) {
    if (now_ms >= comparison.ask_at_ms) Ask(id, comparison, now_ms);
  }
  if (comparisons_.empty()) {
    if (walk_.all.has_value()) host_.OnCompared(*peer_);
    EndWalk();
  }
}

void AntiEntropy::Ask(uint64_t id, Comparison& comparison, uint64_t now_ms) {
  if (comparison.runs.empty()) {
    const auto digests = host_.DigestsOf(comparison.vnode);
    comparison.ask_at_ms = now_ms + kCountingMs;
    if (!digests.has_value()) return;
    host_.Send(*peer_, DigestAsk{id, comparison.vnode, digests->Sum()});
  } else if (comparison.ask.has_value()) {
    host_.Send(*peer_, *comparison.ask);
  } else {
    return Read(id, comparison);
  }
  comparison.ask_at_ms = now_ms + kAskAgainMs;
}

void AntiEntropy::Read(uint64_t id, Comparison& comparison) {
  if (host_.IsBusy()) return;
  comparison.ask_at_ms = UINT64_MAX;  // OnRead goes on
  host_.Read(id, comparison.from, SlotStart(comparison.runs.back().second + 1u));
}

bool AntiEntropy::Stream(uint64_t id, Comparison& comparison, const std::string& at_least_until) {
  if (comparison.from < comparison.streamed_until ||
      !host_.Stream(id, comparison.vnode, comparison.from,
                    SlotStart(comparison.runs.front().second + 1u)))
    return false;
  comparison.streamed_until = at_least_until;
  comparison.ask.reset();
  comparison.ours.clear();
  comparison.ask_at_ms = UINT64_MAX;  // OnStreamed goes on
  return true;
}

void AntiEntropy::OnStreamed(uint64_t id, const std::string& next, uint64_t now_ms) {
  const auto found = comparisons_.find(id);
  if (found == comparisons_.end()) return;
  Comparison& comparison = found->second;
  comparison.streamed_until = std::max(comparison.streamed_until, next);
  comparison.runs.clear();
  comparison.ask_at_ms = 0;
  OnTick(now_ms);
}

void AntiEntropy::OnRead(uint64_t id, KeyHashes ours, const std::string& next, uint64_t now_ms) {
  const auto found = comparisons_.find(id);
  if (found == comparisons_.end()) return;
  Comparison& comparison = found->second;
  const std::string until =
      next.empty() ? SlotStart(comparison.runs.back().second + 1u) : EndOfPage(ours, next);
  comparison.ask = RangeAsk{id, CutIntoRanges(comparison.from, ours), until};
  comparison.ours = std::move(ours);
  comparison.ask_at_ms = 0;
  OnTick(now_ms);
}

AntiEntropy::Comparison* AntiEntropy::ComparisonOf(Peer from, uint64_t id) {
  const auto found = comparisons_.find(id);
  return peer_ != from || found == comparisons_.end() ? nullptr : &found->second;
}

void AntiEntropy::OnDigestTell(Peer from, const DigestTell& tell, uint64_t now_ms) {
  Comparison* comparison = ComparisonOf(from, tell.id);
  if (comparison == nullptr || !comparison->runs.empty()) return;
  if (tell.is_counting) {
    comparison->ask_at_ms -= kAskAgainMs - kCountingMs;
    return;
  }
  if (tell.promises.has_value()) host_.Heed(comparison->vnode, *tell.promises);
  const auto ours = host_.DigestsOf(comparison->vnode);
  for (size_t i = 0; ours.has_value() && i < tell.slots.size() && i < ours->slots.size(); ++i) {
    const auto slot = static_cast<uint16_t>(ours->first_slot + i);
    if (tell.slots[i] == ours->slots[i] || SlotStart(slot + 1u) <= comparison->from) continue;
    if (comparison->runs.empty() || comparison->runs.back().second + 1 != slot)
      comparison->runs.emplace_back(slot, slot);
    comparison->runs.back().second = slot;
  }
  std::ranges::reverse(comparison->runs);
  comparison->ask_at_ms = 0;
  if (comparison->runs.empty()) {
    comparisons_.erase(tell.id);
  } else {
    comparison->from = std::max(comparison->from, SlotStart(comparison->runs.back().first));
    if (comparison->streamed_until.empty() && host_.HasToFill(comparison->vnode))
      Stream(tell.id, *comparison, comparison->from);
  }
  OnTick(now_ms);
}

void AntiEntropy::OnRangeTell(Peer from, const RangeTell& tell, uint64_t now_ms) {
  Comparison* comparison = ComparisonOf(from, tell.id);
  if (comparison == nullptr || !comparison->ask.has_value() || tell.from != comparison->from)
    return;
  const KeyHashes differing = DifferencesOf(*comparison->ask, comparison->ours, tell);
  const std::string until = tell.next.empty() ? comparison->ask->until : tell.next;
  const auto theirs = static_cast<size_t>(
      std::ranges::count_if(differing, [](const RangeTell::Item& item) { return item.hash != 0; }));
  if (theirs >= streamed_keys_min_ && IsWorthStreaming(theirs, comparison->ours.size()) &&
      Stream(tell.id, *comparison, until))
    return;
  for (const RangeTell::Item& item : differing) host_.Mend(item);
  comparison->from = until;
  comparison->ask.reset();
  comparison->ours.clear();
  comparison->ask_at_ms = 0;
  if (comparison->from == SlotStart(comparison->runs.back().second + 1u)) {
    comparison->runs.pop_back();
    if (!comparison->runs.empty()) comparison->from = SlotStart(comparison->runs.back().first);
  }
  if (comparison->runs.empty()) comparisons_.erase(tell.id);
  OnTick(now_ms);
}

void AntiEntropy::CompareWith(Peer peer) {
  wanted_[peer].all = host_.VnodesSharedWith(peer).size();
}

void AntiEntropy::CompareWith(Peer peer, std::set<uint32_t> vnodes) {
  wanted_[peer].vnodes.merge(vnodes);
}

}  // namespace kindred
