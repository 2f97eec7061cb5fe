#include "clients/remote_redirects.h"

#include <algorithm>

#include "base/bytes.h"

namespace kindred {
namespace {

std::string EncodeRedirectBatch(const NoticesByTarget& notices) {
  std::string batch;
  ByteWriter out(&batch);
  for (const auto& [target, its_notices] : notices) {
    out.Varint(target);
    out.Varint(its_notices.size());
    for (const KeysChanged& notice : its_notices) {
      out.Varint(notice.keys.size());
      for (const std::string& key : notice.keys) out.Bytes(key);
    }
  }
  return batch;
}

}  // namespace

std::optional<NoticesByTarget> DecodeRedirectBatch(std::string_view batch) {
  NoticesByTarget notices;
  ByteReader in(batch);
  while (in.remaining() > 0) {
    std::vector<KeysChanged>& its_notices = notices[in.Varint()];
    for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
      KeysChanged& notice = its_notices.emplace_back();
      for (uint64_t keys = in.Varint(); keys > 0 && in.ok(); --keys)
        notice.keys.emplace_back(in.Bytes());
      notice.all = notice.keys.empty();
    }
  }
  if (!in.ok()) return std::nullopt;
  return notices;
}

void RedirectSender::AddTarget(uint64_t target, Peer peer) {
  targets_[target] = peer;
  nodes_[peer].has_failed = false;
}

bool RedirectSender::Post(uint64_t target, const KeysChanged& changed) {
  const auto found = targets_.find(target);
  if (found == targets_.end()) return false;
  TargetNode& node = nodes_[found->second];
  std::vector<KeysChanged>& notices = node.waiting[target];
  node.waiting_bytes += sizeof(changed);
  for (const std::string& key : changed.keys)
    node.waiting_bytes += sizeof(std::string) + key.size();
  if (changed.all || node.waiting_bytes > kWaitingBytesMax) {
    notices = {{.all = true}};
  } else {
    notices.push_back(changed);
  }
  return true;
}

void RedirectSender::CheckLinks(const std::function<bool(Peer)>& link_up) {
  for (auto& [peer, node] : nodes_) {
    if (!node.has_failed && !link_up(peer)) node.heartbeat_at_ms = 0;
  }
}

std::vector<std::pair<Peer, std::string>> RedirectSender::TakeBatches(uint64_t now_ms) {
  std::vector<std::pair<Peer, std::string>> batches;
  for (auto& [peer, node] : nodes_) {
    if (node.awaits_answer) continue;
    if (now_ms >= node.heartbeat_at_ms) {
      node.heartbeat_at_ms = now_ms + kRedirectHeartbeatMs;
      for (const uint64_t target : TargetsAt(peer)) node.waiting.try_emplace(target);
    } else if (node.waiting.empty() || node.has_failed) {
      continue;
    }
    batches.emplace_back(peer, EncodeRedirectBatch(std::exchange(node.waiting, {})));
    node.waiting_bytes = 0;
    node.awaits_answer = true;
  }
  return batches;
}

std::vector<uint64_t> RedirectSender::OnAnswer(Peer peer, std::optional<std::string_view> answer,
                                               bool is_member) {
  TargetNode& node = nodes_[peer];
  node.awaits_answer = false;
  node.has_failed = !answer.has_value();
  if (answer.has_value()) {
    std::vector<uint64_t> gone;
    for (ByteReader in(*answer); in.remaining() > 0;) {
      if (const uint64_t target = in.Varint(); targets_.erase(target) > 0) gone.push_back(target);
    }
    if (!gone.empty() && TargetsAt(peer).empty()) nodes_.erase(peer);
    std::ranges::sort(gone);
    return gone;
  }
  std::vector<uint64_t> cut_off = TargetsAt(peer);
  for (const uint64_t target : cut_off) Post(target, {.all = true});
  if (!is_member) {
    for (const uint64_t target : cut_off) targets_.erase(target);
    nodes_.erase(peer);
  }
  return cut_off;
}

std::vector<uint64_t> RedirectSender::TargetsAt(Peer peer) const {
  std::vector<uint64_t> targets;
  for (const auto& [target, its_peer] : targets_) {
    if (its_peer == peer) targets.push_back(target);
  }
  return targets;
}

void RedirectWatchdog::OnHeard(Peer peer, uint64_t target, uint64_t now_ms) {
  senders_[{target, peer}].heard_ms = now_ms;
}

void RedirectWatchdog::RemoveTarget(uint64_t target) {
  senders_.erase(senders_.lower_bound({target, 0}), senders_.lower_bound({target + 1, 0}));
}

std::vector<uint64_t> RedirectWatchdog::TakeStale(const std::function<bool(Peer)>& link_up,
                                                  uint64_t request_timeout_ms, uint64_t now_ms) {
  const uint64_t silent_ms = 3 * kRedirectHeartbeatMs / 2 + request_timeout_ms;
  const uint64_t forgotten_ms = 2 * (kRedirectHeartbeatMs + RedirectTimeoutMs(request_timeout_ms));
  std::vector<uint64_t> stale;
  for (auto each = senders_.begin(); each != senders_.end();) {
    const auto [target, peer] = each->first;
    Sender& sender = each->second;
    const bool flushes =
        now_ms >= sender.next_flush_ms && (now_ms >= sender.heard_ms + silent_ms || !link_up(peer));
    if (flushes) {
      stale.push_back(target);
      sender.next_flush_ms = now_ms + kRedirectHeartbeatMs;
    }
    const bool is_last = flushes && now_ms >= sender.heard_ms + forgotten_ms;
    each = is_last ? senders_.erase(each) : std::next(each);
  }
  return stale;
}

}  // namespace kindred
