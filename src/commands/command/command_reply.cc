#include "command/command_reply.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "command/acl_categories.h"
#include "command/argument_docs.h"
#include "resp/errors.h"

namespace kindred {
namespace {

struct BitName {
  uint32_t bit;
  std::string_view name;
};

// In the order in which Redis tells them.
constexpr BitName kFlagNames[] = {
    {kFlagWrite, "write"},
    {kFlagReadonly, "readonly"},
    {kFlagDenyOom, "denyoom"},
    {kFlagAdmin, "admin"},
    {kFlagPubsub, "pubsub"},
    {kFlagNoScript, "noscript"},
    {kFlagBlocking, "blocking"},
    {kFlagLoading, "loading"},
    {kFlagStale, "stale"},
    {kFlagSkipMonitor, "skip_monitor"},
    {kFlagSkipSlowlog, "skip_slowlog"},
    {kFlagFast, "fast"},
    {kFlagNoAuth, "no_auth"},
    {kFlagNoAsyncLoading, "no_async_loading"},
    {kFlagNoMulti, "no_multi"},
    {kFlagNoMandatoryKeys, "no_mandatory_keys"},
    {kFlagMovableKeys, "movablekeys"},
    {kFlagAllowBusy, "allow_busy"},
};

// Of a shard's channel, which has a slot like a key, but is none.
constexpr uint32_t kNotKey = 1u << 31;

constexpr BitName kKeyUseNames[] = {
    {kKeyReadOnly, "RO"},   {kKeyReadWrite, "RW"},  {kKeyOverwrite, "OW"},
    {kKeyRemove, "RM"},     {kKeyAccess, "access"}, {kKeyUpdate, "update"},
    {kKeyInsert, "insert"}, {kKeyDelete, "delete"}, {kKeyVariable, "variable_flags"},
    {kNotKey, "not_key"},
};

// `names`: BitNames, or others that have a bit and a name.
void WriteBits(uint32_t bits, const auto& names, ReplyWriter& reply) {
  const auto set = [bits](const auto& name) { return (bits & name.bit) != 0; };
  reply.Set(static_cast<size_t>(std::count_if(std::begin(names), std::end(names), set)));
  for (const auto& name : names) {
    if (set(name)) reply.Simple(name.name);
  }
}

void WriteTips(std::string_view tips, ReplyWriter& reply) {
  const auto words = std::count(tips.begin(), tips.end(), ' ') + (tips.empty() ? 0 : 1);
  reply.Set(static_cast<size_t>(words));
  while (!tips.empty()) {
    const std::string_view tip = tips.substr(0, tips.find(' '));
    reply.Bulk(tip);
    tips.remove_prefix(std::min(tip.size() + 1, tips.size()));
  }
}

void WriteText(std::string_view field, std::string_view text, ReplyWriter& reply) {
  reply.Bulk(field);
  reply.Bulk(text);
}

void WriteNumber(std::string_view field, int64_t number, ReplyWriter& reply) {
  reply.Bulk(field);
  reply.Integer(number);
}

// One key specification: where to begin, and which keys follow, in the two steps of Redis 7.
struct KeySpec {
  KeyPositions keys;  // kNoKeys: clients have to ask COMMAND GETKEYS
  uint32_t use = 0;
  std::string_view notes = {};
  std::string_view keyword = {};  // the keys follow it; it is looked for from `keys.first` on
  int limit = 0;                  // 2: only the first half of the arguments are keys
};

constexpr KeyPositions CountedAt(int at) { return {at + 1, -1, 1, at}; }

constexpr KeySpec StreamsFrom(int at) {
  return {{at, -1, 1}, kKeyReadOnly | kKeyAccess, {}, "STREAMS", 2};
}

constexpr KeySpec DestinationFrom(int at, std::string_view keyword) {
  return {{at, at, 1}, kKeyOverwrite | kKeyUpdate, {}, keyword};
}

constexpr KeySpec kOperandsAt1 = {CountedAt(1), kKeyReadOnly | kKeyAccess};
constexpr KeySpec kOperandsAt2 = {CountedAt(2), kKeyReadOnly | kKeyAccess};
constexpr KeySpec kSortPatterns = {kNoKeys, kKeyReadOnly | kKeyAccess,
                                   "The keys that BY and GET name depend on the elements"};

// The keys that a row's `keys` cannot tell, and its `find_keys` finds.
constexpr std::pair<std::string_view, KeySpec> kMovableKeySpecs[] = {
    {"bzmpop", {CountedAt(2), kKeyReadWrite | kKeyAccess | kKeyDelete}},
    {"georadius", DestinationFrom(6, "STORE")},
    {"georadius", DestinationFrom(6, "STOREDIST")},
    {"georadiusbymember", DestinationFrom(5, "STORE")},
    {"georadiusbymember", DestinationFrom(5, "STOREDIST")},
    {"migrate", {{-2, -1, 1}, kKeyReadWrite | kKeyAccess | kKeyDelete, {}, "KEYS"}},
    {"sort", kSortPatterns},
    {"sort", {kNoKeys, kKeyOverwrite | kKeyUpdate, "STORE may stand anywhere among the options"}},
    {"sort_ro", kSortPatterns},
    {"xread", StreamsFrom(1)},
    {"xreadgroup", StreamsFrom(4)},
    {"zdiff", kOperandsAt1},
    {"zdiffstore", kOperandsAt2},
    {"zinter", kOperandsAt1},
    {"zintercard", kOperandsAt1},
    {"zinterstore", kOperandsAt2},
    {"zmpop", {CountedAt(1), kKeyReadWrite | kKeyAccess | kKeyDelete}},
    {"zunion", kOperandsAt1},
    {"zunionstore", kOperandsAt2},
};

std::vector<KeySpec> KeySpecsOf(const CommandRow& row) {
  std::vector<KeySpec> specs;
  const KeyPositions keys = row.keys;
  if (row.rest_use != 0 && row.find_keys == nullptr) {
    specs.push_back({{keys.first, keys.first, 1}, row.key_use, row.key_notes});
    specs.push_back({{keys.first + keys.step, keys.last, keys.step}, row.rest_use});
  } else if (keys.first != 0) {
    specs.push_back({keys, row.key_use, row.key_notes});
  }
  for (const auto& [name, spec] : kMovableKeySpecs) {
    if (name == row.name) specs.push_back(spec);
  }
  return specs;
}

// The map of that many fields is to follow.
void WriteSearchStep(std::string_view step, std::string_view type, size_t fields,
                     ReplyWriter& reply) {
  reply.Bulk(step);
  reply.Map(2);
  WriteText("type", type, reply);
  reply.Bulk("spec");
  reply.Map(fields);
}

void WriteBeginSearch(const KeySpec& spec, ReplyWriter& reply) {
  if (spec.keys.first == 0) return WriteSearchStep("begin_search", "unknown", 0, reply);
  if (spec.keyword.empty()) {
    WriteSearchStep("begin_search", "index", 1, reply);
    return WriteNumber("index", spec.keys.count_at != 0 ? spec.keys.count_at : spec.keys.first,
                       reply);
  }
  WriteSearchStep("begin_search", "keyword", 2, reply);
  WriteText("keyword", spec.keyword, reply);
  WriteNumber("startfrom", spec.keys.first, reply);
}

// The last key is told relative to the first unless it is counted from the end.
void WriteFindKeys(const KeySpec& spec, ReplyWriter& reply) {
  const KeyPositions keys = spec.keys;
  if (keys.first == 0) return WriteSearchStep("find_keys", "unknown", 0, reply);
  if (keys.count_at != 0) {
    WriteSearchStep("find_keys", "keynum", 3, reply);
    WriteNumber("keynumidx", 0, reply);
    WriteNumber("firstkey", keys.first - keys.count_at, reply);
    return WriteNumber("keystep", keys.step, reply);
  }
  WriteSearchStep("find_keys", "range", 3, reply);
  WriteNumber("lastkey", keys.last < 0 ? keys.last : keys.last - keys.first, reply);
  WriteNumber("keystep", keys.step, reply);
  WriteNumber("limit", spec.limit, reply);
}

void WriteKeySpec(const KeySpec& spec, ReplyWriter& reply) {
  reply.Map(spec.notes.empty() ? 3 : 4);
  if (!spec.notes.empty()) WriteText("notes", spec.notes, reply);
  reply.Bulk("flags");
  WriteBits(spec.use, kKeyUseNames, reply);
  WriteBeginSearch(spec, reply);
  WriteFindKeys(spec, reply);
}

// What has a slot: keys, or a shard's channels.
KeyPositions RoutedBy(const CommandRow& row) {
  if (row.keys.count_at != 0) return kNoKeys;  // they move
  return (row.channel_use & kChannelShard) != 0 ? row.channels : row.keys;
}

void WriteKeySpecs(const CommandRow& row, ReplyWriter& reply) {
  if ((row.channel_use & kChannelShard) != 0) {
    reply.Set(1);
    return WriteKeySpec({row.channels, kNotKey}, reply);
  }
  const std::vector<KeySpec> specs = KeySpecsOf(row);
  reply.Set(specs.size());
  for (const KeySpec& spec : specs) WriteKeySpec(spec, reply);
}

using Fields = std::vector<std::pair<std::string_view, std::string_view>>;

void AddUnlessEmpty(std::string_view field, std::string_view text, Fields* fields) {
  if (!text.empty()) fields->emplace_back(field, text);
}

void WriteDocs(const CommandTable& table, const CommandRow& row, ReplyWriter& reply) {
  Fields before = {{"summary", row.summary}, {"since", row.since}, {"group", row.group}};
  AddUnlessEmpty("complexity", row.complexity, &before);
  Fields after;
  AddUnlessEmpty("deprecated_since", row.deprecated_since, &after);
  AddUnlessEmpty("replaced_by", row.replaced_by, &after);
  const bool deprecated = !row.deprecated_since.empty();
  const int doc_flags = deprecated + row.is_internal;
  const bool has_arguments = !row.arguments.empty();
  const std::vector<const CommandRow*> subcommands = table.SubcommandsOf(row);

  reply.Map(before.size() + (doc_flags > 0) + after.size() + has_arguments + !subcommands.empty());
  for (const auto& [field, text] : before) WriteText(field, text, reply);
  if (doc_flags > 0) {
    reply.Bulk("doc_flags");
    reply.Set(doc_flags);
    if (deprecated) reply.Simple("deprecated");
    if (row.is_internal) reply.Simple("syscmd");
  }
  for (const auto& [field, text] : after) WriteText(field, text, reply);
  if (has_arguments) {
    reply.Bulk("arguments");
    WriteArgumentDocs(ParseArgumentDocs(row.arguments), static_cast<int>(KeySpecsOf(row).size()),
                      reply);
  }
  if (!subcommands.empty()) {
    reply.Bulk("subcommands");
    WriteCommandDocs(table, subcommands, reply);
  }
}

}  // namespace

void WriteCommandInfo(const CommandTable& table, const CommandRow& row, ReplyWriter& reply) {
  reply.Array(10);
  reply.Bulk(row.name);
  reply.Integer(row.arity);
  WriteBits(row.flags, kFlagNames, reply);
  const KeyPositions routed = RoutedBy(row);
  reply.Integer(routed.first);
  reply.Integer(routed.last);
  reply.Integer(routed.step);
  WriteBits(AclCategoriesOf(row), AclCategoryNames(), reply);
  WriteTips(row.tips, reply);
  WriteKeySpecs(row, reply);
  const std::vector<const CommandRow*> subcommands = table.SubcommandsOf(row);
  if (subcommands.empty()) {
    reply.Set(0);
    return;
  }
  reply.Array(subcommands.size());
  for (const CommandRow* subcommand : subcommands) WriteCommandInfo(table, *subcommand, reply);
}

void WriteCommandDocs(const CommandTable& table, std::span<const CommandRow* const> rows,
                      ReplyWriter& reply) {
  reply.Map(rows.size());
  for (const CommandRow* row : rows) {
    reply.Bulk(row->name);
    WriteDocs(table, *row, reply);
  }
}

void WriteKeys(const CommandTable& table, Args args, bool with_use, ReplyWriter& reply) {
  const CommandRow* row = table.Find(args[0]);
  if (row != nullptr && args.size() > 1 && !table.SubcommandsOf(*row).empty()) {
    row = table.FindSubcommand(row->name, args[1]);
  }
  if (row == nullptr) return reply.Error(kGetKeysUnknown);
  if (KeySpecsOf(*row).empty()) return reply.Error(kGetKeysNoKeys);
  if (!row->ArityFits(args.size())) return reply.Error(kGetKeysArity);
  const KeyRange keys = NamedKeysOf(*row, args);
  const bool may_be_none = (row->flags & kFlagNoMandatoryKeys) != 0;
  if (keys.count == 0 && !may_be_none) return reply.Error(kGetKeysArguments);
  reply.Array(keys.count);
  for (size_t i = 0; i < keys.count; ++i) {
    if (with_use) reply.Array(2);
    reply.Bulk(args[keys.At(i)]);
    if (with_use) WriteBits(KeyUseOf(*row, args, i), kKeyUseNames, reply);
  }
}

}  // namespace kindred
