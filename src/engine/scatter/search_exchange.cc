#include "scatter/search_exchange.h"

#include <utility>

namespace kindred {

namespace {

SearchTell TellOfCursor(Indexes& indexes, const SearchAsk& ask, const Turn& turn) {
  const std::vector<std::string_view> args(ask.args.begin(), ask.args.end());
  auto batch = indexes.cursors().Answer(ask.index, args, turn.now_ms);
  if (!batch.ok()) return {ask.id, SearchTell::What::kError, std::string(batch.status().message())};
  return {ask.id, SearchTell::What::kAnswer, *std::move(batch)};
}

}  // namespace

const SearchExchange::VnodesByPeer& SearchExchange::Primaries(const ClusterView& view) {
  if (std::exchange(view_version_, view.version()) == view.version() && !primaries_.empty())
    return primaries_;
  primaries_.clear();
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode)
    primaries_[deps_.node.router.PrimaryOf(vnode, view)].push_back(vnode);
  return primaries_;
}

void SearchExchange::Ask(Peer primary, SearchAsk ask, std::shared_ptr<const search::Search> search,
                         Then then, const Turn& turn) {
  const Peer hop = turn.view->FirstHopTo(primary);
  const uint64_t deadline_ms =
      turn.DeadlineMs(ask.timeout_ms + deps_.node.settings.request_timeouts_max * turn.timeout_ms);
  if (hop != kSelf) {
    ask.relay_to = hop == primary ? 0 : turn.view->NumberOf(primary);
    return AskPeer(hop, std::move(ask), deadline_ms, std::move(then), turn);
  }
  if (ask.vnodes.empty()) return then(TellOfCursor(deps_.node.indexes, ask, turn), 0, turn);
  const auto end = [this](SearchTell&& tell, uint64_t after, const Turn& later) {
    End(std::move(tell), after, later);
  };
  const uint64_t id = ask.id;
  const auto search_here =
      std::make_shared<PrimarySearch>(deps_, std::move(ask), std::move(search), end);
  own_[id] = {search_here, std::move(then), deadline_ms};
  search_here->Begin(turn);
}

// The answer of a peer whose disk fails meanwhile would wait for a sync.
void SearchExchange::AskPeer(Peer peer, SearchAsk ask, uint64_t deadline_ms, Then then,
                             const Turn& turn) {
  const uint64_t id = ask.id;
  Round<SearchTell> round{{.peers = {peer}, .deadline_ms = deadline_ms, .id = id},
                          Asking(std::move(ask))};
  round.is_enough = [peer, refused = turn.view->refuses_writes(peer)](const auto&,
                                                                      const Turn& later) {
    return !refused && later.view->refuses_writes(peer);
  };
  round.then = [peer, id, then = std::move(then)](Tally<SearchTell>&& tally, const Turn& later) {
    tally.answers.try_emplace(peer, SearchTell{id, SearchTell::What::kAskAgain});
    then(std::move(tally.answers[peer]), 0, later);
  };
  deps_.node.rounds.Begin(std::move(round), turn);
}

void SearchExchange::Cancel(uint64_t id) {
  deps_.node.rounds.Cancel(id);
  if (const auto own = own_.extract(id)) own.mapped().search->Cancel();
}

void SearchExchange::End(SearchTell&& tell, uint64_t after, const Turn& turn) {
  const auto own = own_.extract(tell.id);
  if (!own) return;
  own.mapped().search->Cancel();
  own.mapped().then(std::move(tell), after, turn);
}

// A relay passes a question on only once.
void SearchExchange::OnAsk(Peer from, LinkId link, SearchAsk&& ask, const Turn& turn) {
  const auto answer = [link, id = ask.id](SearchTell&& tell, uint64_t after, const Turn& then) {
    tell.id = id;
    then.out->answers.push_back({link, after, std::move(tell)});
  };
  const std::optional<Peer> primary =
      ask.relay_to == 0 ? kSelf : turn.view->PeerNumbered(ask.relay_to);
  if (!turn.view->IsMember(from) || !primary.has_value() || turn.view->IsRelayed(*primary))
    return answer({0, SearchTell::What::kAskAgain}, 0, turn);
  ask.id = deps_.node.ids.Next();
  Ask(*primary, std::move(ask), nullptr, answer, turn);
}

void SearchExchange::OnTick(const Turn& turn) {
  std::vector<uint64_t> late;
  for (const auto& [id, own] : own_) {
    own.search->OnTick(turn);
    if (turn.now_ms >= own.deadline_ms) late.push_back(id);
  }
  for (const uint64_t id : late) End({id, SearchTell::What::kAskAgain}, 0, turn);
}

}  // namespace kindred
