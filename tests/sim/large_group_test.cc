// Recovering an undecided group takes a few times its own bytes, however many keys it has
// (replica/undecided_groups.h).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "message/message_codec.h"
#include "tests/sim/seeds.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

constexpr size_t kElementBytes = 500;
// The write to two replicas, one fetch, its conclusion to two, and the repair of one replica, for
// which each of the three nodes may read a key twice and send it once. Keys and dots add 6 %.
constexpr double kCopiesOfGroupMax = 15;

enum class GroupFault : uint8_t {
  kReplicasStall,    // the write runs out of time
  kReplicaRestarts,  // with the group, but without the news that it is decided
  kPrimaryDies,      // and the first of the others has not got the group,
  kPrimaryDiesToo,   // or the second has not
};

class LargeGroupStory {
 public:
  LargeGroupStory(uint64_t seed, const Rules& rules) : world_(seed, OptionsWith(rules)) {}

  // The bytes of all messages with records, as a multiple of those of the pushed elements.
  double CopiesSent(GroupFault fault, size_t elements) {
    world_.RunUntil(1'000'000);
    EXPECT_EQ(Reply(0, {"rpush", "list", "first"}), ":1\r\n");
    while (!IsPrimary(primary_)) ++primary_;
    size_t sent = 0;
    bool has_struck = false;
    world_.on_message = [&](const Message& message) {
      if (HasRecords(message)) sent += EncodedBytes(message);
      const bool is_due =
          fault == GroupFault::kReplicasStall ? message.Is<Guarded>() : message.Is<GroupDecided>();
      if (is_due && !std::exchange(has_struck, true)) Strike(fault);
    };
    if (fault == GroupFault::kPrimaryDies) world_.SetLinkFault(primary_, Other(1), {.drops = true});
    if (fault == GroupFault::kPrimaryDiesToo)
      world_.SetLinkFault(primary_, Other(2), {.drops = true});
    std::vector<std::string> push = {"rpush", "list"};
    push.resize(2 + elements, std::string(kElementBytes, 'v'));
    world_.Command(primary_, std::move(push), {}, 1000, [](const std::string&) {});
    world_.RunUntil(world_.now_us() + 10'000'000);
    world_.on_message = nullptr;
    EXPECT_TRUE(has_struck);
    ExpectWhole(1 + elements);
    return static_cast<double>(sent) / static_cast<double>(elements * kElementBytes);
  }

 private:
  static WorldOptions OptionsWith(const Rules& rules) {
    WorldOptions options;
    options.rules = rules;
    options.calm = options.as_server = options.healing = true;
    options.nodes = 3;
    return options;
  }

  static bool HasRecords(const Message& m) {
    return m.Is<Guarded, kindred::Tell, Nack, GroupTell, Replicate, Forwarded>();
  }

  static size_t EncodedBytes(const Message& message) {
    std::string bytes;
    EncodeMessage(message, &bytes);
    return bytes.size();
  }

  size_t Other(size_t distance) const { return (primary_ + distance) % world_.size(); }

  bool IsPrimary(size_t node) {
    const ClusterView& view = world_.node(node).node().view();
    return view.PrimaryOf(view.topology().VnodeOf(view.topology().SlotOf("list"))) == kSelf;
  }

  std::string Reply(size_t node, std::vector<std::string> args) {
    std::string reply;
    world_.Command(node, std::move(args), {}, 1000, [&](const std::string& text) { reply = text; });
    while (reply.empty()) world_.RunUntil(world_.now_us() + 10'000);
    return reply;
  }

  void SetLinksOfPrimary(World::LinkFault fault) {
    world_.SetLinkFault(primary_, Other(1), fault);
    world_.SetLinkFault(primary_, Other(2), fault);
  }

  void Strike(GroupFault fault) {
    if (fault == GroupFault::kReplicasStall) {
      SetLinksOfPrimary({.delay_us = 1'500'000});
      return world_.After(1000, [this] { SetLinksOfPrimary({}); });
    }
    const size_t victim = fault == GroupFault::kReplicaRestarts ? Other(1) : primary_;
    victim == primary_ ? SetLinksOfPrimary({.drops = true})
                       : world_.SetLinkFault(primary_, victim, {.drops = true});
    world_.After(20'000, [this, victim] { world_.CrashNode(victim); });
    world_.After(victim == primary_ ? 4'000'000 : 100'000, [this, victim] {
      SetLinksOfPrimary({});
      world_.StartNode(victim);
    });
  }

  void ExpectWhole(size_t elements) {
    for (size_t node = 0; node < world_.size(); ++node) {
      Stripes& stripes = world_.node(node).shared().stripes();
      for (uint32_t i = 0; i < stripes.size(); ++i) EXPECT_TRUE(stripes[i].undecided().empty());
      const std::string all = Reply(node, {"lrange", "list", "0", "-1"});
      EXPECT_EQ(static_cast<size_t>(std::ranges::count(all, '$')), elements);
    }
    EXPECT_EQ(Reply(0, {"lpop", "list"}), "$5\r\nfirst\r\n");
  }

  World world_;
  size_t primary_ = 0;
};

class LargeGroup : public testing::TestWithParam<GroupFault> {};

TEST_P(LargeGroup, IsRecoveredWithAFewCopiesOfIt) {
  for (uint64_t seed = 1; seed <= QuickOrFull(1, 3); ++seed) {
    for (const size_t elements : {400, 4000}) {
      EXPECT_LT(LargeGroupStory(seed, {}).CopiesSent(GetParam(), elements), kCopiesOfGroupMax)
          << "seed " << seed << ", " << elements << " elements";
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Faults, LargeGroup,
                         testing::Values(GroupFault::kReplicasStall, GroupFault::kReplicaRestarts,
                                         GroupFault::kPrimaryDies, GroupFault::kPrimaryDiesToo));

TEST(LargeGroupWithoutOutlines, IsSentForEachOfItsKeys) {
  LargeGroupStory story(1, {.outline_groups = false});
  EXPECT_GT(story.CopiesSent(GroupFault::kReplicasStall, 400), 4 * kCopiesOfGroupMax);
}

}  // namespace
}  // namespace kindred
