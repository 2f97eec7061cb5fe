// Clients of a simulated cluster whose whole history, with flushes, swaps and transactions, has to
// be linearizable (store_history.h). MOMENT_SEEDS in the environment runs more seeds.
#ifndef KINDRED_TESTS_SIM_MOMENT_STORY_H_
#define KINDRED_TESTS_SIM_MOMENT_STORY_H_

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "families/families.h"
#include "message/message_version.h"
#include "tests/sim/operator.h"
#include "tests/sim/seeds.h"
#include "tests/sim/store_history.h"

namespace kindred {

inline constexpr char kCallsItsArguments[] = "return redis.call(unpack(ARGV))";

// SWAPDB is a command of the server, which simulated nodes lack.
inline const CommandTable& CommandsWithSwap() {
  static constexpr CommandRow kSwap[] = {
      {.name = "swapdb", .arity = 3, .kind = RowKind::kKeyspace}};
  static const CommandTable kTable([] {
    auto families = DataCommandFamilies();
    families.emplace_back(kSwap);
    return families;
  }());
  return kTable;
}

class MomentStory {
 public:
  using Multi = std::vector<StoreCommand>;
  using Draw = Multi (MomentStory::*)();

  MomentStory(uint64_t seed, WorldOptions options) : op(seed, Varied(seed, options)) {
    op.Wait(0.3);
    for (size_t node = 0; node < world.size(); ++node) {
      if (world.node(node).up()) AddSwap(node);
    }
    world.on_crash = [this](size_t node) { open_.erase(node); };
  }

  void Restart(size_t node) {  // also one that is down
    world.CrashNode(node);
    world.StartNode(node);
    op.WaitUntil([&] { return world.node(node).up(); }, 1);
    AddSwap(node);
  }

  // Each node takes the others for the previous release, until a link comes up anew.
  void UsePreviousRelease() {
    for (size_t node = 0; node < world.size(); ++node) {
      for (const size_t other : op.AllBut({node}))
        world.node(node).shared().cluster().OnPeerVersion(op.IdOf(other), kMessageVersion - 1);
    }
  }

