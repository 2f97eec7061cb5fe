#include "cluster/successor_vote.h"

#include <utility>

#include "base/bytes.h"
#include "state/boot.h"

namespace kindred {
namespace {

constexpr uint64_t kVoteRoundMs = 1000;

}  // namespace

SuccessorVote::SuccessorVote(Store& store, const ClusterState& cluster, std::string_view stored)
    : store_(store) {
  self_.id = cluster.self_id();
  ByteReader in(stored);
  const uint64_t epoch = in.U64();
  TopologyPaxos::Vote vote;
  if (!in.ok() || !TopologyPaxos::Vote::Decode(in.Raw(in.remaining()), &vote)) return;
  epoch_ = epoch;
  paxos_.emplace(self_, Topology(), std::move(vote));
}

// The vote of an earlier epoch is of no use: this node knows what was chosen.
TopologyPaxos& SuccessorVote::PaxosOf(const ClusterView& view) {
  if (std::exchange(epoch_, view.epoch()) != view.epoch() || !paxos_.has_value())
    paxos_.emplace(self_, Topology(), TopologyPaxos::Vote());
  return *paxos_;
}

FoundTell SuccessorVote::Answer(const FoundAsk& ask, const ClusterView& view) {
  TopologyPaxos& paxos = PaxosOf(view);
  const TopologyPaxos::Vote before = paxos.vote();
  FoundTell tell = paxos.OnAsk(ask);
  if (paxos.vote() != before) store_.Commit(SuccessorVoteBatch(epoch_, paxos.vote().Encode()));
  return tell;
}

std::optional<Topology> SuccessorVote::Accepted(const ClusterView& view) const {
  if (epoch_ != view.epoch() || !paxos_.has_value()) return std::nullopt;
  const auto accepted = Topology::Decode(paxos_->vote().topology);
  return accepted.ok() ? std::optional(*accepted) : std::nullopt;
}

// Of two epochs, the node that has the earlier one hears of the later one by heartbeats.
void SuccessorVote::OnAsk(Peer from, LinkId link, const SuccessorAsk& ask, const Turn& turn) {
  if (turn.loop != 0 || !turn.view->IsMember(from)) return;
  OnTick(turn);  // which ends a round of an earlier epoch
  SuccessorTell tell{Answer(ask.ask, *turn.view), ask.at_epoch};
  turn.out->answers.push_back({link, store_.last_sequence(), std::move(tell)});
}

void SuccessorVote::Propose(const Topology& next, Voters voters, Then then, const Turn& turn) {
  round_ = {std::move(voters), std::move(then),
            turn.now_ms + kVoteRoundMs + turn.view->extra_timeout_ms()};
  Ask(PaxosOf(*turn.view).Propose(next), turn);
}

void SuccessorVote::Ask(const FoundAsk& ask, const Turn& turn) {
  round_->ask = ask;
  round_->own = Answer(ask, *turn.view);
  round_->own_after = store_.last_sequence();
}

void SuccessorVote::OnTick(const Turn& turn) {
  if (!round_.has_value()) return;
  if (turn.view->epoch() != epoch_) return End(turn.topology(), turn);
  if (turn.now_ms >= round_->deadline_ms) return End({}, turn);
  if (!round_->own.has_value() || store_.durable() < round_->own_after) return;
  for (Peer peer : round_->voters.peers) {
    if (peer != kSelf) turn.out->sends.push_back({peer, 0, SuccessorAsk{round_->ask, epoch_}});
  }
  Count(kSelf, *std::exchange(round_->own, std::nullopt), turn);
}

void SuccessorVote::OnTell(Peer from, const SuccessorTell& tell, const Turn& turn) {
  const bool is_awaited = round_.has_value() && tell.at_epoch == epoch_;
  if (is_awaited && turn.topology().nodes()[turn.view->NodeIndexOf(from)].id == tell.tell.node.id)
    Count(from, tell.tell, turn);
}

void SuccessorVote::Count(Peer from, const FoundTell& tell, const Turn& turn) {
  if (!round_->voters.peers.contains(from)) return;
  // So many are a bare majority of twice as many, less one.
  if (const auto next = paxos_->OnTell(tell, 2 * round_->voters.needed - 1))
    return Ask(*next, turn);
  if (paxos_->chosen().has_value()) return End(paxos_->chosen(), turn);
  if (tell.promised > round_->ask.ballot) End({}, turn);
}

void SuccessorVote::End(const std::optional<Topology>& chosen, const Turn& turn) {
  const Then then = std::exchange(round_, std::nullopt)->then;
  then(std::optional(chosen), turn);  // a copy, as it may propose again
}

}  // namespace kindred
