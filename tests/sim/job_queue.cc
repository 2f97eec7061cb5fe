#include "tests/sim/job_queue.h"

#include <algorithm>
#include <set>

namespace kindred {
namespace {

constexpr size_t kQueuedJobsMax = 200;
constexpr const char* kPopScript = "return redis.call('lpop', KEYS[1], ARGV[1])";

}  // namespace

void JobQueue::Run(size_t node) {
  const uint64_t kind = world_.random().Below(10);
  if (kind < 4) return Push(node);
  if (kind < 8) return Pop(node);
  if (kind == 8) return Audit(node);
  const auto check = [this, start_us = world_.now_us()](OpOutcome outcome, const ReplyNode& list) {
    if (outcome == OpOutcome::kDone) CheckListed(list, start_us);
  };
  world_.Command(node, {"lrange", "kq{t}", "0", "-1"}, Consistency(), timeout_ms_,
                 calls_.Hear(node, check));
}

// Some tokens are long enough for a page of their own.
void JobQueue::Push(size_t node) {
  if (jobs_.size() >= kQueuedJobsMax) return;
  Random& random = world_.random();
  std::vector<std::string> args = {"rpush", "kq{t}"};
  for (uint64_t left = 1 + random.Below(12); left > 0; --left) {
    args.push_back(std::to_string(1000 + jobs_.size()) +
                   std::string(random.Chance(0.1) ? 150 : 12, '.'));
    jobs_[args.back()] = {{world_.now_us()}};
  }
  const auto note = [this, args](OpOutcome outcome, const ReplyNode&) {
    for (size_t i = 2; i < args.size(); ++i) {
      Job& job = jobs_[args[i]];
      job.is_refused = outcome == OpOutcome::kRefused;
      if (outcome == OpOutcome::kDone) job.push.end_us = world_.now_us();
    }
  };
  world_.Command(node, args, Consistency(), timeout_ms_, calls_.Hear(node, note));
}

void JobQueue::Pop(size_t node) {
  const uint64_t kind = world_.random().Below(4);
  const bool moves = kind == 0, blocks = kind == 3;
  const size_t count = moves ? 0 : blocks ? 1 : 1 + world_.random().Below(6);
  unknown_pops_ += count;
  const auto note = [this, moves, blocks, count, start_us = world_.now_us()](
                        OpOutcome outcome, const ReplyNode& reply) {
    if (outcome != OpOutcome::kUnknown) unknown_pops_ -= count;
    if (outcome != OpOutcome::kDone) return;
    const Span span{start_us, world_.now_us()};
    if (reply.type == ReplyNode::Type::kNil) return empty_pops_.push_back(span);
    if (blocks) return OnTaken(reply.items.at(1).text, span, false);
    if (moves) OnTaken(reply.text, span, true);
    for (const ReplyNode& token : reply.items) OnTaken(token.text, span, false);
  };
  std::vector<std::string> args = {"lmove", "kq{t}", "kd{t}", "left", "right"};
  if (kind == 1) args = {"lpop", "kq{t}", std::to_string(count)};
  if (blocks) args = {"blpop", "kq{t}", "0"};
  if (kind == 2) args = {"eval", kPopScript, "1", "kq{t}", std::to_string(count)};
  world_.Command(node, args, Consistency(), timeout_ms_, calls_.Hear(node, note));
}

void JobQueue::OnTaken(const std::string& token, Span span, bool is_moved) {
  const auto found = jobs_.find(token);
  if (found == jobs_.end()) return calls_.Complain("a pop has handed out \"" + token + "\"");
  if (found->second.pop.has_value()) return calls_.Complain(token + " was handed out twice");
  found->second.pop = span;
  found->second.is_moved = is_moved;
}

void JobQueue::CheckListed(const ReplyNode& list, uint64_t start_us) {
  std::set<std::string> listed;
  uint64_t latest_start_us = 0;
  for (const ReplyNode& token : list.items) {
    const auto found = jobs_.find(token.text);
    if (found == jobs_.end() || !listed.insert(token.text).second)
      return calls_.Complain("the queue lists \"" + token.text + "\"");
    const Job& job = found->second;
    if (job.pop.has_value() && job.pop->end_us < start_us)
      calls_.Complain(token.text + " is listed after it was handed out");
    if (job.push.end_us < latest_start_us)
      calls_.Complain(token.text + " is listed behind a later one");
    latest_start_us = std::max(latest_start_us, job.push.start_us);
  }
}

void JobQueue::Audit(size_t node) {
  const auto note = [this, start_us = world_.now_us()](OpOutcome outcome, const ReplyNode& lists) {
    if (outcome != OpOutcome::kDone || start_us < audited_us_) return;
    CheckListed(lists.items.at(0), start_us);
    audited_us_ = start_us;
    queued_.clear();
    moved_.clear();
    for (const ReplyNode& token : lists.items.at(0).items) queued_.insert(token.text);
    for (const ReplyNode& token : lists.items.at(1).items) moved_.insert(token.text);
  };
  world_.CompoundCommand(node, {{"lrange", "kq{t}", "0", "-1"}, {"lrange", "kd{t}", "0", "-1"}},
                         Consistency(), timeout_ms_, calls_.Hear(node, note));
}

void JobQueue::Check() {
  size_t missing = 0;
  for (const auto& [token, job] : jobs_) {
    const bool is_popped = job.pop.has_value() && !job.is_moved;
    const size_t places = queued_.count(token) + moved_.count(token) + (is_popped ? 1 : 0);
    if (places > (job.is_refused ? 0 : 1)) calls_.Complain(token + " is in too many places");
    if (job.is_moved && !moved_.contains(token)) calls_.Complain(token + " was moved, and is lost");
    if (places == 0 && job.push.end_us != UINT64_MAX) ++missing;
    // Until then it was in the queue for certain.
    const uint64_t until_us = job.pop.has_value()       ? job.pop->start_us
                              : queued_.contains(token) ? UINT64_MAX
                                                        : 0;
    for (const Span& empty : empty_pops_) {
      if (job.push.end_us < empty.start_us && empty.end_us < until_us)
        calls_.Complain("a pop has missed " + token);
    }
    for (const auto& [other, later] : jobs_) {
      const bool overtakes = later.pop.has_value() && job.push.end_us < later.push.start_us &&
                             later.pop->end_us < until_us;
      if (overtakes) calls_.Complain(std::string(other).append(" has overtaken ").append(token));
    }
  }
  if (missing > unknown_pops_)
    calls_.Complain(std::to_string(missing - unknown_pops_) + " acknowledged jobs are lost");
}

}  // namespace kindred
