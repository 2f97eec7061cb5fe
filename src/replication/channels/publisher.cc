#include "channels/publisher.h"

#include <algorithm>
#include <utility>

#include "channels/announcer.h"
#include "fmt/format.h"

namespace kindred {

Publisher::Publisher(const ChannelDirectory& directory, uint32_t loop)
    : directory_(directory), loop_(loop) {}

Publisher::Begun Publisher::Begin(const What& what, const Alive& alive, Outbox* out) {
  const std::map<Peer, uint64_t> reached = directory_.Reached(what.shard, what.channel);
  if (reached.empty()) return {};
  const uint64_t request = ++last_request_ | kChannelRequestBit;
  const Publish publish{request, what.shard, std::string(what.channel), std::string(what.message)};
  Open open{.counts_all = what.counts_all, .deadline_ms = what.deadline_ms};
  for (const auto& [peer, clients] : reached) {
    if (peer == kSelf) {
      open.clients = clients;
      out->publishes.push_back({publish});
      continue;
    }
    // A suspect node may get it, but is not waited for.
    out->sends.push_back({peer, loop_, publish});
    if (alive(peer)) open.waits_for.push_back(peer);
  }
  if (open.waits_for.empty()) return {0, open.clients};
  open_.emplace_hint(open_.end(), request, std::move(open));
  return {request, 0};
}

void Publisher::Send(const ChannelDirectory& directory, uint32_t loop, Publish publish,
                     Outbox* out) {
  for (const auto& [peer, clients] : directory.Reached(publish.shard, publish.channel)) {
    if (peer == kSelf) {
      out->publishes.push_back({publish});
    } else {
      out->sends.push_back({peer, loop, publish});
    }
  }
}

Published Publisher::OnPublish(Peer from, Publish publish, Outbox* out) {
  const std::map<Peer, uint64_t> reached = directory_.Reached(publish.shard, publish.channel);
  const auto here = reached.find(kSelf);
  if (here == reached.end()) return {publish.id, 0};
  const Published published{publish.id, here->second};
  out->publishes.push_back({std::move(publish), from});
  return published;
}

void Publisher::OnPublished(Peer from, const Published& published, Outbox* out) {
  const auto request = open_.find(published.id);
  if (request == open_.end()) return;
  const auto answers = [&](Peer peer, Open& open) {
    if (peer == from && open.counts_all) open.clients += published.clients;
    return peer == from;
  };
  if (Close(*request, answers, out)) open_.erase(request);
}

void Publisher::OnLinkDown(Peer peer, Outbox* out) {
  const auto is_gone = [peer](Peer other, const Open&) { return other == peer; };
  CloseAll(is_gone, out);
}

void Publisher::OnTick(uint64_t now_ms, const Alive& alive, Outbox* out) {
  const auto is_late = [&](Peer peer, const Open& open) {
    return now_ms >= open.deadline_ms || !alive(peer);
  };
  CloseAll(is_late, out);
}

template <typename IsOver>
void Publisher::CloseAll(const IsOver& is_over, Outbox* out) {
  for (auto request = open_.begin(); request != open_.end();) {
    request = Close(*request, is_over, out) ? open_.erase(request) : std::next(request);
  }
}

template <typename IsOver>
bool Publisher::Close(Requests::value_type& request, const IsOver& is_over, Outbox* out) {
  Open& open = request.second;
  const auto is_closed = [&](Peer peer) { return is_over(peer, open); };
  open.waits_for.erase(std::remove_if(open.waits_for.begin(), open.waits_for.end(), is_closed),
                       open.waits_for.end());
  if (!open.waits_for.empty()) return false;
  out->replies.push_back({request.first, 0, fmt::format(":{}\r\n", open.clients)});
  return true;
}

void Publisher::Abandon(uint64_t request) { open_.erase(request); }

}  // namespace kindred
