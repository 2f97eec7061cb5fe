#include "routing/split_run.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "command/per_key.h"
#include "request/error_reply.h"
#include "request/locate.h"
#include "resp/errors.h"

namespace kindred {

namespace {

// The smallest window, and what a distance adds to it.
constexpr size_t kAtOnceMin = 256;
constexpr size_t kPartsPerRoundTripMs = 32;
// A part has queued if it takes so much longer than the quickest.
constexpr uint64_t kQueuedMs = 50;

// The error keeps its code and its cause, but no longer says that nothing was done.
void MakeUnknown(JobResult* refusal) {
  absl::StrReplaceAll({{"; nothing was done", "; the write may still take effect"}},
                      &refusal->reply);
  refusal->outcome = Outcome::kUnknown;
  refusal->failure.reason = FailureReason::kWriteTimeout;
}

}  // namespace

SplitRun::SplitRun(const Store& store, Waits& waits, Runners runners, const Request& request,
                   Job::Then then, uint64_t now_ms)
    : store_(store),
      waits_(waits),
      runners_(runners),
      row_(*request.row),
      args_(request.args),
      keys_(KeysOf(row_, request.args)),
      db_(request.db),
      protocol_(request.protocol),
      consistency_(*request.consistency),
      writer_(request.writer),
      connection_(request.connection),
      timeout_ms_(request.deadline_ms - std::min(request.deadline_ms, now_ms)),
      then_(std::move(then)),
      join_(row_.join, keys_.count),
      reply_room_(row_.join == Join::kArray ? request.reply_bytes_max : kNoReplyLimit) {}

void SplitRun::GoOn(const Turn& turn) {
  if (begins_ || !then_) return;  // a part may end at once
  begins_ = true;
  if (burst_.at_ms != turn.now_ms) burst_ = {turn.now_ms, store_.last_sequence()};
  while (next_ < keys_.count && running_ < Window(turn)) {
    if (burst_.parts == kAtOnceMax) {
      Pause(turn);
      break;
    }
    ++burst_.parts;
    BeginPart(next_++, turn);
  }
  begins_ = false;
  if (!join_.Complete()) return;
  JobResult result{.outcome = join_.outcome(),
                   .after = join_.after(),
                   .reply = join_.Reply(protocol_),
                   .lookups = lookups_,
                   .failure = join_.failure()};
  if (row_.kind == RowKind::kWrite && join_.is_partial()) MakeUnknown(&result);
  std::exchange(then_, {})(std::move(result), turn);
}

// The disk may be one burst behind.
void SplitRun::Pause(const Turn& turn) {
  if (std::exchange(is_paused_, true)) return;
  const auto resume = [self = shared_from_this()](const Turn& then) {
    self->is_paused_ = false;
    self->burst_ = {then.now_ms, self->store_.last_sequence()};
    self->GoOn(then);
  };
  waits_.UntilDurable(burst_.sequence, resume, turn);
}

// How many parts may be on their way. The values that other nodes send must fit the client's limit
// too, so they are taken to be large until the first replies show otherwise.
size_t SplitRun::Window(const Turn& turn) const {
  constexpr size_t kAssumedValueBytes = size_t{1} << 20;
  constexpr size_t kMorePerReply = 8;
  const size_t trusted = reply_room_ / kAssumedValueBytes + kMorePerReply * (next_ - running_);
  const size_t paced =
      kAtOnceMin + kPartsPerRoundTripMs * turn.view->longest_round_trip_ms() + growth_;
  return std::clamp<size_t>(std::min({trusted, paced, reply_room_ / largest_reply_}), 1,
                            kAtOnceMax);
}

void SplitRun::Pace(uint64_t took_ms) {
  quickest_ms_ = std::min(quickest_ms_, took_ms);
  if (took_ms < quickest_ms_ + kQueuedMs) {
    growth_ = std::min(growth_ + 1, kAtOnceMax);
  } else if (growth_ > 0) {
    --growth_;
  }
}

void SplitRun::BeginPart(size_t index, const Turn& turn) {
  const std::vector<std::string_view> args = ArgsForKey(args_.args(), keys_, index);
  const Request part{.row = &row_,
                     .args = args,
                     .db = db_,
                     .protocol = protocol_,
                     .consistency = &consistency_,
                     .deadline_ms = turn.now_ms + timeout_ms_,
                     .writer = writer_,
                     .connection = connection_};
  if (auto result = runners_.own_copy.AnswerPart(part, turn)) return Add(index, *std::move(result));
  Job::Then hear = [self = shared_from_this(), index, begun_ms = turn.now_ms](JobResult&& result,
                                                                              const Turn& then) {
    --self->running_;
    self->Pace(then.now_ms - std::min(then.now_ms, begun_ms));
    self->Add(index, std::move(result));
    self->GoOn(then);
  };
  ++running_;
  if (row_.kind == RowKind::kWrite) return runners_.frames.Send(part, std::move(hear), turn);
  runners_.reader.Read(Job::Plain(part, turn.topology(), std::move(hear)), turn);
}

void SplitRun::Add(size_t index, JobResult&& result) {
  largest_reply_ = std::max(largest_reply_, result.reply.size());
  const bool fits = result.reply.size() <= reply_room_;
  reply_room_ = fits ? reply_room_ - result.reply.size() : 0;
  if (!fits && result.outcome == Outcome::kDone)
    result.reply = ErrorReply(kReplyTooLarge, protocol_);
  join_.Add(index, result.outcome, result.after, std::move(result.reply), result.failure);
  lookups_.Add(result.lookups);
  // The others would fail as well, each after its time.
  if (result.outcome != Outcome::kDone || !fits)
    join_.Skip(keys_.count - std::exchange(next_, keys_.count));
}

}  // namespace kindred
