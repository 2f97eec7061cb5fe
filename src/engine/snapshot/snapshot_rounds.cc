#include "snapshot/snapshot_rounds.h"

#include <memory>
#include <utility>

namespace kindred {
namespace {

// No write waits for these answers, so a slow disk has time.
constexpr uint64_t kSnapshotAnswerMs = 10'000;

}  // namespace

void SnapshotRounds::Begin(Round<SnapshotTell> round, Then then, const Turn& turn) {
  round.then = [then = std::move(then)](Tally<SnapshotTell>&& tally, const Turn& later) {
    then(std::move(tally.answers), later);
  };
  deps_.rounds.Begin(std::move(round), turn);
}

void SnapshotRounds::Ask(const std::set<Peer>& peers, SnapshotFreeze freeze, Then then,
                         const Turn& turn) {
  const uint64_t ms = freeze.thaws ? kSnapshotAnswerMs : deps_.held.frozen_ms_max() / 2;
  Begin({{peers, turn.now_ms + ms}, Asking(freeze)}, std::move(then), turn);
}

void SnapshotRounds::Ask(const std::set<Peer>& peers, SnapshotRead read, Then then,
                         const Turn& turn) {
  Begin({{peers, turn.now_ms + kSnapshotAnswerMs}, Asking(std::move(read))}, std::move(then), turn);
}

void SnapshotRounds::Tell(const std::set<Peer>& peers, const SnapshotKeep& keep, const Turn& turn) {
  for (Peer peer : peers) {
    if (peer == kSelf) {
      deps_.held.OnKeep(keep, turn.now_ms);
    } else if (turn.view->link_up(peer)) {
      turn.out->sends.push_back({peer, turn.loop, keep});
    }
  }
}

void SnapshotRounds::OnAsk(LinkId link, const SnapshotFreeze& freeze, const Turn& turn) {
  HeldSnapshots& held = deps_.held;
  const bool ok =
      freeze.thaws ? held.Thaw(freeze.snapshot) : held.Freeze(freeze.snapshot, turn.now_ms);
  turn.out->answers.push_back(
      {link, 0, SnapshotTell{freeze.id, ok && freeze.epoch == turn.view->epoch()}});
}

void SnapshotRounds::OnAsk(LinkId link, const SnapshotRead& read, const Turn& turn) {
  const auto tell = std::make_shared<SnapshotTell>();
  deps_.waits.UntilComputed([&held = deps_.held, read, tell] { *tell = held.Read(read); },
                            [this, link, tell](const Turn& then) {
                              tell->pace = deps_.pacer.NoteActivity();
                              then.out->answers.push_back({link, 0, std::move(*tell)});
                            },
                            turn);
}

}  // namespace kindred
