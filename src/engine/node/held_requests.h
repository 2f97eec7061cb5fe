// Clients' requests that came while their databases were held (request/database_holds.h). They keep
// their order, and the wait does not count against their deadlines. The sessions bound their
// number, as for any pending request.
//
// Owned by its loop's Node.
#ifndef KINDRED_NODE_HELD_REQUESTS_H_
#define KINDRED_NODE_HELD_REQUESTS_H_

#include <cstdint>
#include <list>
#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "request/commands.h"
#include "request/database_holds.h"
#include "request/request.h"
#include "topology/database_map.h"

namespace kindred {

class HeldRequests {
 public:
  // `holds` outlives it.
  explicit HeldRequests(const DatabaseHolds& holds) : holds_(holds) {}

  size_t size() const { return held_.size(); }
  // False: no request has to wait.
  bool is_active() const { return !held_.empty() || HeldDbs() != 0; }
  // Copies a request that has to wait. Its databases are as clients name them.
  // REQUIRES: it has an id
  bool TryAdd(const Request& request, const DatabaseMap& databases, uint64_t now_ms);
  // It still runs, as a write does whose client has gone.
  void Abandon(uint64_t id);

  // All databases are held for the global lock (loop/global_lock.h).
  bool is_locked() const { return is_locked_; }
  void set_is_locked(bool is_locked) { is_locked_ = is_locked; }

  bool WantsRelease() const { return (awaited_dbs_ & ~HeldDbs()) != 0; }
  // Hands out all of them. Those that still have to wait come back through TryAdd.
  void Release(uint64_t now_ms, absl::FunctionRef<void(Request request, bool is_abandoned)> submit);

 private:
  struct Held {
    Request request;  // its views point into the following
    Consistency consistency;
    std::list<OwnedArgs> args;
    std::list<std::string> names;
    uint64_t since_ms = 0;
    bool is_abandoned = false;
  };

  uint16_t HeldDbs() const {
    return is_locked_ || holds_.drains() ? uint16_t{UINT16_MAX} : holds_.dbs();
  }

  const DatabaseHolds& holds_;
  std::map<uint64_t, Held> held_;  // by id, which is their order of arrival
  uint16_t named_dbs_ = 0;         // of these requests
  uint16_t awaited_dbs_ = 0;       // stored; for whose holds they wait
  bool is_locked_ = false;
};

}  // namespace kindred

#endif  // KINDRED_NODE_HELD_REQUESTS_H_
