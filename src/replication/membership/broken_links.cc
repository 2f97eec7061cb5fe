#include "membership/broken_links.h"

#include <algorithm>
#include <iterator>

namespace kindred {
namespace {

// The shortest of so many counts, so that a moment of load is not taken for a slow link.
constexpr size_t kRoundTripsCounted = 3;
// A busy node answers everybody late now and then, and one peer may meet that several times in a
// row. So a node begins to bridge a link only if its own links were quick this many times.
constexpr size_t kRoundTripsKept = 8;
// A link of little bandwidth looks well as soon as it is not used. So one that breaks again soon is
// avoided for twice as long, up to this many times the first hold.
constexpr uint64_t kHoldGrowthMax = 32;

void SortUniqueLinks(std::vector<BrokenLink>* links) {
  std::ranges::sort(*links);
  links->erase(std::unique(links->begin(), links->end()), links->end());
}

}  // namespace

BrokenLinks::BrokenLinks(uint64_t self, uint64_t heartbeat_ms, uint64_t suspect_after_ms,
                         Rule gives_grace, Rule announces)
    : self_(self),
      heartbeat_ms_(heartbeat_ms),
      suspect_after_ms_(suspect_after_ms),
      gives_grace_(gives_grace),
      announces_(announces) {}

// Further heartbeats are sent to a peer that seems to stall. They count as one with the last.
// So do heartbeats that a stall has held up. Their answers come in a burst, whereas a slow link
// keeps them as far apart as they were sent.
void BrokenLinks::OnRoundTrip(uint64_t node, uint64_t asked_ms, uint64_t now_ms) {
  Member& member = members_[node];
  std::deque<uint64_t>& kept = member.round_trips_ms;
  const uint64_t ms = std::min(now_ms - std::min(now_ms, asked_ms), kUnreachableMs);
  if (!kept.empty() && asked_ms < member.asked_ms + heartbeat_ms_ * 3 / 4) {
    kept.back() = std::min(kept.back(), ms);
    return;
  }
  const uint64_t sent_apart_ms = asked_ms - std::exchange(member.asked_ms, asked_ms);
  const uint64_t answered_apart_ms = now_ms - std::exchange(member.answered_ms, now_ms);
  if (!kept.empty() && 2 * answered_apart_ms < sent_apart_ms) kept.pop_back();
  kept.push_back(ms);
  if (kept.size() > kRoundTripsKept) kept.pop_front();
}

// After a restart or a stall, of either node, a heartbeat may just be ahead of the first answer.
void BrokenLinks::OnHeartbeat(uint64_t node, bool is_first, uint64_t now_ms) {
  Member& member = members_[node];
  const bool has_paused = now_ms > member.last_heartbeat_ms + heartbeat_ms_ * 3 / 2;
  const bool has_answered = member.neighbor.heard_ms >= member.first_heartbeat_ms;
  if (has_answered || ((is_first || has_paused) && !member.is_announced))
    member.first_heartbeat_ms = now_ms;
  member.last_heartbeat_ms = now_ms;
}

void BrokenLinks::OnReport(uint64_t node, LinkReport report, uint64_t now_ms) {
  Member& member = members_[node];
  member.report = std::move(report);
  member.reported_ms = now_ms;
}

void BrokenLinks::Update(std::span<const Neighbor> neighbors, uint64_t now_ms) {
  report_ = {};
  TakeNeighbors(neighbors, now_ms);
  if (!Sabotaged(announces_)) Announce(now_ms);
  FindBridged(now_ms);
  Gather(now_ms);
}

void BrokenLinks::TakeNeighbors(std::span<const Neighbor> neighbors, uint64_t now_ms) {
  std::erase_if(members_, [&](const auto& each) {
    return !std::ranges::binary_search(neighbors, each.first, {}, &Neighbor::node);
  });
  for (const Neighbor& neighbor : neighbors) {
    Member& member = members_[neighbor.node];
    const bool is_new = member.neighbor.node != neighbor.node;
    if (!Sabotaged(gives_grace_) &&
        (is_new || neighbor.stands_aside != member.neighbor.stands_aside))
      member.grace_end_ms = now_ms + kRoundTripsCounted * heartbeat_ms_;
    member.neighbor = neighbor;
    const bool is_outdated = now_ms > member.reported_ms + suspect_after_ms_;
    if (is_outdated || !(neighbor.responds || IsOneWay(member, now_ms))) member.report = {};
    Measure(member, now_ms);
    if (now_ms < member.grace_end_ms && !relays_.contains(neighbor.node)) continue;
    if (member.round_trip_ms > kSlowMs)
      report_.slow.push_back({neighbor.node, member.round_trip_ms});
  }
}

uint64_t BrokenLinks::RoundTripOf(const Member& member) {
  if (!member.neighbor.responds) return kUnreachableMs;
  const std::deque<uint64_t>& kept = member.round_trips_ms;
  const auto counted = static_cast<std::ptrdiff_t>(std::min(kept.size(), kRoundTripsCounted));
  return kept.empty() ? 0 : *std::min_element(kept.end() - counted, kept.end());
}

uint64_t BrokenLinks::WorstRoundTripOf(const Member& member) {
  uint64_t worst_ms = member.round_trip_ms;
  for (uint64_t ms : member.round_trips_ms) worst_ms = std::max(worst_ms, ms);
  return worst_ms;
}

// Of a broken link the worst of the last while is reported, so that primaries do not go back and
// forth.
void BrokenLinks::Measure(Member& member, uint64_t now_ms) {
  const uint64_t round_trip_ms = RoundTripOf(member);
  if (relays_.contains(member.neighbor.node) && round_trip_ms * 2 < member.round_trip_ms) {
    if (now_ms < member.measured_ms + member.hold_ms) return;
    member.healed_ms = now_ms;
  }
  member.round_trip_ms = round_trip_ms;
  member.measured_ms = now_ms;
}

bool BrokenLinks::IsOneWay(const Member& member, uint64_t now_ms) const {
  const Neighbor& neighbor = member.neighbor;
  return !Sabotaged(announces_) && !neighbor.responds && !neighbor.stands_aside &&
         neighbor.heard_ms < member.first_heartbeat_ms &&
         member.last_heartbeat_ms >= member.first_heartbeat_ms + heartbeat_ms_ * 3 / 4 &&
         now_ms <= member.last_heartbeat_ms + suspect_after_ms_;
}

// Timeouts allow for the distance to another site. A link that turns very slow looks one-way at
// first, and then its first late answer is enough.
bool BrokenLinks::IsTooSlow(const Member& member) const {
  const Neighbor& neighbor = member.neighbor;
  if (!neighbor.responds || neighbor.is_in_other_site || member.round_trips_ms.empty())
    return false;
  const uint64_t ms = member.is_announced ? member.round_trips_ms.back() : RoundTripOf(member);
  if (ms <= std::max(kFasterBy * kSlowMs, suspect_after_ms_ / 3)) return false;
  const auto quick = std::ranges::count_if(members_, [&](const auto& other) {
    return kFasterBy *
               (member.is_announced ? RoundTripOf(other.second) : WorstRoundTripOf(other.second)) <
           ms;
  });
  return 2 * static_cast<size_t>(quick) >= members_.size();
}

void BrokenLinks::Announce(uint64_t now_ms) {
  for (auto& [node, member] : members_) {
    if (now_ms < member.grace_end_ms) continue;
    const bool is_one_way = IsOneWay(member, now_ms);
    uint64_t& until_ms = member.announced_until_ms;
    if (is_one_way) until_ms = now_ms + heartbeat_ms_ * 3 / 2;  // until it is measured again
    if (IsTooSlow(member)) until_ms = now_ms + 3 * suspect_after_ms_;
    member.is_announced = is_one_way || (member.neighbor.responds && now_ms < until_ms);
    if (member.is_announced)
      report_.bridged.push_back({self_, node, member.neighbor.refuses_writes});
  }
}

// Of the link that the member dials. This node's own link stands for it, unless that is broken.
uint64_t BrokenLinks::RoundTripFrom(const Member& member, bool worst) const {
  if (!member.is_announced) return worst ? WorstRoundTripOf(member) : member.round_trip_ms;
  const auto slow = std::ranges::find(member.report.slow, self_, &LinkReport::SlowPeer::node);
  return slow == member.report.slow.end() ? 0 : slow->round_trip_ms;
}

void BrokenLinks::FindBridged(uint64_t now_ms) {
  const auto before = std::exchange(candidates_, {});
  for (const auto& [from, near] : members_) {
    for (const LinkReport::SlowPeer& slow : near.report.slow) {
      const auto found = members_.find(slow.node);
      if (found == members_.end() || slow.node == from) continue;
      const Member& far = found->second;
      const auto known = before.find({from, slow.node});
      if (now_ms < far.grace_end_ms && known == before.end()) continue;
      const uint64_t through_ms = known == before.end()
                                      ? RoundTripFrom(near, true) + WorstRoundTripOf(far)
                                      : RoundTripFrom(near, false) + far.round_trip_ms;
      if (kFasterBy * through_ms >= std::min(slow.round_trip_ms, kUnreachableMs)) continue;
      const uint64_t since_ms = known == before.end() ? now_ms : known->second;
      candidates_[{from, slow.node}] = since_ms;
      if (far.neighbor.heard_ms < since_ms + heartbeat_ms_ / 2) continue;
      // A peer that has only stalled is quick again with the next heartbeat.
      const bool is_down = slow.round_trip_ms >= kUnreachableMs;
      if (!is_down && near.reported_ms < since_ms + heartbeat_ms_ * 3 / 4) continue;
      report_.bridged.push_back({from, slow.node, far.neighbor.refuses_writes});
    }
  }
}

void BrokenLinks::Gather(uint64_t now_ms) {
  const auto before = std::exchange(relays_, {});
  links_ = report_.bridged;
  for (const auto& [node, member] : members_) {
    for (const BrokenLink& link : member.report.bridged) {
      report_.heard.push_back(link);
      if (link.from != self_ || link.to == node || !members_.contains(link.to)) continue;
      if (!member.neighbor.responds) continue;
      // A relay stays as long as it can: commands in flight would have to wait for a new one.
      const auto known = before.find(link.to);
      const bool was_relay = known != before.end() && known->second == node;
      if (was_relay || !relays_.contains(link.to)) relays_[link.to] = node;
    }
    std::ranges::copy(member.report.heard, std::back_inserter(links_));
  }
  FindUnbridged();
  SortUniqueLinks(&report_.heard);
  std::ranges::copy(report_.heard, std::back_inserter(links_));
  SortUniqueLinks(&links_);
  for (const auto& [to, relay] : relays_) {
    if (!before.contains(to)) NoteBroken(members_.at(to), now_ms);
  }
}

// A peer does not reach a node that this one reaches through a relay. Nobody may bridge that link,
// but it must not be counted on for a majority.
void BrokenLinks::FindUnbridged() {
  for (const auto& [node, member] : members_) {
    for (const LinkReport::SlowPeer& slow : member.report.slow) {
      if (slow.round_trip_ms < kUnreachableMs || !relays_.contains(slow.node)) continue;
      report_.heard.push_back({node, slow.node, members_.at(slow.node).neighbor.refuses_writes});
    }
  }
}

void BrokenLinks::NoteBroken(Member& member, uint64_t now_ms) const {
  const uint64_t first_ms = 3 * suspect_after_ms_;
  const uint64_t healed_ms = std::exchange(member.healed_ms, 0);
  const bool is_again = healed_ms != 0 && now_ms < healed_ms + 2 * first_ms;
  member.hold_ms = is_again ? std::min(2 * member.hold_ms, kHoldGrowthMax * first_ms) : first_ms;
}

uint64_t BrokenLinks::round_trip_ms(uint64_t node) const { return RoundTripOf(members_.at(node)); }

}  // namespace kindred
