// XCLAIM and XAUTOCLAIM: a consumer takes over pending entries. Both drop a pending entry that is
// no longer in the stream.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"
#include "tree/node.h"

namespace kindred {
namespace {

struct ClaimTerms {
  uint64_t idle_ms_min = 0;
  std::optional<uint64_t> delivery_ms;  // nothing: now
  std::optional<uint64_t> deliveries;   // nothing: one more, unless only ids are told
  bool is_forced = false;               // an entry that is not pending is claimed too
  bool tells_only_ids = false;
};

// The claims of one command.
class Claims {
 public:
  Claims(CommandKey& key, ConsumerGroup& group, std::string_view consumer, const ClaimTerms& terms,
         uint64_t now_ms)
      : group_(group),
        terms_(terms),
        now_ms_(now_ms),
        consumer_(FindOrCreateConsumer(key, group, consumer, now_ms)) {}

  size_t settled() const { return claimed_.size() + dropped_.size(); }

  void Try(StreamId id) {
    PendingEntries pending = group_.pending();
    if (!group_.stream().Contains(id)) {
      if (pending.Erase(id)) dropped_.push_back(id);
      return;
    }
    const std::optional<PendingEntry> old = pending.Find(id);
    if (old.has_value() ? old->IdleMs(now_ms_) < terms_.idle_ms_min : !terms_.is_forced) return;
    const PendingEntry before = old.value_or(PendingEntry());
    const uint64_t counted = terms_.tells_only_ids ? before.deliveries : before.NextDeliveries();
    pending.Put({id, consumer_.number, terms_.delivery_ms.value_or(now_ms_),
                 terms_.deliveries.value_or(counted)});
    claimed_.push_back(id);
  }

  void SaveConsumer() {
    consumer_.seen_ms = now_ms_;
    if (!claimed_.empty()) consumer_.active_ms = now_ms_;
    group_.SaveConsumer(consumer_);
  }

  void ReplyClaimed(ReplyWriter& reply) const {
    if (terms_.tells_only_ids) return ReplyIds(claimed_, reply);
    reply.Array(claimed_.size());
    ForEachElement(claimed_.size(), [&](size_t i) {
      const std::optional<StreamEntry> entry = group_.stream().Find(claimed_[i]);
      if (!entry.has_value()) FailAsDamaged();
      ReplyEntry(*entry, reply);
    });
  }

  void ReplyDropped(ReplyWriter& reply) const { ReplyIds(dropped_, reply); }

 private:
  static void ReplyIds(const std::vector<StreamId>& ids, ReplyWriter& reply) {
    reply.Array(ids.size());
    for (const StreamId id : ids) reply.Bulk(id.ToString());
  }

  ConsumerGroup& group_;
  const ClaimTerms terms_;
  const uint64_t now_ms_;
  StreamConsumer consumer_;
  std::vector<StreamId> claimed_, dropped_;
};

struct XclaimRequest {
  ClaimTerms terms;
  std::vector<StreamId> ids;
  StreamId last_id;

  XclaimRequest(Args args, uint64_t now_ms) {
    terms.idle_ms_min = ClampedArgument(args[4], "ERR Invalid min-idle-time argument for XCLAIM");
    size_t i = 5;
    for (; i < args.size(); ++i) {
      const std::optional<StreamId> id = StreamId::Parse(args[i]);
      if (!id.has_value()) break;
      ids.push_back(*id);
    }
    for (; i < args.size(); ++i) {
      if (SameWord(args[i], "force")) {
        terms.is_forced = true;
      } else if (SameWord(args[i], "justid")) {
        terms.tells_only_ids = true;
      } else if (i + 1 < args.size() && ParseOption(args[i], args[i + 1], now_ms)) {
        ++i;
      } else {
        Fail(fmt::format("ERR Unrecognized XCLAIM option '{}'", QuotedPrefix(args[i])));
      }
    }
  }

  // A delivery time in the future, or before 1970, counts as now: the client's clock may be off.
  bool ParseOption(std::string_view name, std::string_view value, uint64_t now_ms) {
    if (SameWord(name, "idle")) {
      const std::optional<uint64_t> ms = NumberUpTo(now_ms, "IDLE", value);
      terms.delivery_ms = now_ms - ms.value_or(0);
    } else if (SameWord(name, "time")) {
      terms.delivery_ms = NumberUpTo(now_ms, "TIME", value);
    } else if (SameWord(name, "retrycount")) {
      terms.deliveries = NumberUpTo(INT64_MAX, "RETRYCOUNT", value);
    } else if (SameWord(name, "lastid")) {
      last_id = IdArgument(value);
    } else {
      return false;
    }
    return true;
  }

