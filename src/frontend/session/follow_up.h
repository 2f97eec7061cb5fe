// What has to happen when a command has run, before its client is answered: MONITOR shows the
// commands of its script, CLIENT TRACKING remembers the keys that it has turned out to read, ACL
// LOG and the audit log get what its script was denied, and the clients that it has unblocked are
// served.
//
// Owned by a session. While nobody monitors, tracks or is blocked, only the scripts of restricted
// users have one.
#ifndef KINDRED_SESSION_FOLLOW_UP_H_
#define KINDRED_SESSION_FOLLOW_UP_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "clients/waiters.h"
#include "command/row.h"
#include "script/script_trace.h"

namespace kindred {

class Server;

// It may read keys that are not among its arguments.
bool FindsKeysToRead(const CommandRow& row);

class FollowUp {
 public:
  // Before the command runs. `remembers`: its reads are to be tracked, and are not yet.
  // `last_waiter`: see Waiters::Hold. `user`: as in Request. `server` outlives it.
  FollowUp(Server& server, const CommandRow& row, Args args, uint8_t db, bool remembers,
           uint64_t last_waiter, std::string_view user);

  bool empty() const { return traced_ == 0 && !reads_since_.has_value() && awaited_.empty(); }
  // What its script is to trace, as bits of ScriptTrace.
  uint8_t traced() const { return traced_; }
  // No other command of the connection may be in flight beside it.
  bool runs_alone() const { return !awaited_.empty() || (traced_ & ScriptTrace::kCommands) != 0; }

  // Returns the reply without its trace.
  std::string_view OnReply(std::string_view reply);
  void Run(Client& client, uint64_t now_ms);

 private:
  void UseTrace(const ScriptTrace& trace);
  void LogDenials(const ScriptTrace& trace, const Client& client, uint64_t now_ms);

  Server& server_;
  const uint64_t last_waiter_;
  uint8_t traced_ = 0;
  std::string user_;                     // if denials are traced
  std::optional<uint64_t> reads_since_;  // Tracking::changes
  // By the command's arguments, unless a trace knows better.
  std::vector<std::string> reads_;
  std::vector<Waiters::Key> awaited_;
  std::optional<ScriptTrace> trace_;
};

}  // namespace kindred

#endif  // KINDRED_SESSION_FOLLOW_UP_H_
