// CLIENT TRACKING REDIRECT to a client of another node. The tracking client's node (A) sends the
// invalidations to the target's node (B) in batches, one in flight at a time. B answers with the
// targets that are gone. Once a second a batch names all targets, as a sign of life.
//
//   batch   := (varint(target) varint(notices) notices*notice)*
//   notice  := varint(keys) keys*bytes(key)       no keys: everything is invalid
//   answer  := varint(target)*
//
// If a batch is not answered, A disconnects the tracking clients, and sends "everything is invalid"
// until B has answered. If B misses A, it tells its targets the same, once a second, until A must
// have noticed too.
//
// Guarded by the lock of Tracking.
#ifndef KINDRED_CLIENTS_REMOTE_REDIRECTS_H_
#define KINDRED_CLIENTS_REMOTE_REDIRECTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "message/channel_messages.h"
#include "message/outbox.h"

namespace kindred {

inline constexpr uint64_t kRedirectHeartbeatMs = 1000;
// For the answer to a batch. It is generous, since clients are disconnected when it passes.
constexpr uint64_t RedirectTimeoutMs(uint64_t request_timeout_ms) {
  return request_timeout_ms + 2000;
}

using NoticesByTarget = std::map<uint64_t, std::vector<KeysChanged>>;

// Nothing: it is malformed.
std::optional<NoticesByTarget> DecodeRedirectBatch(std::string_view batch);

// The side of A.
class RedirectSender {
 public:
  // If more waits for one node, a target's notices are replaced by "everything is invalid".
  static constexpr size_t kWaitingBytesMax = size_t{8} << 20;

  bool empty() const { return nodes_.empty(); }
  // It stays until its node says that it is gone, or leaves the cluster.
  void AddTarget(uint64_t target, Peer peer);
  // False: there is no such target.
  bool Post(uint64_t target, const KeysChanged& changed);

  // A node whose link has broken is due for a batch at once.
  void CheckLinks(const std::function<bool(Peer)>& link_up);
  // OnAnswer is to follow for each.
  std::vector<std::pair<Peer, std::string>> TakeBatches(uint64_t now_ms);
  // Returns the targets that are gone, sorted; or all of the node, if no answer has come.
  std::vector<uint64_t> OnAnswer(Peer peer, std::optional<std::string_view> answer, bool is_member);

 private:
  struct TargetNode {
    NoticesByTarget waiting;
    size_t waiting_bytes = 0;
    uint64_t heartbeat_at_ms = 0;
    bool awaits_answer = false;
    bool has_failed = false;  // the last batch: the next one waits for the heartbeat
  };

  std::vector<uint64_t> TargetsAt(Peer peer) const;

  std::map<uint64_t, Peer> targets_;
  std::map<Peer, TargetNode> nodes_;
};

// The side of B: notices when the nodes that send to its targets fall silent.
class RedirectWatchdog {
 public:
  void OnHeard(Peer peer, uint64_t target, uint64_t now_ms);
  void RemoveTarget(uint64_t target);
  // The targets that are to drop their caches now.
  std::vector<uint64_t> TakeStale(const std::function<bool(Peer)>& link_up,
                                  uint64_t request_timeout_ms, uint64_t now_ms);

 private:
  struct Sender {
    uint64_t heard_ms = 0;
    uint64_t next_flush_ms = 0;
  };

  std::map<std::pair<uint64_t, Peer>, Sender> senders_;  // by target and node
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_REMOTE_REDIRECTS_H_