  // So that nodes hear of a thing at different times.
  void DelayLinks() {
    for (size_t from = 0; from < world.size(); ++from) {
      for (const size_t to : op.AllBut({from}))
        world.SetLinkFault(from, to, {.delay_us = Below(4) == 0 ? Below(15'000) : 0});
    }
  }

  // Returns its number.
  size_t Send(
      size_t node, const Multi& multi, const std::function<void()>& then = [] {}) {
    const size_t number = calls.size();
    calls.push_back({multi, world.now_us()});
    ++open_[node];
    const auto done = [this, node, number, then,
                       lacked = lacks_majority()](const std::string& reply) {
      const bool is_refused = reply.starts_with("-NOQUORUM") && !reply.ends_with("take effect\r\n");
      const bool did_nothing =
          has_faults
              ? reply.starts_with('-') && reply.find(" may ") == std::string::npos &&
                    reply.find("is applied") == std::string::npos
              : is_refused && (lacked || lacks_majority()) && !op.view(0).topology().is_moving();
      if (reply.starts_with('-')) errors[number] = reply;
      if (did_nothing) {
        calls[number] = {{}, calls[number].start, world.now_us()};  // it must have no effect
      } else if (reply.starts_with('-')) {
        if (!has_faults) error_ = calls[number].commands[0].words[0] + ": " + reply;
      } else {
        calls[number].reply = reply;
        calls[number].end = world.now_us();
      }
      if (--open_[node] == 0) open_.erase(node);
      then();
    };
    Submit(node, multi, done);
    return number;
  }

  void AddClient(size_t node, Draw draw, uint64_t pause_us = 3000) {
    world.After(1 + Below(pause_us), [=, this] {
      if (!is_over_ && world.node(node).up())
        Send(node, (this->*draw)(), [=, this] { AddClient(node, draw, pause_us); });
    });
  }

  Multi Write() {
    const std::string value = std::to_string(100 * calls.size());
    const auto [one, other] = TwoKeys();
    return OneOf({{{0, {"incr", one}}},
                  {{0, {"mset", one, value, other, value}}},
                  {{0, {"copy", one, other, "replace"}}},
                  {{0, {"incr", one}}, {0, {"incr", other}}}});
  }
  Multi Read() { return OneOf({{{0, {"get", TwoKeys().first}}}, {{0, {"mget", "a", "b", "c"}}}}); }
  Multi OnBoth() {
    const auto [one, other] = TwoKeys();
    return OneOf({{{1, {"incr", one}}},
                  {{0, {"move", one, "1"}}},
                  {{1, {"move", one, "0"}}},
                  {{0, {"incr", one}}, {1, {"incr", other}}},
                  {{0, {"get", one}}, {1, {"get", other}}}});
  }
  Multi OnAllKeys() {
    const std::string value = std::to_string(calls.size());
    return OneOf({{{0, {"mset", "a", value, "b", value, "c", value}}},
                  {{0, {"mget", "a", "b", "c"}}},
                  {{0, {"del", "a", "b", "a", "c"}}}});
  }
  Multi Flush() { return OneOf({{{0, {"flushall"}}}, {{0, {"flushdb"}}}}); }
  Multi Swap() { return OneOf({{{0, {"swapdb", "0", "1"}}}, {{0, {"swapdb", "1", "0"}}}}); }
  Multi ScriptedFlushOrSwap() {
    StoreCommand script = OneOf({Flush(), Swap()}).front();
    const std::string lists = Below(2) == 0 ? "redis.call('keys', '*') " : "";
    script.words.insert(script.words.begin(), {"eval", lists + kCallsItsArguments, "0"});
    return OneOf({{script}, {script, {0, {"incr", TwoKeys().first}}}});
  }

  // What has gone wrong; empty: nothing.
  std::string RunFor(double seconds) {
    op.Wait(seconds);
    is_over_ = true;
    if (!op.WaitUntil([this] { return open_.empty(); }, 10)) return "a command hangs";
    return error_.empty() ? CheckStoreHistory(calls) : error_;
  }

  // Until a message of this kind is sent.
  template <typename M>
  bool RunUntilSent(const std::function<bool(const M&)>& is_it) {
    bool is_sent = false;
    world.on_message = [&](const Message& message) {
      is_sent = is_sent || (message.Is<M>() && is_it(message.Get<M>()));
    };
    for (int i = 0; i < 2'000'000 && !is_sent; ++i) world.RunUntil(world.now_us() + 1);
    world.on_message = nullptr;
    return is_sent;
  }

  std::string KeyWithPrimary(size_t node) {
    std::string key = "k";
    while (world.node(node).node().RouteOf(key) != kSelf) key += "k";
    return key;
  }

  uint64_t Below(uint64_t bound) { return world.random().Below(bound); }

  Operator op;
  World& world = op.world();
  std::vector<StoreCall> calls;
  std::map<size_t, std::string> errors;  // by call
  // Then any command may fail, and its error says whether it may have run.
  bool has_faults = false;
  Consistency consistency;
  uint8_t protocol = 0;  // as HELLO in a MULTI sets it; then the coordinator computes that
  Atomicity atomicity = Atomicity::kAuto;
  // Then a command may be refused, but not before a join is complete.
  std::function<bool()> lacks_majority = [] { return false; };

 private:
  static WorldOptions Varied(uint64_t seed, WorldOptions options) {
    options.loops = seed % 3 == 0;
    return options;
  }

  void AddSwap(size_t node) {
    world.node(node).shared().scripts().set_commands(CommandsWithSwap());
  }
  Multi OneOf(const std::vector<Multi>& all) { return all[Below(all.size())]; }
  std::pair<std::string, std::string> TwoKeys() {
    const std::string names = "abc";
    const uint64_t one = Below(3);
    return {names.substr(one, 1), names.substr((one + 1 + Below(2)) % 3, 1)};
  }

  void Submit(size_t node, const Multi& multi, const TestNode::Done& done) {
    Request request{.args = {},
                    .consistency = &consistency,
                    .deadline_ms = world.NowMs(node) + Settings().request_timeout_ms,
                    .atomicity = atomicity,
                    .connection = calls.size(),
                    .multi = multi.size() > 1};
    std::vector<std::vector<std::string_view>> views;
    views.reserve(multi.size());
    for (const auto& [db, words] : multi) {
      request.row = (words[0] == "swapdb" ? CommandsWithSwap() : NodeCommands()).Find(words[0]);
      request.args = views.emplace_back(words.begin(), words.end());
      request.db = db;
      request.commands.push_back({request.row, request.args, db, protocol});
    }
    if (request.multi || views.front().front() == "move")
      return world.node(node).SubmitCompound(request, world.NowMs(node), done);
    request.commands.clear();
    world.node(node).Submit(request, world.NowMs(node), done);
  }

  std::map<size_t, size_t> open_;  // by node
  bool is_over_ = false;
  std::string error_;
};

inline void AddMixedClients(MomentStory& story, size_t nodes) {
  for (const MomentStory::Draw draw :
       {&MomentStory::Write, &MomentStory::Read, &MomentStory::OnBoth}) {
    story.AddClient(story.Below(nodes), draw);
    story.AddClient(story.Below(nodes), draw);
  }
}

inline StoreCommand ScriptedFlush() { return {0, {"eval", kCallsItsArguments, "0", "flushdb"}}; }

// So many keys stand between these two that other commands run meanwhile, if it goes key by key.
inline MomentStory::Multi WideDelete(const std::string& first, const std::string& last) {
  std::vector<std::string> words = {"del", first};
  for (int i = 0; i < 990; ++i) words.push_back(std::to_string(i));
  words.push_back(last);
  return {{0, words}};
}

inline void ExpectOneMoment(std::string (*story)(uint64_t, const Rules&), uint64_t times = 1) {
  const uint64_t seeds = times * FromEnvironment("MOMENT_SEEDS", QuickOrFull(3, 4));
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    const std::string wrong = story(seed, {});
    EXPECT_TRUE(wrong.empty()) << "seed " << seed << ": " << wrong;
  }
}

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_MOMENT_STORY_H_
