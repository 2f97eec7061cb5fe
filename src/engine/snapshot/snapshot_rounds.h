// The messages of snapshots: asks several nodes at once, this one among them, and answers what
// other nodes ask.
//
// Owned by its loop.
#ifndef KINDRED_SNAPSHOT_SNAPSHOT_ROUNDS_H_
#define KINDRED_SNAPSHOT_SNAPSHOT_ROUNDS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "loop/job_ids.h"
#include "loop/waits.h"
#include "repair/pacer.h"
#include "snapshot/held_snapshots.h"
#include "state/timeout_extension.h"

namespace kindred {

class SnapshotRounds {
 public:
  using Answers = std::map<Peer, SnapshotTell>;
  using Then = std::function<void(Answers&&, const Turn&)>;

  // All of them outlive it.
  struct Deps {
    HeldSnapshots& held;
    const TimeoutExtension& timeout_extension;
    Pacer& pacer;
    JobIds& ids;
    Waits& waits;
  };
  explicit SnapshotRounds(const Deps& deps);

  // `then` is called, maybe at once, when each peer has answered or failed, or the time is over.
  void Ask(const std::set<Peer>& peers, SnapshotFreeze freeze, Then then, const Turn& turn);
  void Ask(const std::set<Peer>& peers, SnapshotRead read, Then then, const Turn& turn);
  void Tell(const std::set<Peer>& peers, const SnapshotKeep& keep, const Turn& turn);

  Pacer& pacer() { return deps_.pacer; }

  // Link 0: this node asks itself.
  void OnAsk(LinkId link, const SnapshotFreeze& freeze, const Turn& turn);
  void OnAsk(LinkId link, const SnapshotRead& read, const Turn& turn);
  void OnTell(Peer from, SnapshotTell&& tell, const Turn& turn);
  void OnLinkDown(Peer peer);
  void OnTick(const Turn& turn);

 private:
  struct Round {
    std::set<Peer> open;
    uint64_t deadline_ms = 0;
    Then then;
    Answers answers = {};
  };

  template <typename Question>
  void Begin(Round round, Question question, const Turn& turn);
  void Answer(LinkId link, SnapshotTell&& tell, const Turn& turn);
  void End(uint64_t id, const Turn& turn);

  const Deps deps_;
  std::map<uint64_t, Round> rounds_;
};

}  // namespace kindred

#endif  // KINDRED_SNAPSHOT_SNAPSHOT_ROUNDS_H_
