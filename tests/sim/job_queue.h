// Clients of a job queue in a list, kq{t}. They push tokens, pop them by themselves and in scripts,
// move them to a second list, kd{t}, and read both lists.
//
// Each token is handed out once at most, in the order of the pushes. One that was acknowledged is
// in the end in a list or handed out, unless a pop of unknown outcome may have taken it.
#ifndef KINDRED_TESTS_SIM_JOB_QUEUE_H_
#define KINDRED_TESTS_SIM_JOB_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/open_calls.h"

namespace kindred {

class JobQueue {
 public:
  JobQueue(World& world, OpenCalls& calls, uint64_t timeout_ms)
      : world_(world), calls_(calls), timeout_ms_(timeout_ms) {}

  void Run(size_t node);
  // Reads both lists as one. After the last one that is answered nothing is pushed or popped.
  void Audit(size_t node);
  uint64_t audited_us() const { return audited_us_; }
  void Check();

 private:
  struct Span {
    uint64_t start_us = 0, end_us = UINT64_MAX;
  };
  struct Job {
    Span push;
    bool is_refused = false;
    std::optional<Span> pop = {};  // or move
    bool is_moved = false;
  };

  void Push(size_t node);
  void Pop(size_t node);
  void OnTaken(const std::string& token, Span span, bool is_moved);
  void CheckListed(const ReplyNode& list, uint64_t start_us);

  World& world_;
  OpenCalls& calls_;
  const uint64_t timeout_ms_;
  std::map<std::string, Job> jobs_;  // by token
  size_t unknown_pops_ = 0;          // how many tokens those may have taken
  std::vector<Span> empty_pops_;
  uint64_t audited_us_ = 0;                    // when the last audit that was answered began
  std::multiset<std::string> queued_, moved_;  // by that one
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_JOB_QUEUE_H_
