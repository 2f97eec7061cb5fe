#include "channels/event_delivery.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "fmt/format.h"

namespace kindred {

EventDelivery::EventDelivery(const ChannelDirectory& directory, Rule resends, Rule drops_repeats)
    : directory_(directory), resends_(resends), drops_repeats_(drops_repeats) {}

void EventDelivery::Queue::Trim() {
  while (!kept.empty() && (bytes > kKeptBytesMax || !open.contains(kept.front().publish.id))) {
    open.erase(kept.front().publish.id);
    bytes -= kept.front().bytes();
    kept.pop_front();
  }
}

void EventDelivery::Queue::Follow(uint64_t its_life) {
  if (life != 0 && life < its_life) *this = Queue();
  life = std::max(life, its_life);
}

void EventDelivery::Send(std::string channel, std::string message, uint64_t version, uint32_t lane,
                         Outbox* out) {
  // The version is no seed: similar seeds and similar short keys cancel each other out.
  const uint64_t id =
      Hash64(fmt::format("{} {} {}{}", version, channel.size(), channel, message), 0) | kIdBit;
  const Publish publish{id, false, std::move(channel), std::move(message)};
  std::map<Peer, uint64_t> reached = directory_.Reached(false, publish.channel);
  std::lock_guard lock(mutex_);
  for (Peer peer : just_met_) reached.try_emplace(peer, 0);
  for (const auto& [peer, clients] : reached) {
    if (peer == kSelf) {
      if (!IsRepeatLocked(id)) out->publishes.push_back({publish});
      continue;
    }
    out->sends.push_back({peer, lane, publish});
    Queue& queue = queues_[peer];
    queue.Follow(directory_.LifeOf(peer));
    if (Sabotaged(resends_) || !queue.open.insert(id).second) continue;
    queue.kept.push_back({lane, round_, publish});
    queue.bytes += queue.kept.back().bytes();
    queue.Trim();
  }
}

bool EventDelivery::IsRepeat(uint64_t id) {
  std::lock_guard lock(mutex_);
  return IsRepeatLocked(id);
}

bool EventDelivery::IsRepeatLocked(uint64_t id) {
  if (Sabotaged(drops_repeats_)) return false;
  if (older_.contains(id) || !recent_.insert(id).second) return true;
  if (recent_.size() >= kRememberedMin) older_ = std::exchange(recent_, {});
  return false;
}

void EventDelivery::OnPublished(Peer from, uint64_t id) {
  std::lock_guard lock(mutex_);
  const auto found = queues_.find(from);
  if (found != queues_.end() && found->second.open.erase(id) != 0) found->second.Trim();
}

void EventDelivery::MeetLocked(std::span<const Peer> members, uint64_t now_ms) {
  just_met_.clear();
  for (Peer peer : members) {
    if (peer != kSelf && now_ms < met_ms_.try_emplace(peer, now_ms).first->second + kMeetingMs)
      just_met_.push_back(peer);
  }
}

// What has been open for a whole round is sent again.
void EventDelivery::OnTick(uint64_t now_ms, std::span<const Peer> members, const PeerTest& is_alive,
                           Outbox* out) {
  std::lock_guard lock(mutex_);
  MeetLocked(members, now_ms);
  if (now_ms < next_round_ms_) return;
  next_round_ms_ = now_ms + kResendMs;
  for (auto& [peer, queue] : queues_) queue.Follow(directory_.LifeOf(peer));
  std::erase_if(queues_, [&](const auto& each) REQUIRES(mutex_) {
    const auto& [peer, queue] = each;
    const bool is_silent = queue.life == 0 && std::ranges::count(just_met_, peer) == 0;
    return is_silent || std::ranges::count(members, peer) == 0;
  });
  for (const auto& [peer, queue] : queues_) {
    if (!is_alive(peer)) continue;
    size_t resent = 0;
    for (const Kept& each : queue.kept) {
      if (each.round == round_ || resent == kResentMax) break;
      if (!queue.open.contains(each.publish.id)) continue;
      out->sends.push_back({peer, each.lane, each.publish});
      ++resent;
    }
  }
  ++round_;
}

bool EventDelivery::IsWaiting(const PeerTest& is_alive) const {
  std::lock_guard lock(mutex_);
  return std::ranges::any_of(
      queues_, [&](const auto& each) { return !each.second.open.empty() && is_alive(each.first); });
}

void EventDelivery::AddDoubted(const KeyEvent& event) {
  std::lock_guard lock(mutex_);
  if (doubted_.size() < kDoubtedMax) doubted_.push_back(event);
}

KeyEvents EventDelivery::TakeDoubted() {
  std::lock_guard lock(mutex_);
  return std::exchange(doubted_, {});
}

}  // namespace kindred
