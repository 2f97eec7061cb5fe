#include "channels/channel_directory.h"

#include <algorithm>

#include "base/glob.h"

namespace kindred {

void ChannelDirectory::SetOwn(uint32_t loop, ChannelKind kind, std::string_view name,
                              uint64_t clients) {
  std::lock_guard lock(mutex_);
  SetLocked({kSelf, loop, clients}, kind, name);
}

void ChannelDirectory::OnNews(Peer from, const Audience& news) {
  std::lock_guard lock(mutex_);
  uint64_t& life = lives_[from];
  if (news.life < life) return;
  if (news.life > life) {
    ForgetLocked([from](const AtLoop& at) { return at.peer == from; });
    interests_.erase(from);
    life = news.life;
  }
  SetInterestsLocked(from, news.interests);
  if (news.anew) {
    ForgetLocked([&](const AtLoop& at) { return at.peer == from && at.loop == news.loop; });
  }
  for (const Audience::Item& item : news.items) {
    SetLocked({from, news.loop, item.clients}, item.kind, item.name);
  }
}

uint64_t ChannelDirectory::LifeOf(Peer peer) const {
  std::lock_guard lock(mutex_);
  const auto found = lives_.find(peer);
  return found == lives_.end() ? 0 : found->second;
}

void ChannelDirectory::SetInterests(uint32_t mask, uint32_t events) {
  std::lock_guard lock(mutex_);
  EventInterests next = interests_[kSelf];
  next.events = (next.events & ~mask) | events;
  if (next.events == interests_[kSelf].events) return;
  ++next.version;
  SetInterestsLocked(kSelf, next);
}

EventInterests ChannelDirectory::InterestsOf(Peer peer) const {
  std::lock_guard lock(mutex_);
  const auto found = interests_.find(peer);
  return found == interests_.end() ? EventInterests{} : found->second;
}

std::vector<Peer> ChannelDirectory::PeersInterestedIn(uint32_t events) const {
  std::vector<Peer> peers;
  std::lock_guard lock(mutex_);
  for (const auto& [peer, interests] : interests_) {
    if ((interests.events & events) != 0) peers.push_back(peer);
  }
  return peers;
}

// Each loop of a node has its own link, so updates can arrive out of order.
void ChannelDirectory::SetInterestsLocked(Peer peer, const EventInterests& interests) {
  EventInterests& known = interests_[peer];
  if (interests.version > known.version) known = interests;
  uint64_t wanted_events = 0;
  for (const auto& [other, its] : interests_) wanted_events |= its.events;
  wanted_events_.store(static_cast<uint32_t>(wanted_events), std::memory_order_relaxed);
}

void ChannelDirectory::SetLocked(const AtLoop& at, ChannelKind kind, std::string_view name) {
  ByName<Where>& names = names_[static_cast<size_t>(kind)];
  const auto known = names.find(name);
  if (known == names.end() && at.clients == 0) return;
  Where& where = known == names.end() ? names[std::string(name)] : known->second;
  const auto same = std::ranges::find_if(
      where, [&at](const AtLoop& other) { return other.peer == at.peer && other.loop == at.loop; });
  if (same == where.end()) {
    if (at.clients > 0) where.push_back(at);
  } else if (at.clients > 0) {
    same->clients = at.clients;
  } else {
    where.erase(same);
  }
  if (where.empty()) names.erase(known);
  empty_ = std::ranges::all_of(names_, [](const ByName<Where>& each) { return each.empty(); });
}

template <typename Voids>
void ChannelDirectory::ForgetLocked(const Voids& voids) {
  for (ByName<Where>& names : names_) {
    absl::erase_if(names, [&voids](auto& entry) {
      Where& where = entry.second;
      where.erase(std::remove_if(where.begin(), where.end(), voids), where.end());
      return where.empty();
    });
  }
  empty_ = std::ranges::all_of(names_, [](const ByName<Where>& each) { return each.empty(); });
}

std::map<Peer, uint64_t> ChannelDirectory::Reached(bool shard, std::string_view channel) const {
  std::map<Peer, uint64_t> reached;
  if (empty()) return reached;
  const auto add = [&reached](const Where& where) {
    for (const AtLoop& at : where) reached[at.peer] += at.clients;
  };
  std::lock_guard lock(mutex_);
  const ByName<Where>& names = Of(shard ? ChannelKind::kShard : ChannelKind::kChannel);
  if (const auto found = names.find(channel); found != names.end()) add(found->second);
  if (shard) return reached;
  for (const auto& [pattern, where] : Of(ChannelKind::kPattern)) {
    if (GlobMatch(pattern, channel)) add(where);
  }
  return reached;
}

uint64_t ChannelDirectory::Sum(const Where& where, const Counts& counts) {
  uint64_t clients = 0;
  for (const AtLoop& at : where) clients += counts(at.peer) ? at.clients : 0;
  return clients;
}

std::vector<std::string> ChannelDirectory::NamesOf(ChannelKind kind, std::string_view pattern,
                                                   const Counts& counts) const {
  std::vector<std::string> names;
  {
    std::lock_guard lock(mutex_);
    for (const auto& [name, where] : Of(kind)) {
      if (GlobMatch(pattern, name) && Sum(where, counts) > 0) names.push_back(name);
    }
  }
  std::ranges::sort(names);
  return names;
}

uint64_t ChannelDirectory::CountNames(ChannelKind kind, const Counts& counts) const {
  std::lock_guard lock(mutex_);
  const auto is_counted = [&counts](const auto& entry) { return Sum(entry.second, counts) > 0; };
  return static_cast<uint64_t>(std::ranges::count_if(Of(kind), is_counted));
}

uint64_t ChannelDirectory::ClientsOf(ChannelKind kind, std::string_view name,
                                     const Counts& counts) const {
  std::lock_guard lock(mutex_);
  const auto found = Of(kind).find(name);
  return found == Of(kind).end() ? 0 : Sum(found->second, counts);
}

}  // namespace kindred
