// Answers the commands that peers have forwarded. The small replies of one loop iteration travel as
// one frame for each link, and as a second one if some of them wait for the disk.
//
// Owned by its loop.
#ifndef KINDRED_ROUTING_REPLY_SENDER_H_
#define KINDRED_ROUTING_REPLY_SENDER_H_

#include <vector>

#include "request/job.h"
#include "state/dot_clock.h"

namespace kindred {

class ReplySender {
 public:
  struct Address {
    Peer peer = kSelf;
    LinkId link = 0;
    uint64_t id = 0;  // of the Forward, or of the frame's entry
  };

  // Both outlive it.
  ReplySender(const Store& store, const DotClock& clock) : store_(store), clock_(clock) {}

  void Send(const Address& to, JobResult&& result, const Turn& turn);
  Job::Then To(const Address& to) {
    return [this, to](JobResult&& result, const Turn& turn) { Send(to, std::move(result), turn); };
  }
  bool WantsFlush() const { return !open_.empty(); }
  void Flush(const Turn& turn);

 private:
  struct OpenFrame {
    LinkId link = 0;
    uint64_t after = 0;  // the highest sequence that it waits for
    std::string entries = {};
  };

  const Store& store_;
  const DotClock& clock_;
  std::vector<OpenFrame> open_;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_REPLY_SENDER_H_
