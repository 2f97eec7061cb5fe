// The commands that look up and list the fields of a hash.
#include <string>
#include <vector>

#include "collection/arguments.h"
#include "hashes/hash_rows.h"

namespace kindred {
namespace {

std::optional<Hash::Field> ReadField(CommandKeys& keys, std::string_view name) {
  std::optional<Hash> hash = ReadHash(keys);
  return FindField(hash, name);
}

void Hget(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ReplyWithField(ReadField(keys, args[2]), reply);
}

void Hexists(CommandKeys& keys, Args args, ReplyWriter& reply) {
  reply.Integer(ReadField(keys, args[2]).has_value());
}

void Hstrlen(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const std::optional<Hash::Field> field = ReadField(keys, args[2]);
  reply.Integer(field.has_value() ? static_cast<int64_t>(field->value.size()) : 0);
}

void Hmget(CommandKeys& keys, Args args, ReplyWriter& reply) {
  std::optional<Hash> hash = ReadHash(keys);
  const Args names = args.subspan(2);
  reply.Array(names.size());
  ForEachElement(names.size(), [&](size_t i) { ReplyWithField(FindField(hash, names[i]), reply); });
}

void Hlen(CommandKeys& keys, Args, ReplyWriter& reply) {
  std::optional<Hash> hash = ReadHash(keys);
  reply.Integer(hash.has_value() ? static_cast<int64_t>(hash->size()) : 0);
}

template <bool kNames, bool kValues>
void ListFields(CommandKeys& keys, Args, ReplyWriter& reply) {
  std::optional<Hash> hash = ReadHash(keys);
  const uint64_t size = hash.has_value() ? hash->size() : 0;
  (kNames && kValues) ? reply.Map(size) : reply.Array(size);
  if (size == 0) return;
  uint64_t told = 0;
  hash->ForEach([&](const Hash::Field& field) {
    if (kNames) reply.Bulk(field.name);
    if (kValues) reply.Bulk(field.value);
    ++told;
  });
  if (told != size) FailAsDamaged();
}

void Hscan(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ElementScan scan(args);
  uint64_t next = 0;
  std::vector<std::string_view> words;
  if (std::optional<Hash> hash = ReadHash(keys)) {
    scan.ParseOptions(args, "novalues");
    next = hash->Scan(scan.cursor, scan.count, [&](const Hash::Field& field) {
      if (!scan.Matches(field.name)) return;
      words.push_back(field.name);
      if (scan.has_values) words.push_back(field.value);
    });
  }
  reply.Array(2);
  reply.Bulk(std::to_string(next));
  reply.Array(words.size());
  for (std::string_view word : words) reply.Bulk(word);
}

constexpr CommandRow ListFieldsRow(std::string_view name, DraftHandler run,
                                   std::string_view summary) {
  return HashRow({.name = name,
                  .arity = 2,
                  .flags = kFlagReadonly,
                  .key_use = kKeyReadOnly | kKeyAccess,
                  .run = run,
                  .summary = summary,
                  .since = "2.0.0",
                  .complexity = "O(N)",
                  .arguments = "key",
                  .tips = "nondeterministic_output_order"});
}

constexpr CommandRow kHashReadRows[] = {
    HashRow({.name = "hget",
             .arity = 3,
             .flags = kFlagReadonly | kFlagFast,
             .key_use = kKeyReadOnly | kKeyAccess,
             .run = Run<Hget>,
             .summary = "Reads one field of a hash.",
             .since = "2.0.0",
             .complexity = "O(log N)",
             .arguments = "key field"}),
    HashRow({.name = "hmget",
             .arity = -3,
             .flags = kFlagReadonly | kFlagFast,
             .key_use = kKeyReadOnly | kKeyAccess,
             .run = Run<Hmget>,
             .summary = "Reads several fields of a hash.",
             .since = "2.0.0",
             .complexity = "O(log N) for each field",
             .arguments = "key field..."}),
    HashRow({.name = "hexists",
             .arity = 3,
             .flags = kFlagReadonly | kFlagFast,
             .key_use = kKeyReadOnly,
             .run = Run<Hexists>,
             .summary = "Tells whether a hash has a field.",
             .since = "2.0.0",
             .complexity = "O(log N)",
             .arguments = "key field"}),
    HashRow({.name = "hstrlen",
             .arity = 3,
             .flags = kFlagReadonly | kFlagFast,
             .key_use = kKeyReadOnly,
             .run = Run<Hstrlen>,
             .summary = "Tells how many bytes the value of a field has.",
             .since = "3.2.0",
             .complexity = "O(log N)",
             .arguments = "key field"}),
    HashRow({.name = "hlen",
             .arity = 2,
             .flags = kFlagReadonly | kFlagFast,
             .key_use = kKeyReadOnly,
             .run = Run<Hlen>,
             .summary = "Tells how many fields a hash has.",
             .since = "2.0.0",
             .complexity = "O(1)",
             .arguments = "key"}),
    ListFieldsRow("hkeys", Run<ListFields<true, false>>, "Lists the names of a hash's fields."),
    ListFieldsRow("hvals", Run<ListFields<false, true>>, "Lists the values of a hash's fields."),
    ListFieldsRow("hgetall", Run<ListFields<true, true>>,
                  "Lists the fields of a hash with their values."),
    HashRow({.name = "hscan",
             .arity = -3,
             .flags = kFlagReadonly,
             .key_use = kKeyReadOnly | kKeyAccess,
             .run = Run<Hscan>,
             .summary = "Lists the fields of a hash, a few with each call.",
             .since = "2.8.0",
             .complexity = "O(log N + count) for each call",
             .arguments = "key cursor [MATCH pattern] [COUNT count] [NOVALUES]",
             .tips = "nondeterministic_output"}),
};

}  // namespace

std::span<const CommandRow> HashReadCommands() { return kHashReadRows; }

}  // namespace kindred
