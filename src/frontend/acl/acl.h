#ifndef KINDRED_ACL_ACL_H_
#define KINDRED_ACL_ACL_H_

// Access control for all sessions of the process: the users that the cluster's roster names, read
// once for each version of it, and what was denied lately. A change is an edit of the roster, which
// a node orders with all others (cluster/roster_changes.h).
//
// Any thread; one lock, under which the roster's may be taken. A session compares the generation
// before each command and asks for the users only when it has moved.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "acl/acl_log.h"
#include "acl/acl_users.h"
#include "base/mutex.h"
#include "command/table.h"
#include "request/request.h"
#include "roster/current_roster.h"
#include "script/scripts.h"
#include "state/cluster_state.h"

namespace kindred {

class Acl {
 public:
  struct Snapshot {
    std::shared_ptr<const AclUsers> users;
    uint64_t generation = 0;
  };
  // Changes the users, or says why not, for the client: "ERR ...". It may be called several times,
  // with users that others have changed meanwhile, and after whoever made it is gone.
  using Edit = std::function<std::optional<std::string>(AclUsers* users)>;
  // Writes the reply to an edit that has succeeded.
  using Answer = std::function<void(ReplyWriter& reply)>;

  // Ends the connections of a user that is gone.
  using EndConnections = std::function<void(const std::string& user)>;

  // The users are now these: called under the Acl's lock.
  using OnUsers = std::function<void(const AclUsers& users)>;

  // `roster`, `cluster` and `commands` outlive the Acl.
  Acl(const CurrentRoster& roster, const ClusterState& cluster, const CommandTable& commands,
      EndConnections end_connections, OnUsers on_users);

  uint64_t generation() const {
    return roster_.generation() + overrides_.load(std::memory_order_acquire);
  }
  // The users now. Connections of users that are gone are ended.
  Snapshot Now();
  // Has the effects of Now, and takes no lock unless the users have changed.
  void Follow() {
    if (generation() != followed_.load(std::memory_order_acquire)) Now();
  }

  // For Node::ChangeRoster. Without `answer` the reply is OK.
  RosterChange ChangeOf(Edit edit, Answer answer = nullptr);
  // Why the cluster cannot have these users before its upgrade is finalized; nothing if it can.
  std::optional<std::string> WhyNotYet(const AclUsers& users) const;
  // Until it is called with null, this node's users are the roster's after `edit`.
  void Override(Edit edit);

  // In a request, no name means an unrestricted user. So the user named "" goes by a space, which
  // no name may contain.
  static std::string_view NameInRequests(const AclUser& user);
  static std::string_view NameOfRequest(std::string_view name);         // the other way round
  std::shared_ptr<const AclUser> UserOfRequest(std::string_view name);  // null: it is gone

  // Why a request's user may not run a command, for calls from scripts; nothing if it is allowed.
  std::optional<Scripts::Refusal> WhyDenied(std::string_view name, const CommandRow& row, Args args,
                                            uint8_t db);

  const CommandTable& commands() const { return commands_; }
  AclLog& log() { return log_; }

 private:
  void ReadLocked() REQUIRES(mutex_);

  const CurrentRoster& roster_;
  const ClusterState& cluster_;
  const CommandTable& commands_;
  const EndConnections end_connections_;
  const OnUsers on_users_;
  AclLog log_;  // has its own lock

  Mutex mutex_;
  std::atomic<uint64_t> overrides_{0};  // how often override_ was set; written under mutex_
  std::atomic<uint64_t> followed_{0};   // the generation of now_; likewise
  Edit override_ GUARDED_BY(mutex_);
  Snapshot now_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_ACL_ACL_H_
