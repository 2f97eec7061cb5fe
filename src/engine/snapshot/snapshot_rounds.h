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

#include "loop/rounds.h"
#include "loop/waits.h"
#include "repair/pacer.h"
#include "snapshot/held_snapshots.h"

namespace kindred {

class SnapshotRounds {
 public:
  using Answers = std::map<Peer, SnapshotTell>;
  using Then = std::function<void(Answers&&, const Turn&)>;

  // All of them outlive it.
  struct Deps {
    HeldSnapshots& held;
    Pacer& pacer;
    Rounds& rounds;
    Waits& waits;
  };
  explicit SnapshotRounds(const Deps& deps) : deps_(deps) {}

  // `then` is called, maybe at once, when each peer has answered or failed, or the time is over.
  void Ask(const std::set<Peer>& peers, SnapshotFreeze freeze, Then then, const Turn& turn);
  void Ask(const std::set<Peer>& peers, SnapshotRead read, Then then, const Turn& turn);
  void Tell(const std::set<Peer>& peers, const SnapshotKeep& keep, const Turn& turn);

  Pacer& pacer() { return deps_.pacer; }

  void OnAsk(LinkId link, const SnapshotFreeze& freeze, const Turn& turn);
  void OnAsk(LinkId link, const SnapshotRead& read, const Turn& turn);

 private:
  void Begin(Round<SnapshotTell> round, Then then, const Turn& turn);

  const Deps deps_;
};

}  // namespace kindred

#endif  // KINDRED_SNAPSHOT_SNAPSHOT_ROUNDS_H_
