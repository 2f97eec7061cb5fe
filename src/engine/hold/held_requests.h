// Clients' requests that wait for a hold (request/holds.h). Those of one connection keep their
// order, and the wait does not count against their deadlines. The sessions bound their number, as
// for any pending request.
//
// Owned by its loop's Node.
#ifndef KINDRED_HOLD_HELD_REQUESTS_H_
#define KINDRED_HOLD_HELD_REQUESTS_H_

#include <cstdint>
#include <list>
#include <map>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "request/commands.h"
#include "request/request.h"

namespace kindred {

class HeldRequests {
 public:
  size_t size() const { return held_.size(); }
  bool HasConnection(uint64_t connection) const { return connections_.contains(connection); }

  // Copies it. REQUIRES: it has an id
  void Add(const Request& request, uint64_t now_ms);
  // Its client has gone. It still runs, as any write of such a client does.
  void Abandon(uint64_t id);
  void DropConnection(uint64_t connection);
  // Hands out all of them. Those that still have to wait come back through Add.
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

  std::map<uint64_t, Held> held_;  // by id, which is their order of arrival
  std::set<uint64_t> connections_;
};

}  // namespace kindred

#endif  // KINDRED_HOLD_HELD_REQUESTS_H_
