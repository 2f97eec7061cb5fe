#include <string>
#include <utility>
#include <vector>

#include "collection/command_keys.h"
#include "command/handler_tools.h"
#include "hyperloglog/hyperloglog.h"
#include "hyperloglog/hyperloglog_families.h"
#include "hyperloglog/sparse.h"
#include "strings/edit_string.h"

namespace kindred {
namespace {

constexpr std::string_view kPfdebugNoKey = "ERR The specified key does not exist";
constexpr std::string_view kPfdebugNotSparse = "ERR HLL encoding is not sparse";

// A key that does not exist has an empty one.
HyperLogLog HyperLogLogOf(const CommandKey& key) {
  if (key.value() == nullptr) return HyperLogLog();
  if (key.value()->kind != Kind::kString) Fail(kWrongType);
  return HyperLogLog(key.value()->payload);
}

HyperLogLog ReadHyperLogLog(CommandKey& key) {
  key.CountLookup();
  return HyperLogLogOf(key);
}

// Of a long string only the bytes that differ are written.
void StoreHyperLogLog(CommandKey& key, std::string bytes) {
  const ValueView* const old = key.value();
  Value next = {Kind::kString, old != nullptr ? old->expires_ms : kNever, std::move(bytes)};
  key.Take(old != nullptr ? EditString(*old, std::move(next)) : Change::Put(std::move(next)));
}

void Pfadd(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const HyperLogLog old = HyperLogLogOf(keys[0]);
  std::vector<HllRegister> added;
  added.reserve(args.size() - 2);
  for (const std::string_view element : args.subspan(2)) added.push_back(HllRegisterOf(element));
  if (keys[0].value() != nullptr && old.Covers(added)) return reply.Integer(0);
  StoreHyperLogLog(keys[0], old.With(added));
  keys[0].Notify('$', "pfadd");
  reply.Integer(1);
}

void Pfcount(CommandKeys& keys, Args, ReplyWriter& reply) {
  if (keys.size() == 1) return reply.Integer(ReadHyperLogLog(keys[0]).Count());
  HllRegisters all = {};
  for (size_t i = 0; i < keys.size(); ++i) ReadHyperLogLog(keys[i]).MergeInto(all);
  reply.Integer(EstimateCardinality(all));
}

void Pfmerge(CommandKeys& keys, Args, ReplyWriter& reply) {
  HllRegisters all = {};
  bool has_dense = false;
  for (size_t i = 0; i < keys.size(); ++i) {
    const HyperLogLog source = ReadHyperLogLog(keys[i]);
    source.MergeInto(all);
    has_dense = has_dense || source.is_dense();
  }
  std::vector<HllRegister> used;
  for (uint16_t index = 0; !has_dense && index < kHllRegisters; ++index) {
    if (all[index] != 0) used.push_back({index, all[index]});
  }
  const HyperLogLog old = HyperLogLogOf(keys[0]);
  StoreHyperLogLog(keys[0], has_dense ? old.DenseWith(all) : old.With(used));
  keys[0].Notify('$', "pfadd");
  reply.Simple("OK");
}

void ReplyHllRegisters(const HllRegisters& all, ReplyWriter& reply) {
  reply.Array(all.size());
  for (const uint8_t value : all) reply.Integer(value);
}

void Pfdebug(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (keys[0].value() == nullptr) Fail(kPfdebugNoKey);
  const HyperLogLog counter = HyperLogLogOf(keys[0]);
  if (SameWord(args[1], "encoding")) return reply.Simple(counter.is_dense() ? "dense" : "sparse");
  if (SameWord(args[1], "decode")) {
    if (counter.is_dense()) Fail(kPfdebugNotSparse);
    return reply.Bulk(DescribeSparse(counter.body()));
  }
  const bool wants_registers = SameWord(args[1], "getreg");
  if (!wants_registers && !SameWord(args[1], "todense"))
    Fail("ERR Unknown PFDEBUG subcommand '" + std::string(args[1]) + "'");
  HllRegisters all = {};
  counter.MergeInto(all);
  wants_registers ? ReplyHllRegisters(all, reply) : reply.Integer(counter.is_dense() ? 0 : 1);
  // GETREG makes it dense too, as in Redis.
  if (!counter.is_dense()) StoreHyperLogLog(keys[0], counter.DenseWith(all));
}

constexpr CommandRow kHyperLogLogRows[] = {
    {.name = "pfadd",
     .arity = -2,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection,
     .acl = kAclHyperLogLog,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .run = Run<Pfadd>,
     .summary = "Counts elements in a HyperLogLog, which is created if needed.",
     .since = "2.8.9",
     .group = "hyperloglog",
     .complexity = "O(1) for each element",
     .arguments = "key [element]..."},
    {.name = "pfcount",
     .arity = -2,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclHyperLogLog,
     .keys = kAllKeys,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<Pfcount>,
     .summary = "Estimates how many different elements one or more HyperLogLogs have counted.",
     .since = "2.8.9",
     .group = "hyperloglog",
     .complexity = "O(N) for N keys",
     .arguments = "key..."},
    {.name = "pfmerge",
     .arity = -2,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclHyperLogLog,
     .keys = kAllKeys,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyInsert,
     .rest_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<Pfmerge>,
     .summary = "Adds to a HyperLogLog what others have counted.",
     .since = "2.8.9",
     .group = "hyperloglog",
     .complexity = "O(N) for N keys",
     .arguments = "destkey:key [sourcekey:key]..."},
    {.name = "pfdebug",
     .arity = 3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagAdmin | kFlagCollection,
     .acl = kAclHyperLogLog,
     .keys = {2, 2, 1},
     .key_use = kKeyReadWrite | kKeyAccess,
     .kind = RowKind::kWrite,
     .run = Run<Pfdebug>,
     .summary = "Shows or changes how a HyperLogLog is encoded.",
     .since = "2.8.9",
     .group = "hyperloglog",
     .complexity = "O(1)",
     .arguments = "subcommand key",
     .is_internal = true},
};

}  // namespace

std::span<const CommandRow> HyperLogLogCommands() { return kHyperLogLogRows; }

}  // namespace kindred
