#include "command/handler_tools.h"
#include "command/scan_options.h"
#include "keys/key_families.h"

namespace kindred {
namespace {

bool CheckScan(Args args, ReplyWriter& reply) {
  ScanOptions options;
  return ParseScan(args, &options, reply);
}

// Both modes are the same here: a flush is one watermark, and what lies below it goes away in the
// background.
bool CheckFlush(Args args, ReplyWriter& reply) {
  if (args.size() == 1) return true;
  if (args.size() == 2 && (SameWord(args[1], "async") || SameWord(args[1], "sync"))) return true;
  reply.Error(kSyntax);
  return false;
}

constexpr CommandRow kKeyspaceRows[] = {
    {.name = "scan",
     .arity = -2,
     .flags = kFlagReadonly,
     .acl = kAclKeyspace,
     .kind = RowKind::kKeyspace,
     .check = CheckScan,
     .summary = "Lists a database's keys, a few with each call.",
     .since = "2.8.0",
     .group = "generic",
     .complexity = "O(count) for each call, on a majority of the replicas",
     .arguments = "cursor [MATCH pattern] [COUNT count] [TYPE type]",
     .tips = "nondeterministic_output request_policy:special"},
    {.name = "keys",
     .arity = 2,
     .flags = kFlagReadonly,
     .acl = kAclKeyspace | kAclDangerous,
     .kind = RowKind::kKeyspace,
     .summary = "Searches the whole database with a glob pattern, in one reply.",
     .since = "1.0.0",
     .group = "generic",
     .complexity = "O(N) for N stored keys, on a majority of the replicas",
     .arguments = "pattern",
     .tips = "request_policy:all_shards nondeterministic_output_order"},
    {.name = "randomkey",
     .arity = 1,
     .flags = kFlagReadonly,
     .acl = kAclKeyspace,
     .kind = RowKind::kKeyspace,
     .summary = "Picks one of the existing keys by chance.",
     .since = "1.0.0",
     .group = "generic",
     .complexity = "O(1)",
     .tips = "request_policy:all_shards nondeterministic_output"},
    {.name = "dbsize",
     .arity = 1,
     .flags = kFlagReadonly | kFlagFast,
     .acl = kAclKeyspace,
     .kind = RowKind::kKeyspace,
     .summary = "Tells how many keys the selected database holds.",
     .since = "1.0.0",
     .group = "server",
     .complexity = "O(1)",
     .tips = "request_policy:all_shards response_policy:agg_sum"},
    {.name = "flushdb",
     .arity = -1,
     .flags = kFlagWrite,
     .acl = kAclKeyspace | kAclDangerous,
     .kind = RowKind::kKeyspace,
     .check = CheckFlush,
     .summary = "Empties the selected database on all nodes.",
     .since = "1.0.0",
     .group = "server",
     .complexity = "O(N) for N keys in this database",
     .arguments = "[flush-type=ASYNC|SYNC]",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "flushall",
     .arity = -1,
     .flags = kFlagWrite,
     .acl = kAclKeyspace | kAclDangerous,
     .kind = RowKind::kKeyspace,
     .check = CheckFlush,
     .summary = "Empties every database of the cluster.",
     .since = "1.0.0",
     .group = "server",
     .complexity = "O(N) for N stored keys",
     .arguments = "[flush-type=ASYNC|SYNC]",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
};

}  // namespace

std::span<const CommandRow> KeyspaceCommands() { return kKeyspaceRows; }

}  // namespace kindred