  // Nothing: it is negative or greater than `max`.
  static std::optional<uint64_t> NumberUpTo(uint64_t max, std::string_view option,
                                            std::string_view text) {
    const int64_t number =
        IntegerArgument(text, fmt::format("ERR Invalid {} option argument for XCLAIM", option));
    if (number < 0 || static_cast<uint64_t>(number) > max) return std::nullopt;
    return static_cast<uint64_t>(number);
  }
};

void Xclaim(CommandKeys& keys, Args args, ReplyWriter& reply) {
  keys[0].CountLookup();
  ConsumerGroup group = GroupOfKey(keys[0], args[2]);
  const uint64_t now_ms = WallTimeMs(keys.call());
  const XclaimRequest request(args, now_ms);
  if (request.last_id > group.position().last_delivered_id) {
    group.SetPosition({request.last_id, group.position().entries_read});
  }
  Claims claims(keys[0], group, args[3], request.terms, now_ms);
  ForEachElement(request.ids.size(), [&](size_t i) { claims.Try(request.ids[i]); });
  claims.SaveConsumer();
  claims.ReplyClaimed(reply);
}

struct XautoclaimRequest {
  static constexpr uint64_t kCountMax = INT64_MAX / 16;  // as in Redis
  static constexpr std::string_view kBadCount = "ERR COUNT must be > 0";

  ClaimTerms terms;
  StreamId start;
  uint64_t count = 100;

  explicit XautoclaimRequest(Args args) {
    terms.idle_ms_min =
        ClampedArgument(args[4], "ERR Invalid min-idle-time argument for XAUTOCLAIM");
    start = StartIdArgument(args[5]);
    for (size_t i = 6; i < args.size(); ++i) {
      if (i + 1 < args.size() && SameWord(args[i], "count")) {
        count = ClampedArgument(args[++i], kBadCount);
        if (count == 0 || count > kCountMax) Fail(kBadCount);
      } else if (SameWord(args[i], "justid")) {
        terms.tells_only_ids = true;
      } else {
        Fail(kSyntax);
      }
    }
  }
};

// Tries pending entries until `count` are claimed or dropped, or ten times as many were tried.
// Returns the cursor: the id of the next pending entry, or 0-0 if there is none.
StreamId SweepPending(const PendingEntries& pending, const XautoclaimRequest& request,
                      Claims& claims) {
  constexpr uint64_t kAttemptsForEach = 10;
  uint64_t attempts = request.count * kAttemptsForEach;
  StreamId cursor = request.start;
  while (const uint64_t batch = std::min(attempts, request.count - claims.settled())) {
    const std::vector<PendingEntry> entries = pending.List({cursor}, batch + 1);
    ForEachElement(std::min<size_t>(batch, entries.size()),
                   [&](size_t i) { claims.Try(entries[i].id); });
    if (entries.size() <= batch) return {};
    cursor = entries.back().id;
    attempts -= batch;
  }
  return cursor;
}

void Xautoclaim(CommandKeys& keys, Args args, ReplyWriter& reply) {
  keys[0].CountLookup();
  const XautoclaimRequest request(args);
  ConsumerGroup group = GroupOfKey(keys[0], args[2]);
  Claims claims(keys[0], group, args[3], request.terms, WallTimeMs(keys.call()));
  const StreamId cursor = SweepPending(group.pending(), request, claims);
  claims.SaveConsumer();
  reply.Array(3);
  reply.Bulk(cursor.ToString());
  claims.ReplyClaimed(reply);
  claims.ReplyDropped(reply);
}

constexpr CommandRow kStreamClaimRows[] = {
    {.name = "xclaim",
     .arity = -6,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Xclaim>,
     .summary = "Gives pending entries, named by their ids, to another consumer.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N) for each id",
     .arguments = "key group consumer min-idle-time id... [IDLE ms:integer] [TIME "
                  "unix-time-milliseconds] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID lastid]",
     .tips = "nondeterministic_output"},
    {.name = "xautoclaim",
     .arity = -6,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Xautoclaim>,
     .summary = "Looks for idle pending entries and gives them to another consumer.",
     .since = "6.2.0",
     .group = "stream",
     .complexity = "O(log N) for each entry looked at, at most ten times COUNT",
     .arguments = "key group consumer min-idle-time start [COUNT count] [JUSTID]",
     .tips = "nondeterministic_output"},
};

}  // namespace

std::span<const CommandRow> StreamClaimCommands() { return kStreamClaimRows; }

}  // namespace kindred
