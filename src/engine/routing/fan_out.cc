#include "routing/fan_out.h"

#include <algorithm>

namespace kindred {
namespace {

constexpr size_t kFanOutKeysMax = 1024;  // under way at a time, about

}  // namespace

void FanOut::Start(const Turn& turn) {
  const size_t window = plan_.jobs * kFanOutKeysMax / std::max(plan_.keys, kFanOutKeysMax);
  for (size_t i = 0; i < std::max<size_t>(window, 1); ++i) SendNext(turn);
}

void FanOut::SendNext(const Turn& turn) {
  if (is_over_ || next_ == plan_.jobs) return;
  const size_t index = next_++;
  auto hear = [self = shared_from_this(), index](JobResult&& result, const Turn& then) {
    if (self->is_over_) return;
    if (!self->plan_.on_answer(index, std::move(result), then)) self->is_over_ = true;
    self->SendNext(then);
  };
  Job job = terms_.Part(plan_.commands_of(index, turn), std::move(hear));
  if (plan_.job_ms != 0) job.deadline_ms = std::max(job.deadline_ms, turn.now_ms + plan_.job_ms);
  router_.Send(std::move(job), plan_.how, turn);
}

}  // namespace kindred
