// Answers the open queries of a script (script/script_queries.h), one after the other: listings by
// SCAN, the number of keys by DBSIZE, and all other commands by the client's session.
//
// A listing grows fourfold each time that a script reaches its end. So one SCAN in a script reads
// little of a large keyspace, and a loop over all of it needs few runs. Ranges that differ only in
// their pattern or their database are read together.
//
// Owned by its pending callbacks, on one loop.
#ifndef KINDRED_COORDINATOR_QUERY_RUN_H_
#define KINDRED_COORDINATOR_QUERY_RUN_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "request/job.h"
#include "script/pattern_index.h"
#include "script/script_queries.h"

namespace kindred {

class CommandTable;
class Keyspace;
class LoopView;

class QueryRun : public std::enable_shared_from_this<QueryRun> {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    const CommandTable& commands;
    LoopView& view;
    Keyspace& keyspace;
  };

  // Gets a refusal, or else an empty result: all queries are answered.
  using Then = Job::Then;

  // `job` is that of the script.
  QueryRun(const Deps& deps, const Job& job, std::shared_ptr<ScriptQueries> queries, Then then);

  // May end at once.
  void Run(const Turn& turn);

 private:
  using OnReply = void (QueryRun::*)(const ReplyNode& reply, std::string_view bytes,
                                     const Turn& turn);

  void Step(const Turn& turn);
  void Ask(Args args, uint8_t db, OnReply on_reply, const Turn& turn);
  // 0: an earlier query of the same run has covered it.
  uint64_t KeysToExamine(const ScriptQueries::Range& range) const;
  void BeginRange(const Turn& turn);
  uint64_t PageKeys() const;
  void ReadPage(const Turn& turn);
  void OnPage(const ReplyNode& page, std::string_view bytes, const Turn& turn);
  void RunCommand(const Turn& turn);
  void OnCommand(const ReplyNode& reply, std::string_view bytes, const Turn& turn);

  const Deps& deps_;
  const Consistency consistency_;
  const std::shared_ptr<const ScriptCaller> caller_;
  const std::shared_ptr<ScriptQueries> queries_;
  const Then then_;
  // What is left of the one being read. Its pattern covers those of all its listings.
  ScriptQueries::Range range_{.filter = {}, .examine = 0};
  std::vector<KeyListing*> listings_;
  PatternIndex<std::pair<uint8_t, KeyListing*>> listings_by_pattern_;  // with their databases
  bool lists_doubtful_ = false;                                        // see Request
  bool waits_ = false;                                                 // for a reply
  bool is_stepping_ = false;                                           // Run is on the stack
  JobResult result_;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_QUERY_RUN_H_
