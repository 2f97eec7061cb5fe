// Clients that send bursts of scripts and transactions on a few hot keys to one node, so that these
// run in batches there and at the primary.
//
//   mj{t}id, mj{t}<id>   a job queue: a script takes the next id and writes its token under a key
//                        that it has not declared. An audit finds every acknowledged job under its
//                        id, one token in each, none twice, and none that was refused.
//   mw{t}a               a counter that is raised with WATCH: no two succeed from the same value
//   mw{t}b               is read by all of them and never written: it fails no WATCH
#ifndef KINDRED_TESTS_SIM_BATCHES_H_
#define KINDRED_TESTS_SIM_BATCHES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "resp/reply_parser.h"
#include "tests/sim/lincheck.h"
#include "tests/sim/open_calls.h"
#include "tests/sim/world.h"

namespace kindred {

class Batches {
 public:
  Batches(World& world, uint64_t timeout_ms)
      : world_(world), timeout_ms_(timeout_ms), calls_(world) {}

  static std::vector<std::string> Keys() { return {"mj{t}id", "mj{t}1", "mw{t}a", "mw{t}b"}; }

  void Run(size_t node);
  void Audit(size_t node);
  void OnCrash(size_t node) { calls_.OnCrash(node); }

  size_t open() const { return calls_.size(); }
  // Empty: nothing.
  const std::string& Wrong() const { return calls_.wrong(); }

 private:
  struct Added {
    OpOutcome outcome = OpOutcome::kUnknown;
    size_t id = 0;
    uint64_t end_us = 0;
  };

  void AddJob(size_t node);
  void CheckJobs(const ReplyNode& jobs, uint64_t start_us);
  void Watch(size_t node, const std::string& key);
  void Exec(size_t node, const std::string& key, const Record& seen);

  World& world_;
  const uint64_t timeout_ms_;
  OpenCalls calls_;
  std::map<std::string, Added> added_;  // by token
  std::set<std::string> raised_from_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_BATCHES_H_
