// The commands that describe a Bloom filter, and that copy it in chunks.
#include <algorithm>
#include <optional>
#include <string>

#include "bloom/bloom_chain.h"
#include "bloom/bloom_families.h"
#include "bloom/bloom_rows.h"
#include "collection/arguments.h"
#include "collection/command_keys.h"
#include "command/handler_tools.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr size_t kDumpedChunkBytes = size_t{1} << 20;
constexpr size_t kLoadedBytesPerStep = 128;
// Redis counts its structures in a filter's size.
constexpr uint64_t kChainBytes = 32, kChainLinkBytes = 64;

BloomChain ReadBloomFilter(CommandKey& key) {
  Collection* const collection = key.Read(Kind::kBloom);
  if (collection == nullptr) Fail(kNoBloomFilter);
  return BloomChain(*collection);
}

void BfInfo(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 3) Fail(WrongArity("bf.info"));
  const BloomLayout layout = ReadBloomFilter(keys[0]).layout();
  struct Field {
    std::string_view option, name;
    std::optional<uint64_t> number;
  };
  const Field fields[] = {
      {"capacity", "Capacity", layout.Sum(&BloomLink::capacity)},
      {"size", "Size",
       kChainBytes + kChainLinkBytes * layout.links.size() + layout.Sum(&BloomLink::bytes)},
      {"filters", "Number of filters", layout.links.size()},
      {"items", "Number of items inserted", layout.Sum(&BloomLink::items)},
      {"expansion", "Expansion rate",
       layout.scales() ? std::optional<uint64_t>(layout.expansion) : std::nullopt}};
  const auto is_wanted = [&](const Field& field) {
    return args.size() == 2 || SameWord(args[2], field.option);
  };
  const auto count = static_cast<size_t>(std::ranges::count_if(fields, is_wanted));
  if (count == 0) Fail("Invalid information value");
  const bool has_names = count > 1 || reply.protocol() == 3;
  has_names ? reply.Map(count) : reply.Array(1);
  for (const Field& field : fields) {
    if (!is_wanted(field)) continue;
    if (has_names) reply.Simple(field.name);
    field.number.has_value() ? reply.Integer(static_cast<int64_t>(*field.number)) : reply.Nil();
  }
}

void BfCard(CommandKeys& keys, Args, ReplyWriter& reply) {
  Collection* const collection = keys[0].Read(Kind::kBloom);
  if (collection == nullptr) return reply.Integer(0);
  reply.Integer(static_cast<int64_t>(BloomChain(*collection).layout().Sum(&BloomLink::items)));
}

void BfDebug(CommandKeys& keys, Args, ReplyWriter& reply) {
  const BloomLayout layout = ReadBloomFilter(keys[0]).layout();
  reply.Array(1 + layout.links.size());
  reply.Bulk(fmt::format("size:{}", layout.Sum(&BloomLink::items)));
  for (const BloomLink& link : layout.links) {
    reply.Bulk(fmt::format("bytes:{} bits:{} hashes:{} hashwidth:{} capacity:{} size:{} ratio:{:g}",
                           link.bytes, 8 * link.bytes, link.hashes,
                           (layout.options & BloomLayout::kWideHashes) != 0 ? 64 : 32,
                           link.capacity, link.items, link.error));
  }
}

// An iterator is one more than the offset at which its chunk ends. Redis loads no chunk that
// reaches into a second link.
void BfScandump(CommandKeys& keys, Args args, ReplyWriter& reply) {
  BloomChain filter = ReadBloomFilter(keys[0]);
  const int64_t iterator = IntegerArgument(args[2], "Second argument must be numeric");
  std::string chunk = iterator == 0 ? filter.layout().Encode() : "";
  const uint64_t offset = static_cast<uint64_t>(iterator) - 1;
  uint64_t end = 0;
  for (const BloomLink& link : filter.layout().links) {
    end += link.bytes;
    if (offset >= end) continue;
    filter.bits().Read(offset, std::min(end - offset, kDumpedChunkBytes), &chunk);
    break;
  }
  reply.Array(2);
  reply.Integer(iterator == 0 ? 1 : chunk.empty() ? 0 : iterator + std::ssize(chunk));
  reply.Bulk(chunk);
}

void BfLoadchunk(CommandKeys& keys, Args args, ReplyWriter& reply) {
  constexpr std::string_view kBadData = "ERR received bad data";
  const int64_t iterator = IntegerArgument(args[2], "ERR Second argument must be numeric");
  const std::string_view chunk = args[3];
  if (Collection* const found = keys[0].Find(Kind::kBloom)) {
    BloomChain filter(*found);
    if (iterator <= 0 || iterator < std::ssize(chunk)) Fail(kBadData);
    const uint64_t offset = static_cast<uint64_t>(iterator) - chunk.size() - 1;
    const uint64_t bytes = filter.layout().Sum(&BloomLink::bytes);
    if (offset >= bytes) Fail("ERR invalid offset - no link found");
    if (chunk.size() > bytes - offset) Fail("ERR invalid chunk - Too big for current filter");
    found->Spend(chunk.size() / kLoadedBytesPerStep);
    if (!chunk.empty()) filter.bits().Write(offset, chunk);
  } else {
    if (iterator != 1) Fail(kNoBloomFilter);
    const std::optional<BloomLayout> layout = BloomLayout::Decode(chunk);
    if (!layout.has_value()) Fail(kBadData);
    keys[0].Replace(Kind::kBloom).header() = layout->Encode();
  }
  keys[0].Notify(kBloomEvent, "bf.loadchunk");
  reply.Simple("OK");
}

constexpr CommandRow kBloomInfoRows[] = {
    BloomRow({.name = "bf.info",
              .arity = -2,
              .run = Run<BfInfo>,
              .summary = "Tells a Bloom filter's capacity, size and number of items.",
              .complexity = "O(1)",
              .arguments = "key [field=CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION]"}),
    BloomRow({.name = "bf.card",
              .arity = 2,
              .run = Run<BfCard>,
              .summary = "Tells how many items a Bloom filter has taken as new.",
              .complexity = "O(1)",
              .arguments = "key"}),
    BloomRow({.name = "bf.debug",
              .arity = 2,
              .run = Run<BfDebug>,
              .summary = "Describes each of the plain filters that a Bloom filter consists of.",
              .complexity = "O(1)",
              .arguments = "key"}),
    BloomRow({.name = "bf.scandump",
              .arity = 3,
              .run = Run<BfScandump>,
              .summary = "Reads the next chunk of a Bloom filter, for BF.LOADCHUNK.",
              .complexity = "O(N) for a chunk of N bytes",
              .arguments = "key iterator:integer"}),
    BloomRow({.name = "bf.loadchunk",
              .arity = 4,
              .flags = kFlagWrite,
              .run = Run<BfLoadchunk>,
              .summary = "Writes a chunk that BF.SCANDUMP has read.",
              .complexity = "O(N) for a chunk of N bytes",
              .arguments = "key iterator:integer data"}),
};

}  // namespace

std::span<const CommandRow> BloomInfoCommands() { return kBloomInfoRows; }

}  // namespace kindred
