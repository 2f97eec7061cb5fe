#include "tests/sim/exact_clients.h"

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr uint64_t kExactTimeoutMs = 1000;
constexpr uint64_t kExactKeys = 6;  // of each kind, so that every node is the primary of some
constexpr uint32_t kExactClients = 12;

}  // namespace

ExactClients::ExactClients(World& world, size_t nodes)
    : world_(world), nodes_(nodes), pipelines_(world, kExactTimeoutMs) {
  pipelines_.Avoid(nodes);
  for (uint32_t client = 0; client < kExactClients; ++client) Next(client);
}

void ExactClients::Next(uint32_t client) {
  world_.After(world_.random().Below(20'000), [this, client] {
    if (stopped_) return;
    if (!world_.can_serve_clients(client % nodes_)) return Next(client);
    ++open_;
    Send(client, [this, client](const std::string& reply) {
      world_.Trace(fmt::format("reply to client {} {}", client, reply));
      if (reply.starts_with('-')) error_ = reply;
      if (reply.starts_with('$') && !reply.starts_with("$-1")) popped_.insert(reply);
      --open_;
      Next(client);
    });
  });
}

std::string ExactClients::Count(const std::string& prefix) {
  std::string key = prefix + std::to_string(world_.random().Below(kExactKeys));
  ++counters_[key];
  return key;
}

void ExactClients::Send(uint32_t client, const TestNode::Done& done) {
  const size_t node = client % nodes_;
  const auto send = [&](const std::vector<std::string>& args) {
    world_.Command(node, args, {}, kExactTimeoutMs, done);
  };
  const std::string queue = fmt::format("q{}", world_.random().Below(kExactKeys));
  const std::string job = std::to_string(pushed_.size()), tag = fmt::format("{{{}}}", queue);
  switch (world_.random().Below(5)) {
    case 0:
      pipelines_.Begin(client, node);
      return send({"incr", Count("c")});
    case 1:
      pushed_.insert(fmt::format("${}\r\n{}\r\n", job.size(), job));
      return send({"rpush", queue, job});
    case 2:
      return send({"lpop", queue});
    case 3:
      return send({"eval", "redis.call('incr', KEYS[1]) return redis.call('incr', ARGV[1])", "1",
                   Count(tag + "a"), Count(tag + "b")});
    default:
      world_.CompoundCommand(node, {{"incr", Count("x")}, {"incr", Count("y")}}, {},
                             kExactTimeoutMs, done);
  }
}

std::string ExactClients::Ask(const std::string& command, const std::string& key) {
  std::string answer;
  world_.Command(0, {command, key}, {}, kExactTimeoutMs,
                 [&](const std::string& reply) { answer = reply; });
  while (answer.empty()) world_.RunUntil(world_.now_us() + 1000);
  return answer;
}

std::string ExactClients::Finish() {
  stopped_ = true;
  for (int i = 0; i < 200 && open_ + pipelines_.open() > 0; ++i)
    world_.RunUntil(world_.now_us() + 100'000);
  if (open_ + pipelines_.open() > 0) return "a request was never answered";
  if (!error_.empty()) return error_;
  for (uint64_t queue = 0; queue < kExactKeys;) {
    const std::string job = Ask("lpop", fmt::format("q{}", queue));
    if (job.starts_with('$') && !job.starts_with("$-1")) {
      popped_.insert(job);
    } else {
      ++queue;
    }
  }
  if (!world_.refused().empty()) return world_.refused();
  if (popped_ != pushed_) return "a job is lost, or was handed out twice";
  for (const Op& incr : pipelines_.history()) ++counters_[incr.key];
  for (const auto& [key, count] : counters_) {
    const std::string value = Ask("get", key);
    if (!value.ends_with(fmt::format("\n{}\r\n", count)))
      return fmt::format("{} was incremented {} times, and is {}", key, count, value);
  }
  return pipelines_.Wrong();
}

}  // namespace kindred
