// Sends many jobs through the router, a bounded number at a time, so that a transaction on very
// many keys does not keep the primaries from their other clients.
//
// Kept alive by the jobs that are under way; of one loop.
#ifndef KINDRED_ROUTING_FAN_OUT_H_
#define KINDRED_ROUTING_FAN_OUT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "request/job.h"
#include "request/time_limit.h"
#include "routing/key_reader.h"
#include "routing/router.h"

namespace kindred {

class FanOut : public std::enable_shared_from_this<FanOut> {
 public:
  using CommandsOf = std::function<std::shared_ptr<const Commands>(size_t index, const Turn&)>;
  struct Plan {
    size_t jobs = 0;
    size_t keys = 0;  // of all jobs together
    Router::How how = {};
    KeyReader* reader = nullptr;  // if set, it runs the jobs in place of the router, as plain reads
    std::optional<Effort> each = {};  // if set, each job has the time for it from when it is sent
    CommandsOf commands_of;
    // False: no further job is sent, and no further answer is passed on.
    std::function<bool(size_t index, JobResult&&, const Turn&)> on_answer;
  };

  // The jobs run on the terms of `whole`.
  FanOut(Router& router, const Job& whole, Plan plan)
      : router_(router), terms_(whole.Part(nullptr, nullptr)), plan_(std::move(plan)) {}

  void Start(const Turn& turn);

 private:
  void SendMore(const Turn& turn);
  void SendNext(const Turn& turn);

  Router& router_;
  const Job terms_;
  const Plan plan_;
  size_t next_ = 0;
  size_t room_ = 0;          // for so many more jobs
  bool is_sending_ = false;  // a job may end at once
  bool is_over_ = false;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_FAN_OUT_H_
