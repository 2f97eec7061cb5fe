#include "snapshot/snapshot_rounds.h"

#include <memory>
#include <utility>
#include <vector>

namespace kindred {
namespace {

// No write waits for these answers, so a slow disk has time.
constexpr uint64_t kSnapshotAnswerMs = 10'000;

}  // namespace

SnapshotRounds::SnapshotRounds(const Deps& deps) : deps_(deps) {}

template <typename Question>
void SnapshotRounds::Begin(Round round, Question question, const Turn& turn) {
  std::erase_if(round.open, [&](Peer peer) { return peer != kSelf && !turn.view->responds(peer); });
  question.id = deps_.ids.Next();
  const std::set<Peer>& open = rounds_.emplace(question.id, std::move(round)).first->second.open;
  for (Peer peer : open) {
    if (peer != kSelf) turn.out->sends.push_back({peer, turn.loop, question});
  }
  if (open.contains(kSelf)) OnAsk(0, question, turn);
}

void SnapshotRounds::Ask(const std::set<Peer>& peers, SnapshotFreeze freeze, Then then,
                         const Turn& turn) {
  const uint64_t ms = freeze.thaws ? kSnapshotAnswerMs : deps_.held.frozen_ms_max() / 2;
  Begin({peers, turn.now_ms + ms, std::move(then)}, freeze, turn);
}

void SnapshotRounds::Ask(const std::set<Peer>& peers, SnapshotRead read, Then then,
                         const Turn& turn) {
  Begin({peers, turn.now_ms + kSnapshotAnswerMs, std::move(then)}, std::move(read), turn);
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
  Answer(link, {freeze.id, ok && freeze.epoch == turn.view->epoch()}, turn);
}

void SnapshotRounds::OnAsk(LinkId link, const SnapshotRead& read, const Turn& turn) {
  const auto tell = std::make_shared<SnapshotTell>();
  deps_.waits.UntilComputed([&held = deps_.held, read, tell] { *tell = held.Read(read); },
                            [this, link, tell](const Turn& then) {
                              tell->pace = deps_.pacer.NoteActivity();
                              Answer(link, std::move(*tell), then);
                            },
                            turn);
}

void SnapshotRounds::Answer(LinkId link, SnapshotTell&& tell, const Turn& turn) {
  if (link == 0) return OnTell(kSelf, std::move(tell), turn);
  turn.out->answers.push_back({link, 0, std::move(tell)});
}

void SnapshotRounds::OnTell(Peer from, SnapshotTell&& tell, const Turn& turn) {
  const auto found = rounds_.find(tell.id);
  if (found == rounds_.end() || found->second.open.erase(from) == 0) return;
  found->second.answers[from] = std::move(tell);
  if (found->second.open.empty()) End(found->first, turn);
}

void SnapshotRounds::End(uint64_t id, const Turn& turn) {
  Round round = std::move(rounds_.extract(id).mapped());
  round.then(std::move(round.answers), turn);
}

void SnapshotRounds::OnLinkDown(Peer peer) {
  for (auto& [id, round] : rounds_) round.open.erase(peer);
}

void SnapshotRounds::OnTick(const Turn& turn) {
  if (turn.loop == 0) deps_.held.OnTick(turn.now_ms);
  std::vector<uint64_t> over;
  for (auto& [id, round] : rounds_) {
    std::erase_if(round.open,
                  [&](Peer peer) { return peer != kSelf && !turn.view->responds(peer); });
    const bool is_late =
        turn.now_ms >= round.deadline_ms + deps_.timeout_extension.MoreMs(turn.now_ms);
    if (round.open.empty() || is_late) over.push_back(id);
  }
  for (uint64_t id : over) End(id, turn);
}

}  // namespace kindred
