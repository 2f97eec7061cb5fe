// Admission control: bounds the commands that one loop's clients have in flight, so that an
// overload waits at their sockets and the queues inside the cluster stay short.
//
// The limit follows the time that requests take: it shrinks with each slow one, and grows with each
// quick one while it is in the way. Connections that find no room get turns, round robin.
//
// Pipelines and single commands each have the whole limit and a queue of their own, as sparse flows
// do in FQ-CoDel (RFC 8290). A key gets only as much as is still free (the dynamic threshold of
// Choudhury and Hahne, 1998), so a hot or stuck key leaves half of it to the others.
//
// A command counts in full, by its keys, vnodes and bytes. *Wide* ones have a third queue with its
// own limit, so small ones pass them. One always fits, and beside it one on another key: a single
// long command does not keep all others out.
//
// Owned by its loop.
#ifndef KINDRED_CLIENTS_ADMISSION_H_
#define KINDRED_CLIENTS_ADMISSION_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"

namespace kindred {

class Admission {
 public:
  // In units of a small command.
  static constexpr size_t kLimitMin = 64;
  static constexpr size_t kLimitFirst = 256;
  static constexpr size_t kLimitMax = 4096;
  static constexpr size_t kTurnWeight = 32;  // that a connection may start in one turn
  // A command that weighs more than a turn is wide.
  static constexpr size_t kWideLimitMin = 1024;
  static constexpr size_t kWideLimitMax = 16'384;

  struct Ticket {
    size_t weight = 1;  // 0: it needs no room
    uint8_t key = 0;    // a hash of its first key
    bool is_pipelined = false;
    bool writes = false;

    bool is_wide() const { return weight > kTurnWeight; }
  };
  struct Size {
    size_t arguments = 0;
    size_t bytes = 0;
    size_t keys = 0;
    size_t vnodes = 0;  // each costs about as much as a small command
  };
  static size_t WeightOf(const Size& size) {
    return std::max<size_t>(size.vnodes, 1) + size.keys / 4 + size.arguments / 16 +
           size.bytes / 4096;
  }

  // Admit would say yes to anything.
  bool IsOpen() const { return IsOpen(queues_[0]) && IsOpen(queues_[1]) && IsOpen(queues_[kWide]); }
  // No ticket is out, and no connection waits.
  bool IsIdle() const;
  // False: the connection has to wait for its turn, and then ask again.
  bool Admit(uint64_t connection, const Ticket& ticket);
  // Gives turns while there is room, and `run` returns true.
  void Serve(absl::FunctionRef<bool(uint64_t connection)> run);

  // Of a request that was not answered at once. Requests that have not begun are ignored.
  void Begin(uint64_t request, Ticket ticket, uint64_t now_ms);
  // It has waited for others of its connection, which is no sign of an overload.
  void Restart(uint64_t request, uint64_t now_ms);
  void End(uint64_t request, uint64_t now_ms);
  void Abandon(uint64_t request);

  // Of the requests that have ended since the last call.
  struct Waits {
    uint64_t count = 0;
    uint64_t sum_ms = 0;
  };
  Waits TakeWaits() { return std::exchange(waits_, {}); }

  // To the farthest site.
  void set_round_trip_ms(uint64_t ms) { round_trip_ms_ = ms; }
  size_t limit() const { return static_cast<size_t>(limit_); }

 private:
  struct Waiter {
    uint64_t connection = 0;
    uint8_t key = 0;
  };
  struct Queue {
    size_t requests = 0;
    size_t in_flight = 0;  // their weight
    std::array<size_t, 256> of_key{};
    std::deque<Waiter> waiters;
  };
  struct Running {
    Ticket ticket;
    uint64_t begun_ms = 0;
  };

  static constexpr size_t kWide = 2;  // behind the queues of single commands and pipelines

  Queue& QueueOf(const Ticket& ticket) {
    return queues_[ticket.is_wide() ? kWide : ticket.is_pipelined ? 1 : 0];
  }
  size_t LimitOf(const Queue& queue) const {
    return static_cast<size_t>(&queue == &queues_[kWide] ? wide_limit_ : limit_);
  }
  bool IsOpen(const Queue& queue) const {
    return queue.waiters.empty() && 2 * queue.in_flight < LimitOf(queue);
  }
  bool IsFull(const Queue& queue) const {
    return queue.in_flight >= LimitOf(queue) && queue.requests > 1;
  }
  bool HasRoom(const Queue& queue, uint8_t key) const {
    return queue.of_key[key] == 0 ? !IsFull(queue)
                                  : queue.in_flight + queue.of_key[key] < LimitOf(queue);
  }
  void Release(const Ticket& ticket);
  void NoteWrite(uint64_t took_ms, uint64_t now_ms);
  uint64_t TargetMs() const;

  std::array<Queue, 3> queues_;
  absl::flat_hash_map<uint64_t, Running> running_;
  Waits waits_;
  double limit_ = kLimitFirst;
  double wide_limit_ = kWideLimitMin;
  uint64_t served_ = 0;  // the connection whose turn it is
  size_t turn_left_ = 0;
  uint64_t round_trip_ms_ = 0;
  // What a write takes without a queue; and the quickest since the limit has been at its minimum.
  uint64_t floor_ms_ = 0;
  uint64_t quickest_ms_ = UINT64_MAX;
  uint64_t quickest_since_ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_ADMISSION_H_
