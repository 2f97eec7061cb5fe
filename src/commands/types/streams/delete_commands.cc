// XDELEX and XACKDEL of Redis 8.2: deletions that heed the consumer groups.
#include <optional>
#include <vector>

#include "command/handler_tools.h"
#include "streams/entry_references.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"

namespace kindred {
namespace {

// What is told of each id.
enum class Deletion : int8_t { kNotFound = -1, kDone = 1, kRefused = 2 };

// [KEEPREF|DELREF|ACKED] IDS numids id...
struct DeletionRequest {
  ReferencePolicy policy = ReferencePolicy::kKeep;
  Args ids;

  explicit DeletionRequest(Args words) {
    bool has_policy = false;
    while (!words.empty()) {
      const std::optional<ReferencePolicy> named = ReferencePolicyNamed(words[0]);
      if (named.has_value() && !has_policy) {
        policy = *named;
        has_policy = true;
        words = words.subspan(1);
      } else {
        ids = IdsBlock(words);
        words = words.subspan(2 + ids.size());
      }
    }
    if (ids.empty()) Fail(kSyntax);
  }

  static Args IdsBlock(Args words) {
    constexpr std::string_view kBadCount = "ERR Number of IDs must be a positive integer";
    if (words.size() < 2 || !SameWord(words[0], "ids")) Fail(kSyntax);
    const uint64_t count = CountArgument(words[1], kBadCount);
    if (count == 0) Fail(kBadCount);
    if (count > words.size() - 2)
      Fail("ERR The `numids` parameter must match the number of arguments");
    return words.subspan(2, count);
  }
};

void ReplyNoneFound(const DeletionRequest& request, ReplyWriter& reply) {
  reply.Array(request.ids.size());
  for (size_t i = 0; i < request.ids.size(); ++i)
    reply.Integer(static_cast<int64_t>(Deletion::kNotFound));
}

// With `pending`, an id is found if it is pending there, and is acknowledged first.
void DeleteEntries(CommandKey& key, Stream stream, const DeletionRequest& request,
                   std::optional<PendingEntries> pending, ReplyWriter& reply) {
  const std::vector<StreamId> ids = IdArguments(request.ids);
  EntryReferences references(stream, request.policy);
  const uint64_t size = stream.size();
  const auto erase = [&](StreamId id) {
    if (pending.has_value() && !pending->Erase(id)) return Deletion::kNotFound;
    if (!references.Release(id)) return Deletion::kRefused;
    return stream.Delete(id) || pending.has_value() ? Deletion::kDone : Deletion::kNotFound;
  };
  reply.Array(ids.size());
  ForEachElement(ids.size(), [&](size_t i) { reply.Integer(static_cast<int64_t>(erase(ids[i]))); });
  if (stream.size() < size) key.Notify(kStreamEvent, "xdel");
}

void Xdelex(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const std::optional<Stream> stream = FindStream(keys[0]);
  const DeletionRequest request(args.subspan(2));
  if (!stream.has_value()) return ReplyNoneFound(request, reply);
  DeleteEntries(keys[0], *stream, request, std::nullopt, reply);
}

void Xackdel(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const std::optional<Stream> stream = ReadStream(keys[0]);
  const DeletionRequest request(args.subspan(3));
  if (!stream.has_value()) return ReplyNoneFound(request, reply);
  const std::optional<ConsumerGroup> group = ConsumerGroup::Find(*stream, args[2]);
  if (!group.has_value()) return ReplyNoneFound(request, reply);
  DeleteEntries(keys[0], *stream, request, group->pending(), reply);
}

constexpr CommandRow kStreamDeleteRows[] = {
    {.name = "xdelex",
     .arity = -5,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Xdelex>,
     .summary = "Deletes entries of a stream, and can spare those that a group still needs.",
     .since = "8.2.0",
     .group = "stream",
     .complexity = "O(log N) for each id, and with DELREF or ACKED for each group",
     .arguments = "key [condition=KEEPREF|DELREF|ACKED] ids=IDS {numids:integer id...}"},
    {.name = "xackdel",
     .arity = -6,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Xackdel>,
     .summary = "Acknowledges pending entries of a group, and deletes them as XDELEX does.",
     .since = "8.2.0",
     .group = "stream",
     .complexity = "O(log N) for each id, and with DELREF or ACKED for each group",
     .arguments = "key group [condition=KEEPREF|DELREF|ACKED] ids=IDS {numids:integer id...}"},
};

}  // namespace

std::span<const CommandRow> StreamDeleteCommands() { return kStreamDeleteRows; }

}  // namespace kindred
