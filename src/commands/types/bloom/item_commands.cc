// The commands that make a Bloom filter, add items and look for them.
#include <algorithm>
#include <optional>
#include <string>

#include "bloom/bloom_chain.h"
#include "bloom/bloom_families.h"
#include "bloom/bloom_rows.h"
#include "collection/arguments.h"
#include "collection/command_keys.h"
#include "command/handler_tools.h"

namespace kindred {
namespace {

// How a filter is to be made. The defaults and bounds are Redis's.
struct BloomOptions {
  static constexpr double kErrorCap = 0.25;
  static constexpr int64_t kCapacityMax = int64_t{1} << 30;
  static constexpr int64_t kExpansionMax = 32768;

  double error = 0.01;
  int64_t capacity = 100;
  int64_t expansion = 2;  // 0: it does not scale
  bool scales = true;
  bool may_create = true;

  void SetError(std::string_view text, std::string_view malformed, std::string_view out_of_range) {
    const std::optional<long double> number = ParseLongDouble(text);
    if (!number.has_value()) Fail(malformed);
    if (*number <= 0 || *number >= 1) Fail(out_of_range);
    // Not the long double: rounding twice could change the filter's size.
    error = std::min(std::strtod(std::string(text).c_str(), nullptr), kErrorCap);
  }
  void SetCapacity(std::string_view text, std::string_view malformed,
                   std::string_view out_of_range) {
    capacity = IntegerArgument(text, malformed);
    if (capacity < 1 || capacity > kCapacityMax) Fail(out_of_range);
  }
  void SetExpansion(std::string_view text, std::string_view malformed,
                    std::string_view out_of_range) {
    expansion = IntegerArgument(text, malformed);
    if (expansion < 0 || expansion > kExpansionMax) Fail(out_of_range);
  }

