// The commands that set, count up and remove the fields of a hash.
#include <cmath>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/number.h"
#include "collection/arguments.h"
#include "hashes/field_arguments.h"
#include "hashes/hash_rows.h"
#include "resp/errors.h"

namespace kindred {
namespace {

// Each name once, with the last of its values.
std::vector<Hash::Field> DistinctFields(Args pairs) {
  absl::flat_hash_map<std::string_view, size_t> places;
  std::vector<Hash::Field> fields;
  for (size_t i = 0; i < pairs.size(); i += 2) {
    const auto [place, is_new] = places.try_emplace(pairs[i], fields.size());
    if (is_new) fields.emplace_back();
    fields[place->second] = {pairs[i], pairs[i + 1]};
  }
  return fields;
}

// Returns how many are new.
int64_t SetFields(CommandKeys& keys, Args args) {
  if (args.size() % 2 != 0) Fail(WrongArity(keys.call().row->name));
  const Args pairs = args.subspan(2);
  Hash hash = FindOrCreateHash(keys);
  keys[0].Notify('h', "hset");
  if (hash.ranks() == 0 && pairs.size() / 2 > Hash::kListpackFieldsMax) {
    hash.Fill(DistinctFields(pairs));
    return static_cast<int64_t>(hash.size());
  }
  int64_t added = 0;
  ForEachElement(pairs.size() / 2, [&](size_t i) {
    added += hash.Put({pairs[2 * i], pairs[2 * i + 1]});
  });
  return added;
}

void Hset(CommandKeys& keys, Args args, ReplyWriter& reply) {
  reply.Integer(SetFields(keys, args));
}

void Hmset(CommandKeys& keys, Args args, ReplyWriter& reply) {
  SetFields(keys, args);
  reply.Simple("OK");
}

void Hsetnx(CommandKeys& keys, Args args, ReplyWriter& reply) {
  Hash hash = FindOrCreateHash(keys);
  if (hash.Find(args[2]).has_value()) return reply.Integer(0);
  hash.Put({args[2], args[3]});
  keys[0].Notify('h', "hset");
  reply.Integer(1);
}

void Hdel(CommandKeys& keys, Args args, ReplyWriter& reply) {
  std::optional<Hash> hash = FindHash(keys);
  if (!hash.has_value()) return reply.Integer(0);
  int64_t removed = 0;
  ForEachElement(args.size() - 2, [&](size_t i) { removed += hash->Remove(args[2 + i]); });
  if (removed > 0) keys[0].Notify('h', "hdel");
  reply.Integer(removed);
}

void Hgetdel(CommandKeys& keys, Args args, ReplyWriter& reply) {
  std::optional<Hash> hash = FindHash(keys);
  const Args names = FieldNamesArgument(args);
  bool has_removed = false;
  reply.Array(names.size());
  ForEachElement(names.size(), [&](size_t i) {
    ReplyWithField(FindField(hash, names[i]), reply);
    if (hash.has_value() && hash->Remove(names[i])) has_removed = true;
  });
  if (has_removed) keys[0].Notify('h', "hdel");
}

// A missing field counts as 0, and counting leaves the expiry as it was.
Hash::Field CounterField(Hash& hash, std::string_view name) {
  return hash.Find(name).value_or(Hash::Field{name, "0"});
}

void Hincrby(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const int64_t increment = IntegerArgument(args[3]);
  Hash hash = FindOrCreateHash(keys);
  const Hash::Field old = CounterField(hash, args[2]);
  int64_t number = IntegerArgument(old.value, "ERR hash value is not an integer");
  if (__builtin_add_overflow(number, increment, &number)) Fail(kOverflow);
  hash.Put({old.name, std::to_string(number), old.expires_ms});
  keys[0].Notify('h', "hincrby");
  reply.Integer(number);
}

void Hincrbyfloat(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const std::optional<long double> increment = ParseLongDouble(args[3]);
  if (!increment.has_value()) Fail(kNotFloat);
  if (!std::isfinite(*increment)) Fail("ERR value is NaN or Infinity");
  Hash hash = FindOrCreateHash(keys);
  const Hash::Field old = CounterField(hash, args[2]);
  const std::optional<long double> number = ParseLongDouble(old.value);
  if (!number.has_value()) Fail("ERR hash value is not a float");
  if (!std::isfinite(*number + *increment)) Fail(kNanOrInfinity);
  const std::string sum = FormatLongDouble(*number + *increment);
  hash.Put({old.name, sum, old.expires_ms});
  keys[0].Notify('h', "hincrbyfloat");
  reply.Bulk(sum);
}

constexpr CommandRow kHashWriteRows[] = {
    HashRow({.name = "hset",
             .arity = -4,
             .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
             .key_use = kKeyReadWrite | kKeyUpdate,
             .run = Run<Hset>,
             .blind = WithAnyArguments,
             .summary = "Writes fields of a hash, which is created if necessary.",
             .since = "2.0.0",
             .complexity = "O(log N) for each field",
             .arguments = "key data={field value}..."}),
    HashRow({.name = "hmset",
             .arity = -4,
             .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
             .key_use = kKeyReadWrite | kKeyUpdate,
             .run = Run<Hmset>,
             .blind = WithAnyArguments,
             .summary = "Writes fields of a hash like HSET, but replies OK.",
             .since = "2.0.0",
             .complexity = "O(log N) for each field",
             .arguments = "key data={field value}...",
             .deprecated_since = "4.0.0",
             .replaced_by = "`HSET`"}),
    HashRow({.name = "hsetnx",
             .arity = 4,
             .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
             .key_use = kKeyReadWrite | kKeyInsert,
             .run = Run<Hsetnx>,
             .summary = "Writes a field of a hash unless it exists.",
             .since = "2.0.0",
             .complexity = "O(log N)",
             .arguments = "key field value"}),
    HashRow({.name = "hdel",
             .arity = -3,
             .flags = kFlagWrite | kFlagFast,
             .key_use = kKeyReadWrite | kKeyDelete,
             .run = Run<Hdel>,
             .blind = WithAnyArguments,
             .summary = "Removes fields from a hash. An empty hash is deleted.",
             .since = "2.0.0",
             .complexity = "O(log N) for each field",
             .arguments = "key field..."}),
    HashRow({.name = "hgetdel",
             .arity = -5,
             .flags = kFlagWrite | kFlagFast,
             .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
             .run = Run<Hgetdel>,
             .summary = "Reads fields of a hash and removes them.",
             .since = "8.0.0",
             .complexity = "O(log N) for each field",
             .arguments = "key fields=FIELDS {numfields:integer field...}"}),
    HashRow({.name = "hincrby",
             .arity = 4,
             .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
             .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
             .run = Run<Hincrby>,
             .summary = "Adds an integer to a field of a hash. A missing field counts as 0.",
             .since = "2.0.0",
             .complexity = "O(log N)",
             .arguments = "key field increment:integer"}),
    HashRow({.name = "hincrbyfloat",
             .arity = 4,
             .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
             .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
             .run = Run<Hincrbyfloat>,
             .summary =
                 "Adds a floating point number to a field of a hash. A missing field counts as 0.",
             .since = "2.6.0",
             .complexity = "O(log N)",
             .arguments = "key field increment:double"}),
};

}  // namespace

std::span<const CommandRow> HashWriteCommands() { return kHashWriteRows; }

}  // namespace kindred
