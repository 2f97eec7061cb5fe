#include "loop/rounds.h"

#include <algorithm>

#include "base/check.h"

namespace kindred {

std::set<Peer> AllMembers(const ClusterView& view) {
  std::set<Peer> members(view.members().begin(), view.members().end());
  std::erase_if(members, [&view](Peer peer) { return view.IsVacant(peer); });
  return members;
}

std::set<Peer> OtherMembers(const ClusterView& view) {
  std::set<Peer> members = AllMembers(view);
  members.erase(kSelf);
  return members;
}

void Rounds::Add(std::unique_ptr<Open> round, const Turn& turn) {
  const uint64_t id = round->terms().id != 0 ? round->terms().id : NewId();
  round->begun_ms = turn.now_ms;
  for (const Peer peer : round->terms().peers) round->awaited[peer] = 0;
  asking_self_ += round->terms().peers.count(kSelf);
  const bool is_new = open_.emplace(id, std::move(round)).second;
  CHECK(is_new);
  GoOn(id, turn);
}

std::unique_ptr<Rounds::Open> Rounds::Take(uint64_t id) {
  auto taken = open_.extract(id);
  if (taken.empty()) return nullptr;
  asking_self_ -= taken.mapped()->terms().peers.count(kSelf);
  std::erase_if(own_questions_, [id](const auto& each) { return each.first == id; });
  return std::move(taken.mapped());
}

void Rounds::Cancel(uint64_t id) { Take(id); }

uint64_t Rounds::OverMs(const Turn& turn) const {
  return turn.now_ms - std::min(turn.now_ms, deps_.timeout_extension.MoreMs(turn.now_ms));
}

void Rounds::GoOn(uint64_t id, const Turn& turn) {
  const auto found = open_.find(id);
  if (found == open_.end()) return;
  Open& round = *found->second;
  GiveUpSilent(round, turn);
  const bool is_over = round.awaited.empty() || round.IsEnough(turn);
  if (!is_over) AskThoseDue(id, round, turn);
  if (!is_over && OverMs(turn) < round.terms().deadline_ms) return;
  for (const auto& [peer, ask_ms] : round.awaited) round.missing().insert(peer);
  Take(id)->End(turn);
}

void Rounds::GiveUpSilent(Open& round, const Turn& turn) const {
  const ClusterView& view = *turn.view;
  const bool is_patient = OverMs(turn) < round.terms().patience_ms;
  std::erase_if(round.awaited, [&](const auto& each) {
    const Peer peer = each.first;
    const bool may_answer =
        IsReachable(peer, view) || (is_patient && view.link_up(peer) && view.IsMember(peer));
    if (!may_answer) round.missing().insert(peer);
    return !may_answer;
  });
}

void Rounds::AskThoseDue(uint64_t id, Open& round, const Turn& turn) {
  const uint64_t again_ms = round.terms().again_ms;
  for (auto& [peer, ask_ms] : round.awaited) {
    if (turn.now_ms < ask_ms) continue;
    ask_ms = again_ms != 0 ? turn.now_ms + again_ms : UINT64_MAX;
    if (peer == kSelf) {
      own_questions_.emplace_back(id, round.Question(peer, id));
    } else {
      turn.out->sends.push_back({peer, turn.loop, round.Question(peer, id)});
    }
  }
}

bool Rounds::OnAnswer(Peer from, uint64_t id, Message& answer, const Turn& turn) {
  const auto found = open_.find(id);
  if (found == open_.end()) return false;
  Open& round = *found->second;
  const auto awaited = round.awaited.find(from);
  if (awaited == round.awaited.end()) return true;
  if (round.Take(from, answer, turn)) {
    round.awaited.erase(awaited);
  } else if (round.terms().again_ms != 0) {
    const uint64_t pause_ms = 1 + (turn.now_ms - round.begun_ms) / 3;
    awaited->second = std::min(awaited->second, turn.now_ms + pause_ms);
  }
  GoOn(id, turn);
  return true;
}

void Rounds::OnTick(const Turn& turn) {
  std::vector<uint64_t> ids;  // One that ends may begin or cancel others.
  ids.reserve(open_.size());
  for (const auto& [id, round] : open_) ids.push_back(id);
  for (const uint64_t id : ids) GoOn(id, turn);
}

bool Rounds::FindOwnMessage(const Outbox& out) const {
  return !own_questions_.empty() ||
         std::ranges::find(out.answers, kOwnLink, &Outbox::Answer::link) != out.answers.end();
}

void Rounds::DeliverOwnMessages(const Dispatch& dispatch, const Turn& turn) {
  for (auto& [id, question] : std::exchange(own_questions_, {}))
    dispatch(kOwnLink, std::move(question), turn);
  std::vector<Outbox::Answer> own;
  for (Outbox::Answer& answer : turn.out->answers) {
    if (answer.link == kOwnLink) own.push_back({kOwnLink, answer.after, std::move(answer.message)});
  }
  std::erase_if(turn.out->answers, [](const auto& answer) { return answer.link == kOwnLink; });
  for (Outbox::Answer& answer : own) {
    auto deliver = [dispatch, message = std::move(answer.message)](const Turn& then) mutable {
      dispatch(0, std::move(message), then);
    };
    answer.after <= deps_.store.durable()
        ? deliver(turn)
        : deps_.waits.UntilDurable(answer.after, std::move(deliver), turn);
  }
}

}  // namespace kindred
