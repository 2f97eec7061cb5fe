#include "tests/sim/key_pairs.h"

#include <algorithm>

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr uint64_t kWays = 6;
constexpr uint64_t kPairsMax = 8;  // of writes in a pipeline
constexpr int kReaders = 3;
constexpr uint64_t kReadWithinUs = 12'000;
constexpr uint64_t kReaderConnection = World::kOwnConnections - 1;

}  // namespace

KeyPairs::Pair& KeyPairs::PairOf(uint32_t client, Way way) {
  Pair& pair = pairs_[{client, way}];
  const std::string name = fmt::format("{}.{}", client, static_cast<int>(way));
  const std::string stem = way == Way::kOneSlot ? "o{" + name + "}" : "o" + name;
  pair.way = way;
  pair.first = stem + "a";
  pair.second = stem + "b";
  return pair;
}

std::shared_ptr<PipelinedClient> KeyPairs::Begin(uint32_t client, size_t node) {
  Random& random = world_.random();
  Pair& pair = PairOf(client, static_cast<Way>(random.Below(kWays)));
  std::deque<PipelinedClient::Command> commands;
  for (uint64_t left = 1 + random.Below(kPairsMax); left > 0; --left) AddWrites(pair, &commands);
  const auto order = pair.way == Way::kStrict ? PipelineOrder::kStrict : PipelineOrder::kSlot;
  auto connection = std::make_shared<PipelinedClient>(world_, node, client + 1, order, timeout_ms_);
  connection->Send(std::move(commands));
  for (int i = 0; i < kReaders; ++i)
    world_.After(random.Below(kReadWithinUs), [this, &pair] { Read(pair); });
  return connection;
}

// The script's key is not declared.
void KeyPairs::AddWrites(Pair& pair, std::deque<PipelinedClient::Command>* commands) {
  Counts& counts = pair.written.emplace_back();
  PipelinedClient::Command first{{"incr", pair.first}, Into(&counts.first)};
  PipelinedClient::Command second{{"incr", pair.second}, Into(&counts.second)};
  PipelinedClient::Command& either = world_.random().Chance(0.5) ? first : second;
  if (pair.way == Way::kHandOver) second.words = {"rpush", pair.second, "x"};
  if (pair.way == Way::kTransactions) either.is_transaction = true;
  if (pair.way == Way::kScripts)
    either.words = {"eval", "return redis.call('incr', ARGV[1])", "1", "o", either.words[1]};
  commands->push_back(std::move(first));
  if (pair.way == Way::kReadBack)
    commands->push_back({{"get", pair.first}, Into(&counts.read_back)});
  commands->push_back(std::move(second));
}

// Where the order of reads is promised as well, the reader does not wait either.
void KeyPairs::Read(Pair& pair) {
  const size_t node = world_.random().Below(world_.size());
  if (node == avoided_ || !world_.can_serve_clients(node)) return;
  Counts& counts = pair.read.emplace_back();
  const std::vector<std::string> read_first = {"get", pair.first};
  const std::vector<std::string> read_second = {pair.way == Way::kHandOver ? "llen" : "get",
                                                pair.second};
  const auto order = pair.way == Way::kOneSlot ? PipelineOrder::kSlot : PipelineOrder::kStrict;
  if (pair.way == Way::kOneSlot || pair.way == Way::kStrict) {
    return std::make_shared<PipelinedClient>(world_, node, kReaderConnection, order, timeout_ms_)
        ->Send({{read_second, Into(&counts.second)}, {read_first, Into(&counts.first)}});
  }
  const auto go_on = [this, node, read_first, &counts](const std::string& reply) {
    Into (&counts.second)(reply);
    world_.After(0, [this, node, read_first, &counts] {
      if (world_.can_serve_clients(node))
        world_.Command(node, read_first, Consistency(), timeout_ms_, Into(&counts.first));
    });
  };
  world_.Command(node, read_second, Consistency(), timeout_ms_, go_on);
}

TestNode::Done KeyPairs::Into(int64_t* count) {
  return [this, count](const std::string& reply) {
    world_.Trace("reply of a pair " + reply);
    if (reply.starts_with(':')) {
      *count = std::stoll(reply.substr(1));
    } else if (reply.starts_with('$')) {
      *count = reply == "$-1\r\n" ? 0 : std::stoll(reply.substr(reply.find('\n')));
    } else if (world_.calm() ||
               (!reply.starts_with("-NOQUORUM") && !reply.ends_with("nothing was done\r\n"))) {
      wrong_ = "unexpected reply: " + reply;
    }
  };
}

std::string KeyPairs::WrongOf(const Pair& pair) {
  Counts last;  // that were acknowledged
  for (const Counts& write : pair.written) {
    if ((write.first >= 0 && write.first <= last.first) ||
        (write.second >= 0 && write.second <= last.second))
      return fmt::format("the writes of {} or {} were not in order", pair.first, pair.second);
    last.first = std::max(last.first, write.first);
    last.second = std::max(last.second, write.second);
    if (write.read_back >= 0 && write.read_back < last.first)
      return fmt::format("{} was read back as {}", pair.first, write.read_back);
    for (const Counts& read : pair.read) {
      if (write.second < 0 || read.second < write.second) continue;
      if (read.first < 0 || read.first >= last.first) continue;
      return fmt::format("{} had counted {}, and then {} only {} of {}", pair.second, read.second,
                         pair.first, read.first, last.first);
    }
  }
  return {};
}

std::string KeyPairs::Wrong() const {
  for (const auto& [name, pair] : pairs_) {
    if (std::string wrong = WrongOf(pair); !wrong.empty()) return wrong;
  }
  return wrong_;
}

}  // namespace kindred
