#include "clients/admission.h"

#include <algorithm>

namespace kindred {
namespace {

// For the time in flight. It has to stay well below the timeouts of grants and transactions.
constexpr uint64_t kTargetMsMin = 50;
constexpr uint64_t kTargetMsMax = 400;
constexpr uint64_t kFloorWindowMs = 1000;

}  // namespace

bool Admission::IsIdle() const {
  return running_.empty() && std::ranges::all_of(queues_, [](const Queue& queue) {
           return queue.in_flight == 0 && queue.waiters.empty();
         });
}

bool Admission::Admit(uint64_t connection, const Ticket& ticket) {
  Queue& queue = QueueOf(ticket);
  const bool is_next = queue.waiters.empty() || (connection == served_ && turn_left_ > 0);
  if (ticket.weight == 0 || (is_next && HasRoom(queue, ticket.key))) return true;
  queue.waiters.push_back({connection, ticket.key});
  return false;
}

void Admission::Serve(absl::FunctionRef<bool(uint64_t connection)> run) {
  for (Queue& queue : queues_) {
    bool goes_on = true;
    // By index, as `run` may add waiters.
    for (size_t i = 0; goes_on && i < queue.waiters.size() && !IsFull(queue);) {
      if (!HasRoom(queue, queue.waiters[i].key)) {
        ++i;
        continue;
      }
      served_ = queue.waiters[i].connection;
      queue.waiters.erase(queue.waiters.begin() + static_cast<std::ptrdiff_t>(i));
      turn_left_ = kTurnWeight;
      goes_on = run(served_);
      turn_left_ = 0;
    }
  }
}

void Admission::Begin(uint64_t request, Ticket ticket, uint64_t now_ms) {
  if (ticket.weight == 0) return;
  Queue& queue = QueueOf(ticket);
  ++queue.requests;
  queue.in_flight += ticket.weight;
  queue.of_key[ticket.key] += ticket.weight;
  turn_left_ -= std::min(turn_left_, ticket.weight);
  running_.emplace(request, Running{ticket, now_ms});
}

void Admission::Restart(uint64_t request, uint64_t now_ms) {
  const auto found = running_.find(request);
  if (found != running_.end()) found->second.begun_ms = now_ms;
}

// In one round trip the limit halves at most, or grows by a quarter.
void Admission::End(uint64_t request, uint64_t now_ms) {
  const auto ended = running_.extract(request);
  if (ended.empty()) return;
  const auto& [ticket, begun_ms] = ended.mapped();
  const auto weight = static_cast<double>(ticket.weight);
  const bool is_wide = ticket.is_wide();
  double& its_limit = is_wide ? wide_limit_ : limit_;
  if (now_ms - begun_ms > TargetMs()) {
    its_limit = std::max<double>(its_limit - weight / 2, is_wide ? kWideLimitMin : kLimitMin);
  } else if (!IsOpen(QueueOf(ticket))) {
    its_limit = std::min<double>(its_limit + weight / 4, is_wide ? kWideLimitMax : kLimitMax);
  }
  ++waits_.count;
  waits_.sum_ms += now_ms - begun_ms;
  if (ticket.writes && !is_wide) NoteWrite(now_ms - begun_ms, now_ms);
  Release(ticket);
}

void Admission::Abandon(uint64_t request) {
  if (const auto ended = running_.extract(request)) Release(ended.mapped().ticket);
}

void Admission::Release(const Ticket& ticket) {
  Queue& queue = QueueOf(ticket);
  --queue.requests;
  queue.in_flight -= ticket.weight;
  queue.of_key[ticket.key] -= ticket.weight;
}

// Writes that are all slow at the lowest limit are so because of a disk or a link, and more of them
// would take no longer.
void Admission::NoteWrite(uint64_t took_ms, uint64_t now_ms) {
  floor_ms_ = std::min(floor_ms_, took_ms);
  quickest_ms_ = std::min(quickest_ms_, took_ms);
  const bool is_lowest = limit() < kLimitMin + kTurnWeight;
  if (is_lowest && now_ms < quickest_since_ms_ + kFloorWindowMs) return;
  if (is_lowest) floor_ms_ = quickest_ms_;
  quickest_ms_ = UINT64_MAX;
  quickest_since_ms_ = now_ms;
}

uint64_t Admission::TargetMs() const {
  return std::clamp(3 * floor_ms_, kTargetMsMin, kTargetMsMax) + 4 * round_trip_ms_;
}

}  // namespace kindred