  BloomChain Create(CommandKey& key) const {
    const auto layout =
        BloomLayout::Make(static_cast<uint64_t>(capacity), error, static_cast<uint32_t>(expansion),
                          scales && expansion > 0);
    if (!layout.has_value()) Fail("ERR could not create filter: it would have more than 8 GiB");
    return {key.Replace(Kind::kBloom), *layout};
  }
};

void BfReserve(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 7) Fail(WrongArity("bf.reserve"));
  BloomOptions options;
  options.SetError(args[2], "ERR bad error rate",
                   "ERR error rate must be in the range (0.000000, 1.000000)");
  options.SetCapacity(args[3], "ERR bad capacity",
                      "ERR capacity must be in the range [1, 1073741824]");
  options.scales = std::ranges::none_of(
      args.subspan(4), [](std::string_view word) { return SameWord(word, "nonscaling"); });
  for (size_t i = 4; i < args.size(); ++i) {
    if (!SameWord(args[i], "expansion")) continue;
    if (++i == args.size()) Fail("ERR no expansion");
    if (IntegerArgument(args[i], "ERR bad expansion") != 0 && !options.scales)
      Fail("Nonscaling filters cannot expand");
    options.SetExpansion(args[i], "ERR bad expansion",
                         "ERR expansion must be in the range [0, 32768]");
  }
  if (keys[0].Find(Kind::kBloom) != nullptr) Fail("ERR item exists");
  options.Create(keys[0]);
  keys[0].Notify(kBloomEvent, "bf.reserve");
  reply.Simple("OK");
}

// Writes a reply for each item, up to the first that finds the filter full. Returns how many.
size_t AddItems(CommandKeys& keys, const BloomOptions& options, Args items, ReplyWriter& reply) {
  using Added = BloomChain::Added;
  CommandKey& key = keys[0];
  Collection* const found = key.Find(Kind::kBloom);
  if (found == nullptr && !options.may_create) Fail(kNoBloomFilter);
  BloomChain filter = found != nullptr ? BloomChain(*found) : options.Create(key);
  filter.CheckPageLimit(items, keys.call().pages->page_bytes());
  filter.Prepare(items.size());
  size_t replies = 0;
  bool is_full = false, has_added = false;
  ForEachElement(items.size(), [&](size_t i) {
    if (is_full) return;
    const Added added = filter.Add(items[i]);
    ++replies;
    is_full = added == Added::kFull;
    has_added = has_added || added == Added::kYes;
    if (is_full) return reply.Error("ERR non scaling filter is full");
    if (added == Added::kCannotGrow) return reply.Error("ERR problem inserting into filter");
    reply.Bool(added == Added::kYes);
  });
  if (!has_added) return replies;
  filter.Save();
  key.Notify(kBloomEvent, "bf.add");
  return replies;
}

void AddManyItems(CommandKeys& keys, const BloomOptions& options, Args items, ReplyWriter& reply) {
  std::string replies;
  ReplyWriter each(&replies, reply.protocol());
  reply.Array(AddItems(keys, options, items, each));
  reply.Raw(replies);
}

void BfAdd(CommandKeys& keys, Args args, ReplyWriter& reply) {
  AddItems(keys, {}, args.subspan(2), reply);
}

void BfMadd(CommandKeys& keys, Args args, ReplyWriter& reply) {
  AddManyItems(keys, {}, args.subspan(2), reply);
}

void BfInsert(CommandKeys& keys, Args args, ReplyWriter& reply) {
  BloomOptions options;
  size_t i = 1;
  const auto next = [&] {
    if (++i == args.size()) Fail(WrongArity("bf.insert"));
    return args[i];
  };
  for (std::string_view word = next(); !SameWord(word, "items"); word = next()) {
    if (SameWord(word, "error")) {
      options.SetError(next(), "Bad error rate", "Bad error rate");
    } else if (SameWord(word, "capacity")) {
      options.SetCapacity(next(), "Bad capacity", "Bad capacity");
    } else if (SameWord(word, "expansion")) {
      options.SetExpansion(next(), "Bad expansion", "Bad expansion");
    } else if (SameWord(word, "nocreate")) {
      options.may_create = false;
    } else if (SameWord(word, "nonscaling")) {
      options.scales = false;
    } else {
      Fail("Unknown argument received");
    }
  }
  next();
  AddManyItems(keys, options, args.subspan(i), reply);
}

// As in Redis, a key of another type has no items.
void BfExists(CommandKeys& keys, Args args, ReplyWriter& reply) {
  keys[0].CountLookup();
  std::optional<BloomChain> filter;
  if (keys[0].value() != nullptr && keys[0].value()->kind == Kind::kBloom)
    filter.emplace(*keys[0].Find(Kind::kBloom)).Prepare(args.size() - 2);
  ForEachElement(args.size() - 2, [&](size_t i) {
    reply.Bool(filter.has_value() && filter->MayContain(args[2 + i]));
  });
}

void BfMexists(CommandKeys& keys, Args args, ReplyWriter& reply) {
  reply.Array(args.size() - 2);
  BfExists(keys, args, reply);
}

constexpr CommandRow kBloomItemRows[] = {
    BloomRow({.name = "bf.reserve",
              .arity = -4,
              .flags = kFlagWrite | kFlagFast,
              .run = Run<BfReserve>,
              .summary = "Makes an empty Bloom filter with a given error rate and capacity.",
              .complexity = "O(1)",
              .arguments = "key error_rate:double capacity:integer [EXPANSION expansion:integer] "
                           "[NONSCALING]"}),
    BloomRow({.name = "bf.add",
              .arity = 3,
              .flags = kFlagWrite,
              .run = Run<BfAdd>,
              .summary = "Puts an item into a Bloom filter, which is made if it is missing.",
              .arguments = "key item"}),
    BloomRow({.name = "bf.madd",
              .arity = -3,
              .flags = kFlagWrite,
              .run = Run<BfMadd>,
              .summary = "Is BF.ADD for several items.",
              .arguments = "key item..."}),
    BloomRow({.name = "bf.insert",
              .arity = -4,
              .flags = kFlagWrite,
              .run = Run<BfInsert>,
              .summary = "Is BF.MADD with the options of BF.RESERVE for a missing filter.",
              .arguments = "key [CAPACITY capacity:integer] [ERROR error:double] [EXPANSION "
                           "expansion:integer] [NOCREATE] [NONSCALING] ITEMS item..."}),
    BloomRow({.name = "bf.exists",
              .arity = 3,
              .run = Run<BfExists>,
              .summary = "Tells whether an item may be in a Bloom filter.",
              .arguments = "key item"}),
    BloomRow({.name = "bf.mexists",
              .arity = -3,
              .run = Run<BfMexists>,
              .summary = "Is BF.EXISTS for several items.",
              .arguments = "key item..."}),
};

}  // namespace

std::span<const CommandRow> BloomItemCommands() { return kBloomItemRows; }

}  // namespace kindred
