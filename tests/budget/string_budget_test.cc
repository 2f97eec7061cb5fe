// How often the nodes copy a long string, in memory or into a message, while clients at all of them
// use parts of it. The program replaces operator new, and counts the large allocations.
#include <gtest/gtest.h>

#include <cstdlib>
#include <functional>
#include <new>
#include <string>
#include <vector>

#include "message/message_codec.h"
#include "tests/sim/operator.h"

namespace kindred {
namespace {

constexpr size_t kValueBytes = 4u << 20;
constexpr size_t kRounds = 100;  // of each client
// By chance one write in thousands is stored whole, at three replicas.
constexpr size_t kCopiesMax = 30;

size_t copies = 0;

using Words = std::vector<std::string>;
// One command, or a MULTI. "#" stands for a random offset.
using Use = std::vector<Words>;

std::vector<Use> UsesOfOneSlot() {
  const std::string script =
      "redis.call('setbit', KEYS[1], ARGV[1], 1) redis.call('get', KEYS[2]) "
      "return redis.call('setbit', KEYS[1], ARGV[2], 1)";
  return {{{"setbit", "k", "#", "1"}},
          {{"getbit", "k", "#"}},
          {{"bitfield", "k", "incrby", "u9", "#", "1", "get", "u9", "#"}},
          {{"bitfield_ro", "k", "get", "u9", "#"}},
          {{"setrange", "k", "#", "text"}},
          {{"getrange", "k", "500", "600"}},
          {{"append", "k", "text"}},
          {{"strlen", "k"}},
          {{"bitcount", "k", "500", "600"}},
          {{"bitpos", "k", "1", "500", "600"}},
          {{"expire", "k", "#"}},
          {{"persist", "k"}},
          {{"ttl", "k"}},
          {{"eval", script, "2", "k", "{k}config", "#", "#"}},
          {{"setbit", "k", "#", "1"}, {"getbit", "k", "#"}}};
}

class LongString {
 public:
  explicit LongString(size_t nodes) : op_(1, Operator::Servers(nodes)) {
    EXPECT_EQ(op_.Ask(0, {"set", "k", std::string(kValueBytes, '\0')}), "+OK\r\n");
    op_.Wait(1);
    // The simulated links pass messages without encoding them.
    op_.world().on_message = [](const Message& message) {
      std::string bytes;
      EncodeMessage(message, &bytes);
    };
  }

  Operator& op() { return op_; }

  // Each node that is up has a client for each use, and all run at once.
  size_t CopiesFor(const std::vector<Use>& uses) {
    copies = 0;
    for (size_t node = 0; node < op_.world().size(); ++node) {
      if (!op_.world().can_serve(node)) continue;
      for (const Use& use : uses) Send(node, use, kRounds);
    }
    EXPECT_TRUE(op_.WaitUntil([this] { return open_ == 0; }, 60));
    return copies;
  }

 private:
  void Send(size_t node, const Use& use, size_t rounds) {
    Use commands = use;
    for (Words& words : commands) {
      for (std::string& word : words) {
        if (word == "#") word = std::to_string(1000 + op_.world().random().Below(kValueBytes / 2));
      }
    }
    ++open_;
    const auto next = [this, node, &use, rounds](const std::string& reply) {
      EXPECT_FALSE(reply.starts_with('-')) << reply;
      op_.world().After(100, [this, node, &use, rounds] {
        --open_;
        if (rounds > 1) Send(node, use, rounds - 1);
      });
    };
    commands.size() == 1 ? op_.world().Command(node, commands.front(), {}, 2000, next)
                         : op_.world().CompoundCommand(node, commands, {}, 2000, next);
  }

  Operator op_;
  size_t open_ = 0;
};

TEST(StringBudget, CommandsOnPartsCopyNothingAtAnyNode) {
  for (const size_t nodes : {3, 5})
    EXPECT_LE(LongString(nodes).CopiesFor(UsesOfOneSlot()), kCopiesMax) << nodes << " nodes";
}

TEST(StringBudget, NorDoTransactionsAcrossSlots) {
  const std::vector<Use> uses = {{{"setbit", "k", "#", "1"}},
                                 {{"setbit", "k", "#", "1"}, {"incr", "counter"}},
                                 {{"getbit", "k", "#"}, {"get", "counter"}}};
  EXPECT_LE(LongString(3).CopiesFor(uses), kCopiesMax);
}

// The key that it declares is written again as it is (proposer/named_changes.h).
TEST(StringBudget, NorDoesAScriptThatWritesOnlyOtherKeys) {
  const Words script = {
      "eval", "redis.call('incr', '{k}reads') return redis.call('strlen', KEYS[1])", "1", "k"};
  EXPECT_LE(LongString(3).CopiesFor({Use{script}}), kCopiesMax);
}

TEST(StringBudget, ANodeThatDiesAndReturnsCostsAFewCopiesOnce) {
  const std::vector<Use> uses = {{{"setbit", "k", "#", "1"}}, {{"getbit", "k", "#"}}};
  LongString string(3);
  for (size_t node = 0; node < 3; ++node) {
    SCOPED_TRACE(node);
    string.op().world().CrashNode(node);
    EXPECT_LE(string.CopiesFor(uses), kCopiesMax);
    string.op().world().StartNode(node);
    string.op().Wait(0.1);
    EXPECT_LE(string.CopiesFor(uses), 2 * kCopiesMax);
    string.op().Wait(5);
    EXPECT_LE(string.CopiesFor(uses), kCopiesMax);
  }
}

}  // namespace
}  // namespace kindred

[[gnu::noinline]] void* operator new(size_t bytes) {
  if (bytes >= kindred::kValueBytes) ++kindred::copies;
  void* const memory = std::malloc(bytes);
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, size_t) noexcept { std::free(memory); }
