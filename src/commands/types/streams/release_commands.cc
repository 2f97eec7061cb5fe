// XNACK of Redis 8.8: pending entries lose their consumer, and are the first to be claimed.
#include <optional>
#include <vector>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"

namespace kindred {
namespace {

struct XnackRequest {
  bool is_silent = false, is_fatal = false;
  bool is_forced = false;  // an entry that is not pending is released too
  std::optional<uint64_t> deliveries;
  std::vector<StreamId> ids;

  explicit XnackRequest(Args args)
      : is_silent(SameWord(args[3], "silent")), is_fatal(SameWord(args[3], "fatal")) {
    if (!is_silent && !is_fatal && !SameWord(args[3], "fail"))
      Fail("ERR mode must be SILENT, FAIL, or FATAL");
    Args texts;
    for (size_t i = 4; i < args.size(); ++i) {
      const bool has_value = i + 1 < args.size();
      if (has_value && SameWord(args[i], "ids")) {
        texts = CountedIds(args.subspan(i + 1));
        i += 1 + texts.size();
      } else if (has_value && SameWord(args[i], "retrycount")) {
        if (IntegerArgument(args[++i]) < 0) Fail("ERR Invalid RETRYCOUNT value, must be >= 0");
        deliveries = ClampedArgument(args[i]);
      } else if (SameWord(args[i], "force")) {
        is_forced = true;
      } else {
        Fail(fmt::format("ERR Unrecognized XNACK option '{}'", QuotedPrefix(args[i])));
      }
    }
    if (texts.empty()) Fail("ERR syntax error, expected IDS keyword");
    ids = IdArguments(texts);
  }

  static Args CountedIds(Args words) {
    constexpr std::string_view kBadCount = "ERR numids must be a positive integer";
    const uint64_t count = ClampedArgument(words[0], kBadCount);
    if (count == 0) Fail(kBadCount);
    if (count >= words.size()) Fail("ERR number of IDs doesn't match numids");
    return words.subspan(1, count);
  }

  uint64_t DeliveriesAfter(uint64_t before) const {
    return deliveries.value_or(is_fatal                  ? PendingEntry::kDeliveriesMax
                               : is_silent && before > 0 ? before - 1
                                                         : before);
  }
};

void Xnack(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const ConsumerGroup group = GroupOfKey(keys[0], args[2]);
  const XnackRequest request(args);
  PendingEntries pending = group.pending();
  int64_t released = 0;
  ForEachElement(request.ids.size(), [&](size_t i) {
    const StreamId id = request.ids[i];
    const std::optional<PendingEntry> entry = pending.Find(id);
    if (!entry.has_value() && !(request.is_forced && group.stream().Contains(id))) return;
    pending.Release(id, request.DeliveriesAfter(entry.has_value() ? entry->deliveries : 0));
    ++released;
  });
  reply.Integer(released);
}

constexpr CommandRow kStreamReleaseRows[] = {
    {.name = "xnack",
     .arity = -7,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Xnack>,
     .summary =
         "Takes pending entries from their consumer, so that another can claim them at once.",
     .since = "8.8.0",
     .group = "stream",
     .complexity = "O(log N) for each id",
     .arguments = "key group mode=<SILENT|FAIL|FATAL> ids=IDS {numids:integer id...} "
                  "[RETRYCOUNT count] [FORCE]"},
};

}  // namespace

std::span<const CommandRow> StreamReleaseCommands() { return kStreamReleaseRows; }

}  // namespace kindred
