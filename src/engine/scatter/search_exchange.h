// Takes a SearchAsk to a primary and brings its answer back: within this node, over a link, or
// through a relay if that link is broken (membership/broken_links.h). It also answers peers.
//
// An answer may take as long as its query, so a peer is waited for while it is alive. If it is not,
// or its link breaks, the answer is kAskAgain.
//
// Owned by its loop.
#ifndef KINDRED_SCATTER_SEARCH_EXCHANGE_H_
#define KINDRED_SCATTER_SEARCH_EXCHANGE_H_

#include <map>
#include <memory>
#include <vector>

#include "scatter/primary_search.h"

namespace kindred {

class SearchExchange {
 public:
  using Then = PrimarySearch::Then;
  using VnodesByPeer = std::map<Peer, std::vector<uint32_t>>;

  explicit SearchExchange(const PrimarySearch::Deps& deps) : deps_(deps) {}

  // All vnodes, by their primaries.
  const VnodesByPeer& Primaries(const ClusterView& view);
  // `then` may run at once. `search`: the parsed arguments, or null. REQUIRES: the id is new
  void Ask(Peer primary, SearchAsk ask, std::shared_ptr<const search::Search> search, Then then,
           const Turn& turn);
  void Cancel(uint64_t id);

  void OnAsk(Peer from, LinkId link, SearchAsk&& ask, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  struct OwnSearch {
    std::shared_ptr<PrimarySearch> search;
    Then then;
    uint64_t deadline_ms = 0;
  };

  void AskPeer(Peer peer, SearchAsk ask, uint64_t deadline_ms, Then then, const Turn& turn);
  void End(SearchTell&& tell, uint64_t after, const Turn& turn);

  const PrimarySearch::Deps deps_;
  std::map<uint64_t, OwnSearch> own_;
  VnodesByPeer primaries_;
  uint64_t view_version_ = 0;  // of those
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_SEARCH_EXCHANGE_H_
