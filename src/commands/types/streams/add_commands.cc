// XADD and XTRIM, which share their trimming options.
#include <algorithm>
#include <optional>
#include <string>

#include "command/handler_tools.h"
#include "streams/entry_references.h"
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

struct XaddRequest {
  TrimOptions trim;
  bool may_create = true;
  WantedId id;
  Args words;  // fields and values

  explicit XaddRequest(Args args) {
    Args rest = args.subspan(2);
    while (!rest.empty()) {
      const bool is_nomkstream = SameWord(rest[0], "nomkstream");
      const size_t taken = is_nomkstream ? 1 : trim.Parse(rest);
      if (taken == 0) break;
      may_create = may_create && !is_nomkstream;
      rest = rest.subspan(taken);
    }
    if (!rest.empty()) id = WantedId::Parse(rest[0]);
    trim.Validate(/*needs_strategy=*/false);
    if (rest.size() < 3 || rest.size() % 2 == 0) Fail(WrongArity("xadd"));
    if (id.ms == 0U && id.sequence == 0U) {
      Fail("ERR The ID specified in XADD must be greater than 0-0");
    }
    words = rest.subspan(1);
  }
};

void Xadd(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const XaddRequest request(args);
  if (!request.may_create && !FindStream(keys[0]).has_value()) return reply.Nil();
  Stream stream(keys[0].FindOrCreate(Kind::kStream));
  const StreamId id = request.id.Resolve(stream.counters().last_id, WallTimeMs(keys.call()));
  size_t bytes = 0;
  for (const std::string_view word : request.words) bytes += word.size();
  if (bytes > kStreamEntryBytesMax) Fail("ERR Elements are too large to be stored");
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
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagNew | kFlagHandsOver,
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
                  "[trim={strategy=MAXLEN|MINID [operator] threshold [LIMIT "
                  "count]}] id data={field value}...",
     .tips = "nondeterministic_output"},
    {.name = "xtrim",
     .arity = -4,
     .flags = kFlagWrite | kFlagNew,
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
