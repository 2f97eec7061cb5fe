#include "membership/liveness.h"

#include <algorithm>

#include "base/check.h"

namespace kindred {

Liveness::Liveness(uint32_t lanes, uint64_t suspect_after_ms)
    : lanes_(lanes), suspect_after_ms_(suspect_after_ms) {}

Liveness::Link& Liveness::LinkTo(Peer peer, uint32_t lane) {
  CHECK(lane < lanes_);
  const size_t index = static_cast<size_t>(peer) * lanes_ + lane;
  // Nobody has expected those in between: that they are not there is no news.
  if (index >= links_.size()) {
    links_.resize((static_cast<size_t>(peer) + 1) * lanes_, {.gone = true});
  }
  return links_[index];
}

bool Liveness::OnUp(Peer peer, uint32_t lane, uint64_t now_ms) {
  Link& link = LinkTo(peer, lane);
  const bool changed = !link.up || link.silent || link.gone;
  link = {.up = true, .up_ms = now_ms, .heard_ms = now_ms};
  return changed;
}

bool Liveness::OnDown(Peer peer, uint32_t lane) {
  Link& link = LinkTo(peer, lane);
  const bool changed = link.up;
  link.up = false;
  return changed;
}

bool Liveness::OnHeard(Peer peer, uint32_t lane, uint64_t now_ms) {
  Link& link = LinkTo(peer, lane);
  link.heard_ms = now_ms;
  const bool changed = link.silent;
  link.silent = false;
  return changed && link.up;
}

bool Liveness::OnTick(uint64_t now_ms, std::optional<uint32_t> lane) {
  bool changed = false;
  for (size_t i = lanes_; i < links_.size(); ++i) {  // behind those to this node itself
    if (lane.has_value() && i % lanes_ != *lane) continue;
    Link& link = links_[i];
    const uint64_t silence_ms = suspect_after_ms_ + round_trip_ms(static_cast<Peer>(i / lanes_));
    if (link.up && !link.silent && now_ms > link.heard_ms + silence_ms) {
      link.silent = true;
      changed = true;
    }
    if (link.up || link.gone) continue;
    if (link.missed_ms == 0) link.missed_ms = now_ms;
    link.gone = now_ms > link.missed_ms + silence_ms;
    changed = changed || link.gone;
  }
  return changed;
}

uint64_t Liveness::round_trip_ms(Peer peer) const {
  const auto found = round_trips_.find(peer);
  return found == round_trips_.end() ? 0 : found->second.ms();
}

bool Liveness::alive(Peer peer) const {
  if (!link_up(peer)) return false;
  for (uint32_t lane = 0; lane < lanes_; ++lane) {
    if (links_[static_cast<size_t>(peer) * lanes_ + lane].silent) return false;
  }
  return true;
}

bool Liveness::link_up(Peer peer) const {
  const size_t first = static_cast<size_t>(peer) * lanes_;
  if (first + lanes_ > links_.size()) return false;
  for (uint32_t lane = 0; lane < lanes_; ++lane) {
    if (!links_[first + lane].up) return false;
  }
  return true;
}

bool Liveness::gone(Peer peer) const {
  for (uint32_t lane = 0; lane < lanes_; ++lane) {
    const size_t index = static_cast<size_t>(peer) * lanes_ + lane;
    if (index < links_.size() && links_[index].gone) return true;
  }
  return false;
}

uint64_t Liveness::heard_ms(Peer peer) const {
  uint64_t last_ms = 0;
  for (uint32_t lane = 0; lane < lanes_; ++lane) {
    const size_t index = static_cast<size_t>(peer) * lanes_ + lane;
    if (index < links_.size()) last_ms = std::max(last_ms, links_[index].heard_ms);
  }
  return last_ms;
}

uint64_t Liveness::link_up_since_ms(Peer peer) const {
  uint64_t since_ms = 0;
  for (uint32_t lane = 0; lane < lanes_; ++lane) {
    since_ms = std::max(since_ms, links_[static_cast<size_t>(peer) * lanes_ + lane].up_ms);
  }
  return since_ms;
}

bool Liveness::OnRoundTrip(Peer peer, uint64_t ms, uint64_t now_ms) {
  return round_trips_[peer].Add(ms, now_ms);
}

}  // namespace kindred
