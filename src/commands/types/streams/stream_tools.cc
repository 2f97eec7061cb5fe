#include "streams/stream_tools.h"

#include <algorithm>
#include <utility>

#include "fmt/format.h"

namespace kindred {
namespace {

bool IsExclusiveId(std::string_view text) { return text.size() > 1 && text.front() == '('; }

}  // namespace

StreamId IdArgument(std::string_view text, uint64_t missing_sequence) {
  const std::optional<StreamId> id = StreamId::Parse(text, missing_sequence);
  if (!id.has_value()) Fail("ERR Invalid stream ID specified as stream command argument");
  return *id;
}

std::vector<StreamId> IdArguments(Args texts) {
  std::vector<StreamId> ids;
  ids.reserve(texts.size());
  for (const std::string_view text : texts) ids.push_back(IdArgument(text));
  return ids;
}

StreamId IdOrExtremeArgument(std::string_view text, uint64_t missing_sequence) {
  if (text == "-") return {};
  return text == "+" ? kStreamIdMax : IdArgument(text, missing_sequence);
}

StreamId StartIdArgument(std::string_view text) {
  if (!IsExclusiveId(text)) return IdOrExtremeArgument(text);
  const std::optional<StreamId> id = IdArgument(text.substr(1)).Next();
  if (!id.has_value()) Fail("ERR invalid start ID for the interval");
  return *id;
}

StreamId EndIdArgument(std::string_view text) {
  if (!IsExclusiveId(text)) return IdOrExtremeArgument(text, UINT64_MAX);
  const std::optional<StreamId> id = IdArgument(text.substr(1), UINT64_MAX).Previous();
  if (!id.has_value()) Fail("ERR invalid end ID for the interval");
  return *id;
}

uint64_t ClampedArgument(std::string_view text, std::string_view error) {
  return static_cast<uint64_t>(std::max<int64_t>(IntegerArgument(text, error), 0));
}

std::optional<Stream> FindStream(CommandKey& key) {
  Collection* const collection = key.Find(Kind::kStream);
  if (collection == nullptr) return std::nullopt;
  return Stream(*collection);
}

std::optional<Stream> ReadStream(CommandKey& key) {
  key.CountLookup();
  return FindStream(key);
}

ConsumerGroup GroupOfKey(CommandKey& key, std::string_view name, std::string_view error_end) {
  if (const std::optional<Stream> stream = FindStream(key)) {
    if (std::optional<ConsumerGroup> group = ConsumerGroup::Find(*stream, name)) {
      return *std::move(group);
    }
  }
  Fail(fmt::format("NOGROUP No such key '{}' or consumer group '{}'{}", QuotedPrefix(key.name()),
                   QuotedPrefix(name), error_end));
}

ConsumerGroup GroupOfStream(Stream stream, std::string_view key, std::string_view name) {
  std::optional<ConsumerGroup> group = ConsumerGroup::Find(stream, name);
  if (group.has_value()) return *std::move(group);
  Fail(fmt::format("NOGROUP No such consumer group '{}' for key name '{}'", QuotedPrefix(name),
                   QuotedPrefix(key)));
}

StreamConsumer FindOrCreateConsumer(CommandKey& key, ConsumerGroup& group, std::string_view name,
                                    uint64_t now_ms) {
  std::optional<StreamConsumer> found = group.FindConsumer(name);
  if (found.has_value()) return *std::move(found);
  key.Notify(kStreamEvent, "xgroup-createconsumer");
  return group.CreateConsumer(name, now_ms);
}

void ReplyUnsigned(uint64_t number, ReplyWriter& reply) {
  reply.Integer(static_cast<int64_t>(number));
}

void ReplyEntry(const StreamEntry& entry, ReplyWriter& reply, size_t more) {
  const auto words = entry.Words();
  reply.Array(2 + more);
  reply.Bulk(entry.id.ToString());
  reply.Array(words.size());
  for (const std::string_view word : words) reply.Bulk(word);
}

void ReplyEntries(Stream stream, RankRange ranks, Tree::Order order, ReplyWriter& reply) {
  reply.Array(ranks.size());
  stream.Scan(ranks, order, [&](const StreamEntry& entry) { ReplyEntry(entry, reply); });
}

void FailAsMisusedSubcommand(std::string_view container, std::string_view subcommand) {
  Fail(fmt::format("ERR unknown subcommand or wrong number of arguments for '{}'. Try {} HELP.",
                   subcommand, container));
}

}  // namespace kindred
