// XCFGSET and XIDMPRECORD of Redis 8.6: what a stream remembers of its idempotent producers.
#include <optional>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "streams/producers.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"

namespace kindred {
namespace {

Stream ExistingStream(CommandKey& key) {
  const std::optional<Stream> stream = FindStream(key);
  if (!stream.has_value()) Fail(kNoSuchKey);
  return *stream;
}

void ParseProducerLimit(std::string_view text, std::string_view name, uint64_t max,
                        std::string_view unit, std::optional<uint64_t>* limit) {
  if (limit->has_value()) Fail(fmt::format("ERR {} specified multiple times", name));
  *limit = ClampedArgument(text);
  if (*limit < 1U || *limit > max)
    Fail(fmt::format("ERR {} must be between 1 and {} {}", name, max, unit));
}

void Xcfgset(CommandKeys& keys, Args args, ReplyWriter& reply) {
  Producers producers(ExistingStream(keys[0]), WallTimeMs(keys.call()));
  if (args.size() == 2) Fail("ERR At least one parameter must be specified");
  std::optional<uint64_t> duration_s, size_max;
  for (size_t i = 2; i < args.size(); i += 2) {
    if (i + 1 < args.size() && SameWord(args[i], "idmp-duration")) {
      ParseProducerLimit(args[i + 1], "IDMP-DURATION", Producers::kDurationSecondsMax, "seconds",
                         &duration_s);
    } else if (i + 1 < args.size() && SameWord(args[i], "idmp-maxsize")) {
      ParseProducerLimit(args[i + 1], "IDMP-MAXSIZE", Producers::kSizeMax, "entries", &size_max);
    } else {
      Fail(kSyntax);
    }
  }
  Producers::State state = producers.state();
  state.duration_s = duration_s.value_or(state.duration_s);
  state.size_max = size_max.value_or(state.size_max);
  if (state != producers.state()) producers.ForgetAll();
  producers.SetState(state);
  reply.Simple("OK");
}

void Xidmprecord(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const StreamId id = IdArgument(args[4]);
  if (args[2].empty()) Fail("ERR producer ID must be non-empty");
  if (args[3].empty()) Fail("ERR idempotent ID must be non-empty");
  const Stream stream = ExistingStream(keys[0]);
  if (!stream.Contains(id)) Fail("ERR No such message in stream");
  Producers producers(stream, WallTimeMs(keys.call()));
  const std::optional<StreamId> known = producers.Find(args[2], args[3]);
  if (known.value_or(id) != id)
    Fail("ERR IID already exists for this producer with a different stream ID");
  if (!known.has_value()) producers.Add(args[2], args[3], id);
  reply.Simple("OK");
}

constexpr CommandRow kStreamProducerRows[] = {
    {.name = "xcfgset",
     .arity = -2,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Xcfgset>,
     .summary = "Sets how long a stream remembers its producers' messages, and how many.",
     .since = "8.6.0",
     .group = "stream",
     .complexity = "O(M) for M remembered messages, which a change forgets",
     .arguments = "key [IDMP-DURATION seconds] [IDMP-MAXSIZE count]"},
    {.name = "xidmprecord",
     .arity = 5,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Xidmprecord>,
     .summary = "Notes which producer's message an entry is, as an AOF of Redis does.",
     .since = "8.6.2",
     .group = "stream",
     .complexity = "O(log N)",
     .arguments = "key pid iid stream-id",
     .is_internal = true},
};

}  // namespace

std::span<const CommandRow> StreamProducerCommands() { return kStreamProducerRows; }

}  // namespace kindred
