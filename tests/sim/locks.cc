#include "tests/sim/locks.h"

#include "base/check.h"
#include "resp/reply_parser.h"

namespace kindred {
namespace {

constexpr size_t kKeys = 3;
constexpr uint64_t kHeldMs = 500;
// The nodes know each other's clocks as exactly as messages are quick.
constexpr uint64_t kToleranceUs = 200'000;

}  // namespace

void Locks::Run(size_t node) {
  Op op;
  op.key = world_.random().Below(kKeys);
  op.takes = world_.random().Chance(0.4);
  op.start_us = world_.now_us();
  const std::string key = "l" + std::to_string(op.key);
  std::vector<std::string> args = {"get", key};
  if (op.takes) {
    op.token = "t" + std::to_string(ops_.size());
    args = {"set", key, op.token, "nx", "px", std::to_string(kHeldMs)};
  }
  const size_t index = ops_.size();
  ops_.push_back(std::move(op));
  world_.Command(node, std::move(args), Consistency(), timeout_ms_,
                 [this, index](const std::string& reply) {
                   world_.Trace("reply to lock " + std::to_string(index) + " " + reply);
                   ReplyNode parsed;
                   const auto used = ParseReply(reply, &parsed);
                   CHECK(used.ok() && used->has_value());
                   Op& answered = ops_[index];
                   answered.end_us = world_.now_us();
                   answered.done = answered.takes ? reply == "+OK\r\n" : !reply.starts_with('-');
                   if (!answered.takes && answered.done) answered.token = parsed.text;
                 });
}

// A client that came later, and was answered while it held, has found another in its place, or
// nobody.
bool Locks::EndedEarly(const Op& taken, const Op& later) {
  return later.start_us > taken.end_us && later.token != taken.token &&
         later.end_us + kToleranceUs < taken.start_us + kHeldMs * 1000;
}

bool Locks::EndedLate(const Op& taken, const Op& later) {
  return !later.takes && later.token == taken.token &&
         later.start_us > taken.end_us + kHeldMs * 1000 + kToleranceUs;
}

std::string Locks::Wrong() const {
  for (const Op& taken : ops_) {
    if (!taken.takes || !taken.done || taken.start_us < World::kMetUs) continue;
    for (const Op& later : ops_) {
      if (!later.done || later.key != taken.key) continue;
      const bool early = EndedEarly(taken, later);
      if (!early && !EndedLate(taken, later)) continue;
      return "lock " + taken.token + " of l" + std::to_string(taken.key) + ", taken at " +
             std::to_string(taken.end_us) + " us, " + (early ? "had ended by " : "still held at ") +
             std::to_string(later.end_us);
    }
  }
  return {};
}

}  // namespace kindred
