// MULTI, EXEC, DISCARD, WATCH, UNWATCH. WATCH and EXEC take several steps, which the session runs
// (session_transaction.cc).
#include "clients/session_errors.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "session/session.h"
#include "session/transaction.h"

namespace kindred {
namespace {

void Multi(Session& session, Args, ReplyWriter& reply, uint64_t) {
  if (session.transaction().open) return reply.Error(kNestedMulti);
  session.OpenTransaction();
  reply.Simple("OK");
}

void Discard(Session& session, Args, ReplyWriter& reply, uint64_t) {
  if (!session.transaction().open) return reply.Error(kDiscardWithoutMulti);
  session.EndTransaction();
  reply.Simple("OK");
}

// Within a transaction it comes too late for what is watched already.
void Unwatch(Session& session, Args, ReplyWriter& reply, uint64_t) {
  if (!session.transaction().running) session.EndTransaction();
  reply.Simple("OK");
}

constexpr uint32_t kAlways = kFlagNoScript | kFlagLoading | kFlagStale;
constexpr uint32_t kQuick = kAlways | kFlagFast | kFlagAllowBusy;

constexpr SessionCommand kTransactionCommands[] = {
    {.row = {.name = "multi",
             .arity = 1,
             .flags = kQuick,
             .acl = kAclTransaction,
             .summary = "Queues the following commands until EXEC.",
             .since = "1.2.0",
             .group = "transactions",
             .complexity = "O(1)"},
     .run = Multi,
     .may_overtake = true,
     .not_queued = true},
    {.row = {.name = "exec",
             .arity = 1,
             .flags = kAlways | kFlagSkipSlowlog,
             .acl = kAclTransaction,
             .summary = "Runs the commands queued since MULTI as one atomic step.",
             .since = "1.2.0",
             .group = "transactions",
             .complexity = "The sum of the queued commands"},
     .may_overtake = true,
     .not_queued = true},
    {.row = {.name = "discard",
             .arity = 1,
             .flags = kQuick,
             .acl = kAclTransaction,
             .summary = "Drops the commands queued since MULTI.",
             .since = "2.0.0",
             .group = "transactions",
             .complexity = "O(N) for N queued commands"},
     .run = Discard,
     .may_overtake = true,
     .not_queued = true},
    {.row = {.name = "watch",
             .arity = -2,
             .flags = kQuick,
             .acl = kAclTransaction,
             .keys = kAllKeys,
             .key_use = kKeyReadOnly,
             .summary = "Makes the next EXEC fail if any of these keys is written first.",
             .since = "2.2.0",
             .group = "transactions",
             .complexity = "O(N) for N keys",
             .arguments = "key..."},
     .after_all = true,
     .not_queued = true},
    {.row = {.name = "unwatch",
             .arity = 1,
             .flags = kQuick,
             .acl = kAclTransaction,
             .summary = "Cancels every WATCH of the caller.",
             .since = "2.2.0",
             .group = "transactions",
             .complexity = "O(1)"},
     .run = Unwatch,
     .may_overtake = true},
};

}  // namespace

std::span<const SessionCommand> TransactionCommands() { return kTransactionCommands; }

}  // namespace kindred
