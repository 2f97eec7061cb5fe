// Clients that write documents in every way, and search them at any node. Each write gives its
// document a number of its own. For every key, a search must find a write that was not refused, and
// that no acknowledged write had replaced when the search began. What a search has found counts as
// acknowledged from then on, so a write that is found and then lost is noticed too. A page must
// be sorted and full, and pass over no key that belongs before its end.
#ifndef KINDRED_TESTS_SIM_SEARCHES_H_
#define KINDRED_TESTS_SIM_SEARCHES_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "resp/reply_parser.h"
#include "tests/sim/world.h"

namespace kindred {

// An FT command at a node, RESP2.
void SubmitSearch(World& world, size_t node, const std::vector<std::string>& args,
                  TestNode::Done done);

class Searches {
 public:
  struct Options {
    bool flushes = false;
    bool sweeps = true;  // expired keys are deleted, too
  };

  Searches(World& world, const Options& options);

  // Ends the writes and the faults. Then searches must be answered, and all marks must go.
  void Finish();

  const std::string& wrong() const { return wrong_; }
  size_t answered() const { return answered_; }

 private:
  static constexpr uint64_t kNeverUs = UINT64_MAX;
  static constexpr int64_t kAbsent = 0;

  struct Write {
    int64_t number = kAbsent;
    uint64_t begin_us = 0;
    uint64_t end_us = kNeverUs;      // by then it was acknowledged, or found
    uint64_t expired_us = kNeverUs;  // by every clock
    bool is_refused = false;
    bool is_guarded = true;
  };
  using Words = std::vector<std::string>;
  using Found = std::map<std::string, int64_t>;

  void Every(uint64_t us_max, void (Searches::*act)(size_t node));
  void Watch();
  void Fail(const std::string& why);

  std::string DrawKey();
  std::string NewKey() const { return "d-" + std::to_string(last_number_); }
  Write* Begin(const std::string& key, int64_t number);
  Words Put(const std::string& key, std::vector<Write*>* writes);
  TestNode::Done Ends(std::vector<Write*> writes, std::function<void()> on_done = nullptr);
  void WriteSome(size_t node);
  void WriteExpiring(size_t node);
  void WriteAndRename(size_t node);
  void Disturb(size_t node);

  void Search(size_t node);
  void Ask(size_t node, const Words& args, std::function<void(const ReplyNode&)> check);
  void CheckNumbers(const std::string& index, const Found& found, uint64_t begin_us);
  // Numbers from `until` on may be left out.
  void CheckOdd(const std::string& index, const Found& found, int64_t until, uint64_t begin_us);
  Write* Explain(const std::string& key, const std::function<bool(int64_t)>& fits,
                 uint64_t begin_us);

  World& world_;
  const Options options_;
  std::map<std::string, std::deque<Write>> writes_;
  std::deque<Write> flushes_ = {{kAbsent, 0, 0}};
  int64_t last_number_ = 0;
  // By node, at the last look: its filled epoch, and the indexes that it had not built.
  std::map<size_t, std::pair<uint64_t, std::set<uint64_t>>> seen_;
  bool is_stopped_ = false;
  size_t answered_ = 0;
  std::string wrong_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_SEARCHES_H_
