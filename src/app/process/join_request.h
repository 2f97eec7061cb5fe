#ifndef KINDRED_PROCESS_JOIN_REQUEST_H_
#define KINDRED_PROCESS_JOIN_REQUEST_H_

// That a client wants this node, which runs alone and is empty, to join a cluster (KINDRED JOIN).
// What a node has been alone would be in the way, so it ends as one and begins anew as another that
// was started with `join`, in the same process (process/lives.h); if nothing comes of it, it
// is alone again, and tells why.
//
// Any thread, but for TakeJoinTarget.

#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "config/config.h"
#include "session/server.h"

namespace kindred {

class JoinRequest {
 public:
  struct Target {
    std::string member;  // HOST:PEERPORT, or a list of them
    std::string gone;    // whose place is taken there; empty: it is a further node
  };

  void Ask(Target join_target) {
    std::lock_guard lock(mutex_);
    join_target_ = std::move(join_target);
    trouble_.clear();
  }
  std::optional<Target> Take() {
    std::lock_guard lock(mutex_);
    return std::exchange(join_target_, std::nullopt);
  }
  // Why nothing has come of it, in one sentence.
  void Fail(std::string why) {
    std::lock_guard lock(mutex_);
    trouble_ = std::move(why);
  }
  std::string trouble() const {
    std::lock_guard lock(mutex_);
    return trouble_;
  }

 private:
  mutable Mutex mutex_;
  std::optional<Target> join_target_ GUARDED_BY(mutex_);
  std::string trouble_ GUARDED_BY(mutex_);
};

// The configuration of a node that does so. REQUIRES: the target was checked (server/joining.h)
Config ConfigToJoin(Config config, const JoinRequest::Target& join_target);

// What this node is to give up being alone for. Nothing if nobody takes connections there: then it
// stays alone, and the log is told why. Waits for up to two seconds for each address that the
// member's name has. The main thread.
std::optional<JoinRequest::Target> TakeJoinTarget(JoinRequest& joins, const Server& server);

}  // namespace kindred

#endif  // KINDRED_PROCESS_JOIN_REQUEST_H_
