#include "routing/fan_out.h"

#include <algorithm>

namespace kindred {
namespace {

constexpr size_t kFanOutKeysMax = 1024;  // under way at a time, about

}  // namespace

void FanOut::Start(const Turn& turn) {
  const size_t window = plan_.jobs * kFanOutKeysMax / std::max(plan_.keys, kFanOutKeysMax);
  room_ = std::max<size_t>(window, 1);
  SendMore(turn);
}

void FanOut::SendMore(const Turn& turn) {
  if (std::exchange(is_sending_, true)) return;
  for (; room_ > 0 && !is_over_ && next_ < plan_.jobs; --room_) SendNext(turn);
  is_sending_ = false;
}

void FanOut::SendNext(const Turn& turn) {
  const size_t index = next_++;
  auto hear = [self = shared_from_this(), index](JobResult&& result, const Turn& then) {
    if (self->is_over_) return;
    if (!self->plan_.on_answer(index, std::move(result), then)) self->is_over_ = true;
    ++self->room_;
    self->SendMore(then);
  };
  Job job = terms_.Part(plan_.commands_of(index, turn), std::move(hear));
  if (plan_.each.has_value()) ExtendDeadline(&job.deadline_ms, turn, *plan_.each);
  if (plan_.reader == nullptr) return router_.Send(std::move(job), plan_.how, turn);
  job.is_plain = true;
  plan_.reader->Read(std::move(job), turn);
}

}  // namespace kindred
