#include "scatter/search_exchange.h"

#include <utility>

#include "base/check.h"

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
  CHECK(!asked_.contains(ask.id));
  const Peer hop = turn.view->FirstHopTo(primary);
  if (!turn.view->link_up(hop)) return then({ask.id, SearchTell::What::kAskAgain}, 0, turn);
  const uint64_t ceiling_ms =
      ask.timeout_ms + deps_.node.settings.request_timeouts_max * turn.timeout_ms;
  Asked& asked = asked_[ask.id] = {hop, std::move(then), turn.DeadlineMs(ceiling_ms),
                                   turn.view->refuses_writes(hop), nullptr};
  if (hop != kSelf) {
    ask.relay_to = hop == primary ? 0 : turn.view->NumberOf(primary);
    return turn.out->sends.push_back({hop, turn.loop, std::move(ask)});
  }
  if (ask.vnodes.empty()) return End(TellOfCursor(deps_.node.indexes, ask, turn), 0, turn);
  const auto end = [this](SearchTell&& tell, uint64_t after, const Turn& later) {
    End(std::move(tell), after, later);
  };
  const auto own = std::make_shared<PrimarySearch>(deps_, std::move(ask), std::move(search), end);
  asked.own = own;
  own->Begin(turn);
}

void SearchExchange::Cancel(uint64_t id) {
  const auto asked = asked_.extract(id);
  if (asked && asked.mapped().own != nullptr) asked.mapped().own->Cancel();
}

void SearchExchange::End(SearchTell&& tell, uint64_t after, const Turn& turn) {
  const auto asked = asked_.extract(tell.id);
  if (!asked) return;
  if (asked.mapped().own != nullptr) asked.mapped().own->Cancel();
  asked.mapped().then(std::move(tell), after, turn);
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

void SearchExchange::OnTell(Peer from, SearchTell&& tell, const Turn& turn) {
  const auto asked = asked_.find(tell.id);
  if (asked != asked_.end() && asked->second.peer == from) End(std::move(tell), 0, turn);
}

void SearchExchange::GiveUpIf(absl::FunctionRef<bool(const Asked&)> is_lost, const Turn& turn) {
  std::vector<uint64_t> lost;
  for (const auto& [id, asked] : asked_) {
    if (is_lost(asked)) lost.push_back(id);
  }
  for (uint64_t id : lost) End({id, SearchTell::What::kAskAgain}, 0, turn);
}

void SearchExchange::OnLinkDown(Peer peer, const Turn& turn) {
  GiveUpIf([peer](const Asked& asked) { return asked.peer == peer; }, turn);
}

// The answer of a peer whose disk has failed since would wait for a sync.
void SearchExchange::OnTick(const Turn& turn) {
  for (const auto& [id, asked] : asked_) {
    if (asked.own != nullptr) asked.own->OnTick(turn);
  }
  const auto is_lost = [&](const Asked& asked) {
    const bool is_away = !turn.view->alive(asked.peer) ||
                         (turn.view->refuses_writes(asked.peer) && !asked.refused_writes);
    return (asked.peer != kSelf && is_away) || turn.now_ms >= asked.deadline_ms;
  };
  GiveUpIf(is_lost, turn);
}

}  // namespace kindred
