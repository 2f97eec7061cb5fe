// XADD and XTRIM, which share their trimming options.
#include <algorithm>
#include <optional>
#include <string>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "streams/entry_references.h"
#include "streams/producers.h"
#include "streams/stream_families.h"
#include "streams/stream_tools.h"

namespace kindred {
namespace {

constexpr uint64_t kTrimLimitDefault = 100 * StreamBlocks::kBlockEntries;
// Redis's limit for the fields and values of one entry.
constexpr size_t kStreamEntryBytesMax = size_t{1} << 30;

// [MAXLEN|MINID [=|~] threshold] [LIMIT count] [KEEPREF|DELREF|ACKED]
class TrimOptions {
 public:
  // Returns how many of `words` the option at their front has; 0: it is none of these.
  size_t Parse(Args words) {
    if (!policy_.has_value()) {
      policy_ = ReferencePolicyNamed(words[0]);
      if (policy_.has_value()) return 1;
    }
    if (words.size() < 2) return 0;
    if (SameWord(words[0], "limit")) {
      limit_ = NotNegative(words[1], "ERR The LIMIT argument must be >= 0.");
      return 2;
    }
    const bool is_by_length = SameWord(words[0], "maxlen");
    if (!is_by_length && !SameWord(words[0], "minid")) return 0;
    if (HasStrategy()) {
      Fail("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
    }
    const size_t at = words.size() > 2 && (words[1] == "~" || words[1] == "=") ? 2 : 1;
    is_approximate_ = at == 2 && words[1] == "~";
    if (is_by_length) {
      length_max_ = NotNegative(words[at], "ERR The MAXLEN argument must be >= 0.");
    } else {
      id_min_ = IdArgument(words[at]);
    }
    return at + 1;
  }

  void Validate(bool needs_strategy) const {
    if (limit_.value_or(0) != 0 && !HasStrategy()) {
      Fail("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
    }
    if (needs_strategy && !HasStrategy()) {
      Fail("ERR syntax error, XTRIM must be called with a trimming strategy");
    }
    if (limit_.has_value() && !is_approximate_) {
      Fail("ERR syntax error, LIMIT cannot be used without the special ~ option");
    }
  }

  // Returns how many entries it has removed.
  uint64_t Trim(CommandKey& key, Stream stream) const {
    StreamTrim trim = {Excess(stream), id_min_, is_approximate_};
    if (is_approximate_ && limit_ != 0U) trim.limit = limit_.value_or(kTrimLimitDefault);
    const ReferencePolicy policy = trim.excess > 0 && policy_ ? *policy_ : ReferencePolicy::kKeep;
    const uint64_t count = EntryReferences(stream, policy).Trim(trim);
    if (count > 0) key.Notify(kStreamEvent, "xtrim");
    return count;
  }

 private:
  static uint64_t NotNegative(std::string_view text, std::string_view error) {
    const int64_t number = IntegerArgument(text);
    if (number < 0) Fail(error);
    return static_cast<uint64_t>(number);
  }

  bool HasStrategy() const { return length_max_.has_value() || id_min_.has_value(); }

  uint64_t Excess(Stream stream) const {
    if (id_min_.has_value()) return stream.CountBefore(*id_min_);
    return stream.size() - std::min(stream.size(), length_max_.value_or(UINT64_MAX));
  }

  std::optional<uint64_t> length_max_;
  std::optional<StreamId> id_min_;
  bool is_approximate_ = false;
  std::optional<uint64_t> limit_;  // 0: none
  std::optional<ReferencePolicy> policy_;
};

// The id that XADD is given: "*", "5-*" or "5-3". What is missing is generated.
struct WantedId {
  std::optional<uint64_t> ms;
  std::optional<uint64_t> sequence;

  static WantedId Parse(std::string_view text) {
    if (text == "*") return {};
    if (text.ends_with("-*")) {
      return {IdArgument(std::string(text.substr(0, text.size() - 1)) + '0').ms, std::nullopt};
    }
    const StreamId id = IdArgument(text);
    return {id.ms, id.sequence};
  }

  StreamId Resolve(StreamId last, uint64_t now_ms) const {
    const std::optional<StreamId> next = last.Next();
    if (!next.has_value()) {
      Fail("ERR The stream has exhausted the last possible ID, unable to add more items");
    }
    if (!ms.has_value()) return std::max(*next, StreamId{now_ms, 0});
    const StreamId id = {*ms, sequence.value_or(*ms == next->ms ? next->sequence : 0)};
    if (id <= last) {
      Fail("ERR The ID specified in XADD is equal or smaller than the target stream top item");
    }
    return id;
  }
};

// [IDMP producer message | IDMPAUTO producer]
struct ProducerOption {
  std::string_view producer;  // empty: there is none
  std::string_view message;   // empty: it is derived from the entry
  // _IDMP and _IDMPAUTO, of an import: the entry was added elsewhere, and has its id.
  bool is_replayed = false;

  // Returns how many of `words` the option at their front has; 0: it is none of these.
  size_t Parse(Args words) {
    const std::string_view name = words[0].substr(words[0].starts_with('_') ? 1 : 0);
    const size_t count = SameWord(name, "idmp") ? 3 : SameWord(name, "idmpauto") ? 2 : 0;
    if (count == 0 || count > words.size()) return 0;
    if (!producer.empty()) Fail("ERR syntax error, IDMP/IDMPAUTO specified multiple times");
    producer = words[1];
    if (producer.empty())
      Fail(fmt::format("ERR syntax error, {} requires a non-empty producer ID",
                       count == 3 ? "IDMP" : "IDMPAUTO"));
    if (count == 3) message = words[2];
    if (count == 3 && message.empty())
      Fail("ERR syntax error, IDMP requires a non-empty idempotent ID");
    is_replayed = name.size() < words[0].size();
    return count;
  }
};

struct XaddRequest {
  TrimOptions trim;
  ProducerOption from;
  bool may_create = true;
  WantedId id;
  Args words;  // fields and values

  explicit XaddRequest(Args args) {
    Args rest = args.subspan(2);
    while (!rest.empty()) {
      const bool is_nomkstream = SameWord(rest[0], "nomkstream");
      size_t taken = is_nomkstream ? 1 : trim.Parse(rest);
      if (taken == 0) taken = from.Parse(rest);
      if (taken == 0) break;
      may_create = may_create && !is_nomkstream;
      rest = rest.subspan(taken);
    }
    if (!rest.empty()) id = WantedId::Parse(rest[0]);
    if (!from.producer.empty() && !from.is_replayed && id.ms.has_value())
      Fail("ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
    trim.Validate(/*needs_strategy=*/false);
    if (rest.size() < 3 || rest.size() % 2 == 0) Fail(WrongArity("xadd"));
    if (id.ms == 0U && id.sequence == 0U) {
      Fail("ERR The ID specified in XADD must be greater than 0-0");
    }
    words = rest.subspan(1);
  }
};

// The id that the producer's message has got: `id` if it is new, or an earlier one.
StreamId NoteMessage(const XaddRequest& request, StreamId id, Producers producers) {
  const ProducerOption& from = request.from;
  const std::string message =
      from.message.empty() ? MessageNameOf(request.words) : std::string(from.message);
  const std::optional<StreamId> known = producers.Find(from.producer, message);
  if (!known.has_value() || from.is_replayed) return producers.Add(from.producer, message, id), id;
  Producers::State state = producers.state();
  ++state.duplicates;
  producers.SetState(state);
  return *known;
}

void Xadd(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const XaddRequest request(args);
  if (!request.may_create && !FindStream(keys[0]).has_value()) return reply.Nil();
  Stream stream(keys[0].FindOrCreate(Kind::kStream));
  const StreamId id = request.id.Resolve(stream.counters().last_id, WallTimeMs(keys.call()));
  size_t bytes = 0;
  for (const std::string_view word : request.words) bytes += word.size();
  if (bytes > kStreamEntryBytesMax) Fail("ERR Elements are too large to be stored");
  if (!request.from.producer.empty()) {
    const StreamId first = NoteMessage(request, id, {stream, WallTimeMs(keys.call())});
    if (first != id) return reply.Bulk(first.ToString());
  }
  stream.Append(id, request.words);
  keys[0].Notify(kStreamEvent, "xadd");
  request.trim.Trim(keys[0], stream);
  reply.Bulk(id.ToString());
}

void Xtrim(CommandKeys& keys, Args args, ReplyWriter& reply) {
  TrimOptions options;
  for (Args rest = args.subspan(2); !rest.empty();) {
    const size_t taken = options.Parse(rest);
    if (taken == 0) Fail(kSyntax);
    rest = rest.subspan(taken);
  }
  options.Validate(/*needs_strategy=*/true);
  const std::optional<Stream> stream = FindStream(keys[0]);
  ReplyUnsigned(stream.has_value() ? options.Trim(keys[0], *stream) : 0, reply);
}

constexpr CommandRow kStreamAddRows[] = {
    {.name = "xadd",
     .arity = -5,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection | kFlagHandsOver,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Xadd>,
     .summary = "Appends an entry to a stream, which is created if it is missing.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N), and O(M) to trim M entries",
     .arguments = "key [NOMKSTREAM] [condition=KEEPREF|DELREF|ACKED] "
                  "[idmp=IDMPAUTO pid|idmp=IDMP {pid iid}] [trim={strategy=MAXLEN|MINID [operator] "
                  "threshold [LIMIT "
                  "count]}] id data={field value}...",
     .tips = "nondeterministic_output"},
    {.name = "xtrim",
     .arity = -4,
     .flags = kFlagWrite | kFlagCollection,
     .acl = kAclStream,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Xtrim>,
     .summary = "Removes the oldest entries of a stream.",
     .since = "5.0.0",
     .group = "stream",
     .complexity = "O(log N + M) for M removed entries",
     .arguments = "key trim={strategy=MAXLEN|MINID [operator] threshold [LIMIT count] "
                  "[condition=KEEPREF|DELREF|ACKED]}",
     .tips = "nondeterministic_output"},
};

}  // namespace

std::span<const CommandRow> StreamAddCommands() { return kStreamAddRows; }

}  // namespace kindred
