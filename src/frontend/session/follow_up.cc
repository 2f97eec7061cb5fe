#include "session/follow_up.h"

#include <utility>

#include "command/unblocking.h"
#include "script/eval_commands.h"
#include "session/server.h"

namespace kindred {
namespace {

std::vector<Waiters::Key> AwaitedKeysOf(const Waiters& waiters, const CommandRow& row, Args args,
                                        uint8_t db, uint64_t last_waiter) {
  if (MayUnblockAllClients(row)) return waiters.Awaited(waiters.AllKeys(), last_waiter);
  const bool changes_db = row.db_of_key != nullptr || row.name == "move";
  const KeyRange range = KeysOf(row, args);
  std::vector<Waiters::Key> keys;
  keys.reserve(range.count);
  for (size_t i = 0; i < range.count; ++i)
    keys.push_back({std::string(args[range.At(i)]), changes_db ? Waiters::kAnyDb : db});
  return waiters.Awaited(std::move(keys), last_waiter);
}

}  // namespace

bool FindsKeysToRead(const CommandRow& row) { return IsClientScript(row) || row.name == "sort_ro"; }

FollowUp::FollowUp(Server& server, const CommandRow& row, Args args, uint8_t db, bool remembers,
                   uint64_t last_waiter, std::string_view user)
    : server_(server), last_waiter_(last_waiter) {
  const bool is_script = IsClientScript(row), only_reads = (row.flags & kFlagReadonly) != 0;
  if (is_script && server.monitors().any()) traced_ |= ScriptTrace::kCommands;
  if (is_script && !user.empty()) {
    traced_ |= ScriptTrace::kDenials;
    user_ = Acl::NameOfRequest(user);
  }
  if (remembers && (is_script || only_reads)) {
    if (FindsKeysToRead(row)) traced_ |= ScriptTrace::kReads;
    reads_since_ = server.tracking().changes();
    const KeyRange range = KeysOf(row, args);
    for (size_t i = 0; i < range.count; ++i) reads_.emplace_back(args[range.At(i)]);
  }
  if (server.waiters().any() && (is_script ? !only_reads : MayUnblockClients(row))) {
    if (is_script) traced_ |= ScriptTrace::kWrites;
    awaited_ = AwaitedKeysOf(server.waiters(), row, args, db, last_waiter);
  }
}

std::string_view FollowUp::OnReply(std::string_view reply) {
  trace_ = ScriptTrace::Take(&reply);
  if (trace_.has_value()) {
    UseTrace(*trace_);
  } else if (reply.starts_with('-')) {
    reads_.clear();
    awaited_.clear();
  }
  return reply;
}

// In a transaction it has what any of the commands has asked for.
void FollowUp::UseTrace(const ScriptTrace& trace) {
  reads_.assign(trace.reads().begin(), trace.reads().end());
  if ((traced_ & ScriptTrace::kWrites) == 0) return;
  awaited_.clear();
  for (const auto& [db, key] : trace.writes()) awaited_.push_back({key, db});
  if (trace.lacks_keys()) awaited_ = server_.waiters().AllKeys();
}

void FollowUp::LogDenials(const ScriptTrace& trace, const Client& client, uint64_t now_ms) {
  for (const ScriptTrace::Denial& denial : trace.denials()) {
    if (denial.reason >= kAclReasons) continue;  // of a later release
    server_.LogDenied({.reason = static_cast<AclReason>(denial.reason),
                       .context = "lua",
                       .object = denial.object,
                       .user = user_,
                       .client = server_.clients().Line(client, now_ms),
                       .count = denial.count},
                      now_ms);
    const bool is_command = static_cast<AclReason>(denial.reason) == AclReason::kCommand;
    const CommandRow* row = is_command ? server_.commands().FindFullName(denial.object) : nullptr;
    if (row == nullptr || server_.AuditOf(*row) == nullptr) continue;
    AuditRecord record = server_.AuditRecordOf(client, row->name);
    record.user = user_;
    record.within = "script";
    record.End("-NOPERM");
    server_.audit_log().Add(record);
  }
}

void FollowUp::Run(Client& client, uint64_t now_ms) {
  if (trace_.has_value() && (traced_ & ScriptTrace::kDenials) != 0)
    LogDenials(*trace_, client, now_ms);
  if (trace_.has_value() && (traced_ & ScriptTrace::kCommands) != 0) {
    for (const ScriptTrace::Command& command : trace_->commands()) {
      const std::vector<std::string_view> args(command.args.begin(), command.args.end());
      server_.monitors().FeedFromScript(args, command.db, server_.host().WallUs());
    }
  }
  if (reads_since_.has_value()) {
    server_.tracking().RememberSince(client, reads_, *reads_since_);
    if (trace_.has_value() && trace_->lacks_keys()) server_.tracking().InvalidateAll(client);
  }
  if (!awaited_.empty()) server_.waiters().Hold(&client, awaited_, last_waiter_);
}

}  // namespace kindred
