// The FT commands of one loop's clients, and its part in the searches of other nodes. That of
// loop 0 also runs the indexer. See docs/internals/search.md.
//
// Owned by its loop's Node, which compiles none of the search code.
#ifndef KINDRED_SCATTER_SEARCH_SERVICE_H_
#define KINDRED_SCATTER_SEARCH_SERVICE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "message/repair_messages.h"
#include "message/search_messages.h"
#include "scatter/search_deps.h"

namespace kindred {

class Indexer;
class SearchExchange;
class SearchRun;
class SearchWorkers;
class VnodeChecks;
struct SearchCommand;

class SearchService {
 public:
  SearchService(const SearchDeps& deps, uint32_t loop);
  ~SearchService();

  // The reply comes with the id that is returned, maybe within this turn. REQUIRES: the command has
  // an argument, which is taken for the name of an index or an alias
  uint64_t Submit(const Request& request, const Turn& turn);
  void Abandon(uint64_t id);

  void OnAsk(Peer from, LinkId link, SearchAsk&& ask, const Turn& turn);
  void OnAsk(LinkId link, const StampAsk& ask, const Turn& turn);
  void OnTell(Peer from, StampTell&& tell, const Turn& turn);
  // False: it answers anti-entropy.
  bool OnRangeTell(Peer from, const RangeTell& tell, const Turn& turn);
  void OnNews(Peer from, const IndexerNews& news, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  void DropWithDocuments(uint64_t id, const SearchCommand& drop, const Turn& turn);
  void Delete(uint64_t id, const SearchCommand& drop, std::vector<std::string> keys,
              const Turn& turn);
  Job::Then ReplyTo(uint64_t id);

  const SearchDeps deps_;
  const std::unique_ptr<Indexer> indexer_;  // null but on loop 0
  const std::unique_ptr<SearchWorkers> workers_;
  const std::unique_ptr<VnodeChecks> checks_;
  const std::unique_ptr<SearchExchange> exchange_;
  std::map<uint64_t, std::shared_ptr<SearchRun>> runs_;  // by request
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_SEARCH_SERVICE_H_
