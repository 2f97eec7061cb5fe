// A client's command on its way into the core, and how its answer comes out.
#ifndef KINDRED_REQUEST_REQUEST_H_
#define KINDRED_REQUEST_REQUEST_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/failure.h"
#include "causal/watched_state.h"
#include "command/consistency.h"
#include "command/row.h"
#include "membership/roster.h"

namespace kindred {

// The client of a script, for the commands that only its session can answer (INFO, COMMAND, ...).
struct ScriptCaller {
  bool cluster_face = false;
  // Writes one reply. Null once the session has ended. Called on the session's loop.
  std::function<void(Args args, ReplyWriter& reply, uint64_t now_ms)> run;
};

// Whether MSET, MGET, DEL and their like run as one in a cluster: the option `atomic-multi-key`.
// kAuto: unless their client has asked for what only single keys can have (RunsAsOne).
enum class Atomicity : uint8_t { kOff, kAuto, kAlways };

// One command; or a *compound* of several that are to run as one (coordinator/compound_executor.h).
struct Request {
  struct Command {
    const CommandRow* row = nullptr;  // kRead, kRecordRead, kWrite, kManyKeys or kScript
    Args args;                        // whose number fits the row; views
    uint8_t db = 0;
    uint8_t protocol = 0;  // of its reply, behind a HELLO in a transaction; 0: that of the request
  };
  struct Watch {
    std::string_view key;
    uint8_t db = 0;
    WatchedState state;
    std::optional<uint8_t> seen_in = {};  // the stored number that the database had then
  };

  const CommandRow* row = nullptr;  // of any kind but kSession and kContainer
  Args args;                        // views; the core copies what it needs beyond the call
  uint8_t db = 0;
  int protocol = 2;  // RESP version of the reply
  const Consistency* consistency = nullptr;
  bool cluster_face =
      false;  // SCAN, DBSIZE, KEYS, RANDOMKEY: only slots whose first replica is this node
  uint64_t deadline_ms = 0;    // absolute, on the core's clock
  std::string_view user = {};  // whose permissions a script has; empty: all
  uint64_t writer = 0;         // see Forward
  Atomicity atomicity = Atomicity::kOff;
  // With cluster_face, by vnode: those that such a command covers as well. May be empty.
  std::vector<bool> extra_vnodes = {};
  // A scan lists each key of which a replica has a value, as a delete may still be aborted.
  bool lists_doubtful = false;
  std::shared_ptr<const ScriptCaller> caller = {};  // of a script
  uint64_t connection = 0;                          // the client's id; 0: the node's own request
  uint8_t traced = 0;  // what a script is to report with its reply (script/script_trace.h)
  size_t reply_bytes_max = kNoReplyLimit;  // see Commands

  // Not 0: the id that it gets if it is pending. Only the node sets it (hold/held_requests.h).
  uint64_t id = 0;

  // A compound has these in the place of `row`, `args` and `db`.
  std::vector<Command> commands = {};
  std::vector<Watch> watches = {};
  bool multi = false;  // the reply is an array of the commands' replies
  // With `multi`: they need not be atomic (Commands::is_segment). If it is refused, its commands
  // may be submitted again in smaller segments.
  bool is_segment = false;
  bool no_wait = false;  // of a segment: it is refused if it would have to compete for its keys
};

// A change of the users or of the functions (cluster/roster_changes.h).
struct RosterChange {
  // Edits the sections and writes the reply. False: the reply is an error, and the sections are as
  // they were. It runs again if others have changed the roster meanwhile, so it owns what it needs.
  std::function<bool(RosterSections* sections, ReplyWriter& reply)> edit;
  // The change has taken effect. It may replace the reply, and may be null.
  std::function<void(std::string* reply)> on_done;
  int protocol = 2;
  uint64_t deadline_ms = 0;
};

// What Submit says: the reply was written at once and may leave when `after` is durable, or it
// comes later as Outbox::Reply with this id.
struct Submitted {
  bool done = false;
  uint64_t after = 0;    // if done
  uint64_t id = 0;       // if not done
  Lookups lookups = {};  // if done
  Failure failure = {};  // likewise
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_REQUEST_H_
