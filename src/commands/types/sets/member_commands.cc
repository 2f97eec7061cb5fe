// The commands that add, remove, look up and list the members of a set.
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "collection/arguments.h"
#include "collection/command_keys.h"
#include "sets/set.h"
#include "sets/set_rows.h"

namespace kindred {
namespace {

std::vector<std::string_view> WithoutRepeats(Args members) {
  absl::flat_hash_set<std::string_view> seen;
  std::vector<std::string_view> distinct;
  for (std::string_view member : members) {
    if (seen.insert(member).second) distinct.push_back(member);
  }
  return distinct;
}

void Sadd(CommandKeys& keys, Args args, ReplyWriter& reply) {
  Set set(keys[0].FindOrCreate(Kind::kSet));
  const Args members = args.subspan(2);
  const uint64_t size_before = set.size();
  // Otherwise to add a member that is there writes nothing, as in Redis.
  const Call& call = keys.call();
  const bool renews = call.unguarded_dot.time != 0 || (call.is_replica_away && call.may_block);
  if (size_before == 0 && members.size() > Set::kIntsetMembersMax) {
    set.Fill(WithoutRepeats(members));
  } else {
    ForEachElement(members.size(),
                   [&](size_t i) { renews ? set.Renew(members[i]) : set.Add(members[i]); });
  }
  if (set.size() > size_before) keys[0].Notify('s', "sadd");
  reply.Integer(static_cast<int64_t>(set.size() - size_before));
}

void Srem(CommandKeys& keys, Args args, ReplyWriter& reply) {
  Collection* const found = keys[0].Find(Kind::kSet);
  if (found == nullptr) return reply.Integer(0);
  Set set(*found);
  int64_t removed = 0;
  ForEachElement(args.size() - 2, [&](size_t i) { removed += set.Remove(args[2 + i]); });
  if (removed > 0) keys[0].Notify('s', "srem");
  reply.Integer(removed);
}

void Smove(CommandKeys& keys, Args args, ReplyWriter& reply) {
  CommandKey& source = keys[0];
  CommandKey& destination = keys[1];
  Collection* const found = source.Find(Kind::kSet);
  if (found == nullptr) return reply.Integer(0);
  Set from(*found);
  if (destination.Find(Kind::kSet) == found) return reply.Integer(from.Has(args[3]));
  if (!from.Remove(args[3])) return reply.Integer(0);
  source.Notify('s', "srem");
  // The source's deletion is told before the destination's events.
  source.tells_deletion = false;
  if (from.size() == 0) source.Notify('g', "del");
  if (Set(destination.FindOrCreate(Kind::kSet)).Add(args[3])) destination.Notify('s', "sadd");
  reply.Integer(1);
}

void Sismember(CommandKeys& keys, Args args, ReplyWriter& reply) {
  Collection* const found = keys[0].Read(Kind::kSet);
  reply.Integer(found != nullptr && Set(*found).Has(args[2]));
}

void Smismember(CommandKeys& keys, Args args, ReplyWriter& reply) {
  Collection* const found = keys[0].Read(Kind::kSet);
  const Args members = args.subspan(2);
  reply.Array(members.size());
  ForEachElement(members.size(),
                 [&](size_t i) { reply.Integer(found != nullptr && Set(*found).Has(members[i])); });
}

void Scard(CommandKeys& keys, Args, ReplyWriter& reply) {
  Collection* const found = keys[0].Read(Kind::kSet);
  reply.Integer(found != nullptr ? static_cast<int64_t>(Set(*found).size()) : 0);
}

void Smembers(CommandKeys& keys, Args, ReplyWriter& reply) {
  Collection* const found = keys[0].Read(Kind::kSet);
  if (found == nullptr) return reply.Set(0);
  Set set(*found);
  reply.Set(set.size());
  set.ForEach([&](std::string_view member) { reply.Bulk(member); });
}

void Sscan(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ElementScan scan(args);
  uint64_t next = 0;
  std::vector<std::string_view> members;
  if (Collection* const found = keys[0].Read(Kind::kSet)) {
    scan.ParseOptions(args);
    next = Set(*found).Scan(scan.cursor, scan.count, [&](std::string_view member) {
      if (scan.Matches(member)) members.push_back(member);
    });
  }
  reply.Array(2);
  reply.Bulk(std::to_string(next));
  reply.Array(members.size());
  for (std::string_view member : members) reply.Bulk(member);
}

constexpr CommandRow kSetMemberRows[] = {
    SetTypeRow({.name = "sadd",
                .arity = -3,
                .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagHandsOver,
                .key_use = kKeyReadWrite | kKeyInsert,
                .run = Run<Sadd>,
                .blind = WithAnyArguments,
                .summary = "Puts members into a set, and counts those that are new.",
                .since = "1.0.0",
                .complexity = "O(log N) for each member",
                .arguments = "key member..."}),
    SetTypeRow({.name = "srem",
                .arity = -3,
                .flags = kFlagWrite | kFlagFast,
                .key_use = kKeyReadWrite | kKeyDelete,
                .run = Run<Srem>,
                .blind = WithAnyArguments,
                .summary = "Takes the named members out of a set, and counts those that it had.",
                .since = "1.0.0",
                .complexity = "O(log N) for each member",
                .arguments = "key member..."}),
    SetTypeRow({.name = "smove",
                .arity = 4,
                .flags = kFlagWrite | kFlagFast,
                .keys = {1, 2, 1},
                .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
                .rest_use = kKeyReadWrite | kKeyInsert,
                .run = Run<Smove>,
                .summary = "Transfers a member between two sets, atomically.",
                .since = "1.0.0",
                .complexity = "O(log N)",
                .arguments = "source:key destination:key member"}),
    SetTypeRow({.name = "sismember",
                .arity = 3,
                .flags = kFlagReadonly | kFlagFast,
                .key_use = kKeyReadOnly,
                .run = Run<Sismember>,
                .summary = "Tells whether a set has a member.",
                .since = "1.0.0",
                .complexity = "O(log N)",
                .arguments = "key member"}),
    SetTypeRow({.name = "smismember",
                .arity = -3,
                .flags = kFlagReadonly | kFlagFast,
                .key_use = kKeyReadOnly | kKeyAccess,
                .run = Run<Smismember>,
                .summary = "Tells for each of several members whether a set has it.",
                .since = "6.2.0",
                .complexity = "O(log N) for each member",
                .arguments = "key member..."}),
    SetTypeRow({.name = "scard",
                .arity = 2,
                .flags = kFlagReadonly | kFlagFast,
                .key_use = kKeyReadOnly,
                .run = Run<Scard>,
                .summary = "Tells how many members a set has.",
                .since = "1.0.0",
                .complexity = "O(1)",
                .arguments = "key"}),
    SetTypeRow({.name = "smembers",
                .arity = 2,
                .flags = kFlagReadonly,
                .key_use = kKeyReadOnly | kKeyAccess,
                .run = Run<Smembers>,
                .summary = "Reads a whole set.",
                .since = "1.0.0",
                .complexity = "O(N)",
                .arguments = "key",
                .tips = "nondeterministic_output_order"}),
    SetTypeRow({.name = "sscan",
                .arity = -3,
                .flags = kFlagReadonly,
                .key_use = kKeyReadOnly | kKeyAccess,
                .run = Run<Sscan>,
                .summary = "Lists the members of a set, a few with each call.",
                .since = "2.8.0",
                .complexity = "O(log N + count) for each call",
                .arguments = "key cursor [MATCH pattern] [COUNT count]",
                .tips = "nondeterministic_output"}),
};

}  // namespace

std::span<const CommandRow> SetMemberCommands() { return kSetMemberRows; }

}  // namespace kindred
