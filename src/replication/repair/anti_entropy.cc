#include "repair/anti_entropy.h"

#include <utility>

#include "base/bytes.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr size_t kStepsMax = 16;       // vnodes that are looked at together
constexpr uint64_t kAskAgainMs = 500;  // a question whose answer is lost
constexpr uint64_t kCountingMs = 10;   // so long somebody is given to count

}  // namespace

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
  steps_.clear();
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
  size_t left = vnodes_.size() + steps_.size();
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
  const size_t steps_max = kStepsMax * WindowFactor(host_.RoundTripMs(*peer_));
  while (steps_.size() < steps_max && !vnodes_.empty()) {
    steps_[++last_id_].vnode = vnodes_.back();
    vnodes_.pop_back();
  }
  for (auto& [id, step] : steps_) {
    if (now_ms >= step.ask_at_ms) Ask(id, step, now_ms);
  }
  if (steps_.empty()) {
    if (walk_.all.has_value()) host_.OnCompared(*peer_);
    EndWalk();
  }
}

void AntiEntropy::Ask(uint64_t id, Step& step, uint64_t now_ms) {
  if (step.runs.empty()) {
    const auto digests = host_.DigestsOf(step.vnode);
    step.ask_at_ms = now_ms + kCountingMs;
    if (!digests.has_value()) return;
    host_.Send(*peer_, DigestAsk{id, step.vnode, digests->Sum()});
  } else if (step.ask.has_value()) {
    host_.Send(*peer_, *step.ask);
  } else {
    return Read(id, step);
  }
  step.ask_at_ms = now_ms + kAskAgainMs;
}

void AntiEntropy::Read(uint64_t id, Step& step) {
  if (host_.IsBusy()) return;
  step.ask_at_ms = UINT64_MAX;  // OnRead goes on
  host_.Read(id, step.from, SlotStart(step.runs.back().second + 1u));
}

bool AntiEntropy::Stream(uint64_t id, Step& step, const std::string& at_least_until) {
  if (step.from < step.streamed_until ||
      !host_.Stream(id, step.vnode, step.from, SlotStart(step.runs.front().second + 1u)))
    return false;
  step.streamed_until = at_least_until;
  step.ask.reset();
  step.ours.clear();
  step.ask_at_ms = UINT64_MAX;  // OnStreamed goes on
  return true;
}

void AntiEntropy::OnStreamed(uint64_t id, const std::string& next, uint64_t now_ms) {
  const auto found = steps_.find(id);
  if (found == steps_.end()) return;
  Step& step = found->second;
  step.streamed_until = std::max(step.streamed_until, next);
  step.runs.clear();
  step.ask_at_ms = 0;
  OnTick(now_ms);
}

void AntiEntropy::OnRead(uint64_t id, KeyHashes ours, const std::string& next, uint64_t now_ms) {
  const auto found = steps_.find(id);
  if (found == steps_.end()) return;
  Step& step = found->second;
  const std::string until =
      next.empty() ? SlotStart(step.runs.back().second + 1u) : EndOfPage(ours, next);
  step.ask = RangeAsk{id, CutIntoRanges(step.from, ours), until};
  step.ours = std::move(ours);
  step.ask_at_ms = 0;
  OnTick(now_ms);
}

AntiEntropy::Step* AntiEntropy::StepOf(Peer from, uint64_t id) {
  const auto found = steps_.find(id);
  return peer_ != from || found == steps_.end() ? nullptr : &found->second;
}

void AntiEntropy::OnDigestTell(Peer from, const DigestTell& tell, uint64_t now_ms) {
  Step* step = StepOf(from, tell.id);
  if (step == nullptr || !step->runs.empty()) return;
  if (tell.is_counting) {
    step->ask_at_ms -= kAskAgainMs - kCountingMs;
    return;
  }
  if (tell.promises.has_value()) host_.Heed(step->vnode, *tell.promises);
  const auto ours = host_.DigestsOf(step->vnode);
  for (size_t i = 0; ours.has_value() && i < tell.slots.size() && i < ours->slots.size(); ++i) {
    const auto slot = static_cast<uint16_t>(ours->first_slot + i);
    if (tell.slots[i] == ours->slots[i] || SlotStart(slot + 1u) <= step->from) continue;
    if (step->runs.empty() || step->runs.back().second + 1 != slot)
      step->runs.emplace_back(slot, slot);
    step->runs.back().second = slot;
  }
  std::ranges::reverse(step->runs);
  step->ask_at_ms = 0;
  if (step->runs.empty()) {
    steps_.erase(tell.id);
  } else {
    step->from = std::max(step->from, SlotStart(step->runs.back().first));
    if (step->streamed_until.empty() && host_.HasToFill(step->vnode))
      Stream(tell.id, *step, step->from);
  }
  OnTick(now_ms);
}

void AntiEntropy::OnRangeTell(Peer from, const RangeTell& tell, uint64_t now_ms) {
  Step* step = StepOf(from, tell.id);
  if (step == nullptr || !step->ask.has_value() || tell.from != step->from) return;
  const KeyHashes differing = DifferencesOf(*step->ask, step->ours, tell);
  const std::string until = tell.next.empty() ? step->ask->until : tell.next;
  const auto theirs = static_cast<size_t>(
      std::ranges::count_if(differing, [](const RangeTell::Item& item) { return item.hash != 0; }));
  if (theirs >= streamed_keys_min_ && IsWorthStreaming(theirs, step->ours.size()) &&
      Stream(tell.id, *step, until))
    return;
  for (const RangeTell::Item& item : differing) host_.Mend(item);
  step->from = until;
  step->ask.reset();
  step->ours.clear();
  step->ask_at_ms = 0;
  if (step->from == SlotStart(step->runs.back().second + 1u)) {
    step->runs.pop_back();
    if (!step->runs.empty()) step->from = SlotStart(step->runs.back().first);
  }
  if (step->runs.empty()) steps_.erase(tell.id);
  OnTick(now_ms);
}

}  // namespace kindred
