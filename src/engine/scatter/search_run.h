// One search at its coordinator, in two phases. The primaries of all vnodes answer with their best
// keys, which are merged. Then the documents of the page are read, as GET would. If they have
// changed, more are read, or both phases are repeated (results/round.h).
//
// Vnodes whose primary cannot answer are asked for again, at whichever node is their primary then.
// If that does not succeed in time the search fails: it never leaves a vnode out.
//
// Of one loop. It stops when its owner drops it.
#ifndef KINDRED_SCATTER_SEARCH_RUN_H_
#define KINDRED_SCATTER_SEARCH_RUN_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "scatter/key_commands.h"
#include "scatter/search_command.h"
#include "scatter/search_exchange.h"

namespace kindred {

class SearchRun : public std::enable_shared_from_this<SearchRun> {
 public:
  // All of them outlive it.
  struct Deps {
    const SearchDeps& node;
    SearchExchange& exchange;
    SearchWorkers& workers;
  };
  using OnKeys = std::function<void(std::vector<std::string> keys, const Turn&)>;

  // With `on_keys` it ends after the first phase, and `then` hears only of a failure.
  SearchRun(const Deps& deps, SearchCommand command, Job::Then then, OnKeys on_keys = nullptr);
  ~SearchRun();

  // It may end at once.
  void Begin(const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  // What a worker may have.
  struct Work {
    SearchCommand command;
    search::Catalog::Definition index;
    search::Round round;
    bool replies = true;
    absl::Status status;
    std::shared_ptr<search::Search> search;
    std::vector<std::string> answers;
    search::Demand demand;
    std::vector<std::string> documents;  // as replies to _document
    search::Search::Context context;
    std::string reply;

    void Parse();
    void Merge();
    void Supply();
    void ReplyUnless(absl::StatusOr<search::Demand> demanded);
  };
  using Next = void (SearchRun::*)(const Turn&);

  void Compute(void (Work::*task)(), size_t bytes, Next next, const Turn& turn);
  void AskAll(const Turn& turn);
  void Ask(const SearchExchange::VnodesByPeer& primaries, const Turn& turn);
  void OnTell(SearchTell&& tell, uint64_t after, const Turn& turn);
  void AskAgain(const Turn& turn);
  std::optional<JobResult> ReasonToGiveUp(const Turn& turn) const;
  void MeetDemand(const Turn& turn);
  void Fetch(const Turn& turn);
  void Answer(const Turn& turn);
  void End(JobResult&& result, const Turn& turn);
  void CancelQuestions();

  const Deps deps_;
  const Job::Then then_;
  const OnKeys on_keys_;
  const std::shared_ptr<Work> work_;
  std::map<uint64_t, std::vector<uint32_t>> asked_;  // vnodes, by the id of their question
  std::vector<uint32_t> unanswered_;                 // to be asked for again
  size_t answer_bytes_ = 0;
  size_t document_bytes_ = 0;
  uint8_t rounds_ = 1;
  uint64_t after_ = 0;
  uint64_t begun_ms_ = 0;
  uint64_t again_ms_ = 0;
  bool is_building_ = false;  // the last refusal has said so
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_SEARCH_RUN_H_
