#include "scatter/key_commands.h"

#include <algorithm>
#include <utility>

namespace kindred {

namespace {

constexpr size_t kCommandsInFlightMax = 128;
constexpr size_t kCommandsInTurnMax = 256;
constexpr size_t kReplyBytesInTurnMax = size_t{1} << 20;

}  // namespace

void KeyCommands::Run(const SearchDeps& deps, const Command& command, std::vector<std::string> keys,
                      Then then, const Turn& turn) {
  std::make_shared<KeyCommands>(deps, command, std::move(keys), std::move(then))->GoOn(turn);
}

KeyCommands::KeyCommands(const SearchDeps& deps, const Command& command,
                         std::vector<std::string> keys, Then then)
    : deps_(deps), command_(command), keys_(std::move(keys)), then_(std::move(then)) {
  result_.replies.resize(keys_.size());
}

void KeyCommands::GoOn(const Turn& turn) {
  is_starting_ = true;
  const size_t count_max = started_ + kCommandsInTurnMax;
  const size_t bytes_max = result_.bytes + kReplyBytesInTurnMax;
  while (started_ < keys_.size() && started_ - ended_ < kCommandsInFlightMax && !result_.failure) {
    if (started_ == count_max || result_.bytes > bytes_max) {
      // An empty task comes back in a later turn, much sooner than a tick.
      return deps_.waits.UntilComputed(
          [] {}, [self = shared_from_this()](const Turn& then) { self->GoOn(then); }, turn);
    }
    Start(started_++, turn);
  }
  is_starting_ = false;
  if (ended_ == keys_.size() || result_.failure)
    std::exchange(then_, nullptr)(std::move(result_), turn);
}

void KeyCommands::Start(size_t index, const Turn& turn) {
  Consistency quorum;
  quorum.strict = true;
  const std::string_view args[] = {command_.row.name, keys_[index]};
  const Request request{.row = &command_.row,
                        .args = args,
                        .db = command_.db,
                        .consistency = &quorum,
                        .deadline_ms = turn.DeadlineMs(turn.timeout_ms),
                        .connection = command_.connection};
  if (auto result = deps_.own_copy.AnswerPart(request, turn)) return Add(index, *std::move(result));
  const auto hear = [self = shared_from_this(), index](JobResult&& result, const Turn& then) {
    if (self->then_ == nullptr) return;
    self->Add(index, std::move(result));
    if (!self->is_starting_) self->GoOn(then);
  };
  Job job = Job::Plain(request, turn.topology(), hear);
  command_.row.kind == RowKind::kWrite ? deps_.router.Send(std::move(job), {}, turn)
                                       : deps_.reader.Read(std::move(job), turn);
}

void KeyCommands::Add(size_t index, JobResult&& result) {
  ++ended_;
  result_.after = std::max(result_.after, result.after);
  result_.bytes += result.reply.size();
  if (command_.earlier_bytes + result_.bytes > kBytesMax)
    result = JobResult::Rejected("ERR the search reads more than 512 MiB of documents");
  if (result.outcome == Outcome::kDone) {
    result_.replies[index] = std::move(result.reply);
  } else if (!result_.failure) {
    result_.failure = std::move(result);
  }
}

}  // namespace kindred
