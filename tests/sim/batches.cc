#include "tests/sim/batches.h"

#include "causal/watched_state.h"
#include "request/internal_commands.h"

namespace kindred {
namespace {

constexpr size_t kJobsMax = 60;

// With a third argument it also reads a key of another slot, after it has written.
constexpr const char* kAddScript =
    "local id = redis.call('incr', KEYS[1]) redis.call('append', ARGV[1] .. id, ARGV[2]) "
    "if ARGV[3] ~= '' then redis.call('get', ARGV[3]) end return id";
constexpr const char* kAuditScript =
    "local jobs = {} for id = 1, tonumber(redis.call('get', KEYS[1]) or 0) do "
    "jobs[id] = redis.call('get', ARGV[1] .. id) or '' end return jobs";

}  // namespace

void Batches::Run(size_t node) {
  Random& random = world_.random();
  const uint64_t kind = random.Below(10);
  if (kind == 0) return Audit(node);
  for (uint64_t left = 1 + random.Below(4); left > 0; --left) {
    kind < 6 ? AddJob(node) : Watch(node, random.Chance(0.7) ? "mw{t}a" : "mw{t}b");
  }
}

void Batches::AddJob(size_t node) {
  if (added_.size() >= kJobsMax) return;
  const std::string token = "job" + std::to_string(added_.size());
  added_[token] = {};
  const auto note = [this, token](OpOutcome outcome, const ReplyNode& reply) {
    added_[token] = {outcome, static_cast<size_t>(reply.integer), world_.now_us()};
  };
  const std::string far = world_.random().Chance(0.2) ? "far" : "";
  world_.Command(node, {"eval", kAddScript, "1", "mj{t}id", "mj{t}", token, far}, Consistency(),
                 timeout_ms_, calls_.Hear(node, note));
}

void Batches::Audit(size_t node) {
  const auto check = [this, start_us = world_.now_us()](OpOutcome outcome, const ReplyNode& jobs) {
    if (outcome == OpOutcome::kDone) CheckJobs(jobs, start_us);
  };
  world_.Command(node, {"eval", kAuditScript, "1", "mj{t}id", "mj{t}"}, Consistency(), timeout_ms_,
                 calls_.Hear(node, check));
}

void Batches::CheckJobs(const ReplyNode& jobs, uint64_t start_us) {
  std::set<std::string> tokens;
  for (const ReplyNode& job : jobs.items) {
    const auto added = added_.find(job.text);
    const bool may_be_there = added != added_.end() && added->second.outcome != OpOutcome::kRefused;
    if (!may_be_there) calls_.Complain("a job holds \"" + job.text + "\"");
    if (!tokens.insert(job.text).second) calls_.Complain(job.text + " was added twice");
  }
  for (const auto& [token, added] : added_) {
    if (added.outcome != OpOutcome::kDone || added.end_us >= start_us) continue;
    const bool is_there = added.id <= jobs.items.size() && jobs.items[added.id - 1].text == token;
    if (!is_there) calls_.Complain(token + " is not under its id " + std::to_string(added.id));
  }
}

void Batches::Watch(size_t node, const std::string& key) {
  const auto exec = [this, node, key](OpOutcome outcome, const ReplyNode& reply) {
    Record seen;
    if (outcome != OpOutcome::kDone || !RecordOfReply(reply, &seen)) return;
    world_.After(world_.random().Below(5000), [this, node, key, seen] { Exec(node, key, seen); });
  };
  world_.CompoundCommand(node, {{"_record", key}}, Consistency(), timeout_ms_,
                         calls_.Hear(node, exec));
}

void Batches::Exec(size_t node, const std::string& key, const Record& seen) {
  if (!world_.can_serve_clients(node)) return;
  const Version* newest = NewestLive(seen, 0);
  const std::string value = newest == nullptr ? "0" : newest->payload.str();
  const bool is_counter = key == "mw{t}a";
  const auto check = [this, value, is_counter](OpOutcome outcome, const ReplyNode& reply) {
    if (outcome != OpOutcome::kDone) return;
    const bool has_run = !reply.items.empty();
    if (!is_counter && !has_run) calls_.Complain("a key that nobody writes has failed a WATCH");
    if (is_counter && has_run && !raised_from_.insert(value).second) {
      calls_.Complain("two transactions that watched the counter have raised it from " + value);
    }
  };
  const std::string next = std::to_string(std::stoll(value) + 1), name = world_.NameOf(key);
  world_.CompoundCommand(node, {{"get", "mw{t}b"}, {"set", is_counter ? key : "mw{t}c", next}},
                         Consistency(), timeout_ms_, calls_.Hear(node, check),
                         {{name, 0, WatchedState::Of(seen, 0)}});
}

}  // namespace kindred
