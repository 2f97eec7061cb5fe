#include "tests/sim/steady_clients.h"

#include <algorithm>
#include <utility>

namespace kindred {
namespace {

constexpr uint64_t kSteadyTimeoutMs = 1000;
constexpr uint64_t kThinkUs = 30'000;  // on average, between an answer and the next command
constexpr uint64_t kSharedKeys = 8;

}  // namespace

SteadyClients::SteadyClients(World& world) : world_(world) {
  for (size_t node = 0; node < world.size(); ++node) {
    for (Kind kind :
         {Kind::kIncr, Kind::kGet, Kind::kScript, Kind::kTransaction, Kind::kSetAndDelete}) {
      clients_.push_back({node, kind});
    }
  }
  world_.on_crash = [this](size_t node) {
    for (size_t i = 0; i < clients_.size(); ++i) {
      if (clients_[i].node != node || !std::exchange(clients_[i].waits, false)) continue;
      world_.After(kThinkUs, [this, i] { Send(i); });
    }
  };
  for (size_t i = 0; i < clients_.size(); ++i) Send(i);
}

std::vector<std::vector<std::string>> SteadyClients::NextCommands(Client& client) {
  const std::string shared = std::to_string(world_.random().Below(kSharedKeys));
  const std::string own = std::to_string(client.node);
  const uint64_t number = client.sent++;
  switch (client.kind) {
    case Kind::kIncr:
      ++increments_sent_;
      return {{"incr", Use("c" + shared)}};
    case Kind::kGet:
      return {{"get", Use("c" + shared)}};
    case Kind::kScript:
      return {{"eval", "redis.call('incr', KEYS[1]) return redis.call('incr', KEYS[2])", "2",
               Use("a{" + shared + "}"), Use("b{" + shared + "}")}};
    case Kind::kTransaction:
      return {{"incr", Use("x" + own + shared)}, {"incr", Use("y" + own + shared)}};
    case Kind::kSetAndDelete:
      break;
  }
  // Each key is deleted a while after it was set, so that a fault can come between the two.
  constexpr uint64_t kLag = 10;
  if (number % 2 == 0) return {{"set", Use("k" + own + "-" + std::to_string(number + kLag)), "v"}};
  return {{"del", Use("k" + own + "-" + std::to_string(number - 1))}};
}

void SteadyClients::Send(size_t index) {
  Client& client = clients_[index];
  if (stopped_) return;
  if (!world_.can_serve_clients(client.node)) {
    return world_.After(kThinkUs, [this, index] { Send(index); });
  }
  client.waits = true;
  const auto done = [this, index](const std::string& reply) { OnReply(index, reply); };
  auto commands = NextCommands(client);
  commands.size() == 1
      ? static_cast<void>(world_.Command(client.node, commands[0], {}, kSteadyTimeoutMs, done))
      : world_.CompoundCommand(client.node, commands, {}, kSteadyTimeoutMs, done);
}

void SteadyClients::OnReply(size_t index, const std::string& reply) {
  Client& client = clients_[index];
  world_.Trace("reply to client " + std::to_string(index) + " " + reply);
  const bool is_error = reply.starts_with('-');
  client.waits = false;
  client.answers.push_back({world_.now_us(), is_error ? reply : ""});
  if (!is_error && client.kind == Kind::kIncr) ++increments_done_;
  if (is_error && !reply.starts_with("-NOQUORUM") && !reply.starts_with("-TRYAGAIN"))
    wrong_ = reply;
  world_.After(kThinkUs / 2 + world_.random().Below(kThinkUs), [this, index] { Send(index); });
}

std::string SteadyClients::Unserved(uint64_t from_us, uint64_t until_us, uint64_t gap_us,
                                    size_t except) const {
  for (size_t i = 0; i < clients_.size(); ++i) {
    if (clients_[i].node == except || !world_.can_serve_clients(clients_[i].node)) continue;
    const std::string who =
        "client " + std::to_string(i) + " of node " + std::to_string(clients_[i].node);
    uint64_t last_us = from_us;
    for (const Answer& answer : clients_[i].answers) {
      if (answer.at_us < from_us || answer.at_us > until_us) continue;
      if (answer.at_us > last_us + gap_us) break;
      last_us = answer.at_us;
      if (!answer.error.empty())
        return who + " got at " + std::to_string(last_us / 1000) + " ms " + answer.error;
    }
    if (until_us > last_us + gap_us)
      return who + " waits from " + std::to_string(last_us / 1000) + " ms";
  }
  return {};
}

double SteadyClients::LowestShare(uint64_t from_us, uint64_t until_us, uint64_t before_us) const {
  double lowest = 1;
  for (const Client& client : clients_) {
    if (!world_.can_serve_clients(client.node)) continue;
    const auto served = [&](uint64_t end_us) {
      return static_cast<double>(std::ranges::count_if(client.answers, [&](const Answer& answer) {
        const bool is_within =
            answer.at_us <= end_us && answer.at_us + (until_us - from_us) > end_us;
        return is_within && answer.error.empty();
      }));
    };
    lowest = std::min(lowest, served(until_us) / served(before_us));
  }
  return lowest;
}

std::vector<std::string> SteadyClients::ValuesOf(const std::string& key) {
  size_t member = 0;
  while (!world_.can_serve_clients(member)) ++member;
  const Topology& topology = world_.node(member).node().view().topology();
  std::vector<std::string> values;
  for (uint16_t replica : topology.ReplicasOf(topology.VnodeOf(topology.SlotOf(key)))) {
    for (size_t i = 0; i < world_.size(); ++i) {
      if (!world_.node(i).up() || world_.node(i).id() != topology.nodes()[replica].id) continue;
      const std::string bytes = world_.node(i).StoredRecord(key);
      Record record;
      ByteReader in(bytes);
      const Version* newest = Record::Decode(in, &record) ? NewestLive(record, 0) : nullptr;
      values.push_back(newest == nullptr ? "" : newest->payload);
    }
  }
  return values;
}

std::string SteadyClients::Disagreement() {
  for (const std::string& key : keys_) {
    const std::vector<std::string> values = ValuesOf(key);
    if (std::ranges::adjacent_find(values, std::not_equal_to()) != values.end()) {
      return "the replicas of " + key + " differ";
    }
  }
  return {};
}

std::string SteadyClients::Wrong() {
  int64_t counted = 0;
  for (uint64_t i = 0; i < kSharedKeys; ++i) {
    int64_t most = 0;
    for (const std::string& value : ValuesOf("c" + std::to_string(i))) {
      most = std::max<int64_t>(most, value.empty() ? 0 : std::stoll(value));
    }
    counted += most;
  }
  if (counted >= increments_done_ && counted <= increments_sent_) return wrong_;
  return "the counters add up to " + std::to_string(counted) + ", acknowledged " +
         std::to_string(increments_done_);
}

}  // namespace kindred
