// A node that returns does no harm (maintenance/return_tracker.h). Each story returns the harm that
// it has seen, and is also run without the rules that prevent it.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "clients/cluster_client.h"
#include "clients/cluster_replies.h"
#include "fmt/format.h"
#include "state/room.h"
#include "tests/sim/operator.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/searches.h"
#include "tests/sim/steady_clients.h"

namespace kindred {
namespace {

enum class Absence : uint8_t { kCrash, kCut, kPause };
constexpr size_t kAbsent = 2;

class ReturnStory : public Operator {
 public:
  ReturnStory(uint64_t seed, const Rules& rules, size_t nodes = 3)
      : Operator(seed, Servers(nodes, rules)) {
    Wait(1);
  }

  Shared& shared(size_t node) { return world().node(node).shared(); }
  IndexBacklog& backlog(size_t node) { return shared(node).stripes().index_backlog(); }

  // Runs the command at node 0, with each of these numbers behind its key.
  void ForKeys(int from, int until, const std::vector<std::string>& command) {
    const auto open = std::make_shared<int>(0);
    for (int i = from; i < until; ++i) {
      std::vector<std::string> args = command;
      args[1] += std::to_string(10'000 + i);
      ++*open;
      world().Command(0, std::move(args), {}, 1000, [open](const std::string& reply) {
        EXPECT_FALSE(reply.starts_with('-')) << reply;
        --*open;
      });
      if (*open == 100 || i + 1 == until) WaitUntil([&] { return *open == 0; }, 5);
    }
    EXPECT_EQ(*open, 0);
  }
  void CreateIndex() {
    const auto reply = std::make_shared<std::string>();
    SubmitSearch(world(), 0, {"ft.create", "i", "schema", "n", "numeric"},
                 [reply](const std::string& its) { *reply = its; });
    Wait(1);
    EXPECT_EQ(*reply, "+OK\r\n");
  }

  void Miss(Absence absence, const std::function<void()>& writes) {
    constexpr uint64_t kPauseUs = 6 * kSecondUs;
    const uint64_t begun_us = world().now_us();
    if (absence == Absence::kCrash) world().CrashNode(kAbsent);
    if (absence != Absence::kCrash) SetCut({kAbsent}, AllBut({kAbsent}), true);
    if (absence == Absence::kPause) world().PauseNode(kAbsent, kPauseUs);
    Wait(2);
    writes();
    Wait(1);
    if (absence == Absence::kPause) world().RunUntil(begun_us + kPauseUs);
    if (absence == Absence::kCrash) world().StartNode(kAbsent);
    if (absence != Absence::kCrash) SetCut({kAbsent}, AllBut({kAbsent}), false);
  }

  // How many vnodes the node leads, as `at` sees it.
  size_t Led(size_t node, size_t at) {
    const Peer peer = shared(at).cluster().PeerOf(IdOf(node));
    size_t led = 0;
    for (uint32_t vnode = 0; vnode < view(at).topology().vnode_count(); ++vnode)
      led += view(at).PrimaryOf(vnode) == peer ? 1 : 0;
    return led;
  }

  // Looks for harm every few milliseconds, until the node has led again for a second.
  std::string Watch(const std::function<std::string()>& harm) {
    for (int looks = 0, leading = 0; leading < 200; ++looks) {
      if (looks == 10'000) return "it never leads again";
      Wait(0.005);
      if (std::string seen = harm(); !seen.empty()) return seen;
      leading += Led(kAbsent, 0) > 0 ? 1 : 0;
    }
    return "";
  }
};

template <Absence kAbsence, size_t kNodes = 3>
std::string MiscountsKeys(uint64_t seed, const Rules& rules) {
  ReturnStory story(seed, rules, kNodes);
  story.Miss(kAbsence, [&] { story.ForKeys(0, 1500, {"set", "k", "v"}); });
  story.world().set_message_us(50);
  return story.Watch([&] {
    const std::string reply = story.Ask(0, {"dbsize"});
    return reply == ":1500\r\n" ? "" : "DBSIZE is " + reply;
  });
}

TEST(Return, DbsizeIsRightAfterEveryKindOfAbsence) {
  EXPECT_EQ(MiscountsKeys<Absence::kPause>(1, {}), "");
  EXPECT_EQ((MiscountsKeys<Absence::kCrash, 5>(1, {})), "");
  EXPECT_EQ((MiscountsKeys<Absence::kCut, 5>(1, {})), "");
}
TEST(ReturnSabotage, RepairOnReturn) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::repair_on_return, MiscountsKeys<Absence::kCrash>));
}
TEST(ReturnSabotage, NoticeIsolation) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::notice_isolation, MiscountsKeys<Absence::kCut>));
}

std::string LeadsBeforeItsRepair(uint64_t seed, const Rules& rules) {
  ReturnStory story(seed, rules);
  story.Miss(Absence::kCrash, [&] { story.ForKeys(0, 1500, {"set", "k", "v"}); });
  story.world().set_message_us(50);
  return story.Watch([&] {
    const bool is_repairing = story.view(kAbsent).sync_state(kSelf).is_repairing;
    return is_repairing && story.Led(kAbsent, 0) > 0 ? "it leads" : "";
  });
}

TEST(ReturnSabotage, YieldPrimaries) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::yield_primaries, LeadsBeforeItsRepair));
}

// It returns alone. When the others follow, it is a primary at once.
std::string MiscountsAfterAnOutage(uint64_t seed, const Rules& rules) {
  ReturnStory story(seed, rules);
  story.Miss(Absence::kCrash, [&] {
    story.ForKeys(0, 1500, {"set", "k", "v"});
    for (size_t node : {0, 1}) story.world().CrashNode(node);
  });
  story.Wait(1);
  std::string reply = story.Ask(kAbsent, {"dbsize"});
  if (!reply.starts_with("-NOQUORUM")) return "alone, DBSIZE is " + reply;
  story.world().set_message_us(50);
  for (size_t node : {0, 1}) story.world().StartNode(node);
  for (int looks = 0; looks < 1000 && reply.starts_with("-NOQUORUM"); ++looks) {
    story.Wait(0.005);
    reply = story.Ask(kAbsent, {"dbsize"});
  }
  return reply == ":1500\r\n" ? "" : "DBSIZE is " + reply;
}

TEST(ReturnSabotage, DistrustCounts) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::distrust_totals, MiscountsAfterAnOutage));
}

// Slow workers keep two nodes catching up.
std::string OneLeadsAll(uint64_t seed, const Rules& rules) {
  ReturnStory story(seed, rules);
  story.CreateIndex();
  const size_t share = story.Led(0, 0);
  for (size_t node : {1, 2}) story.world().node(node).tasks_every_ms = 60'000;
  for (size_t node : {0, 1, 2}) story.world().CrashNode(node);
  for (size_t node : {0, 1, 2}) story.world().StartNode(node);
  story.Wait(2);
  EXPECT_FALSE(story.view(0).IsCatchingUp(kSelf));
  EXPECT_TRUE(story.view(1).IsCatchingUp(kSelf));
  return story.Led(0, 0) == share ? "" : fmt::format("it leads {} vnodes", story.Led(0, 0));
}

TEST(ReturnSabotage, YieldToEarlier) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::yield_to_earlier, OneLeadsAll));
}

TEST(Return, TheSurvivorOfAnOutageLeadsUntilTheOthersHaveCaughtUp) {
  ReturnStory story(1, {});
  story.CreateIndex();
  for (size_t node : {1, 2}) story.world().node(node).tasks_every_ms = 60'000;
  for (size_t node : {1, 2}) story.world().CrashNode(node);
  story.Wait(3);
  for (size_t node : {1, 2}) story.world().StartNode(node);
  story.Wait(2);
  for (size_t at : {0, 1, 2}) EXPECT_EQ(story.Led(0, at), 16u);
  story.world().CrashNode(0);
  story.Wait(1);
  EXPECT_EQ(story.Ask(1, {"incr", "k"}), ":1\r\n") << "the last choice is still a choice";
}

TEST(Return, ItCatchesUpUnderWritesAndNoRequestFails) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    ReturnStory story(seed, {});
    SteadyClients clients(story.world());
    story.Miss(Absence::kCrash, [] {});
    const uint64_t returned_us = story.world().now_us();
    EXPECT_EQ(story.Watch([] { return ""; }), "");
    EXPECT_EQ(clients.Unserved(returned_us, story.world().now_us(), 1'000'000, kAbsent), "");
    clients.Stop();
    story.Wait(2);
    EXPECT_EQ(clients.Wrong(), "");
  }
}

// Only the keys that were deleted meanwhile put the node above the limit.
template <EvictionSettings::By kBy>
std::string EnforcesStaleTotals(uint64_t seed, const Rules& rules) {
  ReturnStory story(seed, rules);
  const std::string value(1000, 'v');
  story.ForKeys(0, 1500, {"set", "k", value});
  story.Wait(1);
  story.Miss(Absence::kCrash, [&] { story.ForKeys(500, 1500, {"del", "k"}); });
  story.world().set_message_us(200);
  for (size_t node : {0, 1, 2}) story.shared(node).eviction().Set({700'000, kBy});
  Shared& its = story.shared(kAbsent);
  const auto enforces = [&] {
    return its.eviction().evicted_keys() > 0 ||
           RoomNow(its.eviction(), its.stripes()) == Eviction::Room::kNone;
  };
  std::string harm = story.Watch([&] { return enforces() ? "it enforces the limit" : ""; });
  its.eviction().Set({300'000, kBy});
  EXPECT_TRUE(story.WaitUntil(enforces, 2));
  return harm;
}

TEST(ReturnSabotage, DistrustTotals) {
  using By = EvictionSettings::By;
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::distrust_totals, EnforcesStaleTotals<By::kTime>));
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::distrust_totals, EnforcesStaleTotals<By::kNothing>));
}

// It has not restarted, so it passes for the survivor of an outage.
TEST(Return, ANodeThatWasCutOffEvictsNothingThoughTheOthersHaveRestarted) {
  ReturnStory story(1, {});
  story.ForKeys(0, 1500, {"set", "k", std::string(1000, 'v')});
  story.CreateIndex();
  story.Miss(Absence::kCut, [&] {
    story.ForKeys(500, 1500, {"del", "k"});
    for (size_t node : {0, 1}) story.world().node(node).tasks_every_ms = 60'000;
    for (size_t node : {0, 1}) story.world().CrashNode(node);
    for (size_t node : {0, 1}) story.world().StartNode(node);
  });
  story.world().set_message_us(200);
  ASSERT_TRUE(
      story.WaitUntil([&] { return !story.view(kAbsent).sync_state(kSelf).is_isolated; }, 2));
  story.shared(kAbsent).eviction().Set({700'000, EvictionSettings::By::kTime});
  story.Wait(4);
  EXPECT_FALSE(story.view(kAbsent).IsCatchingUp(kSelf));
  EXPECT_EQ(story.Ask(0, {"dbsize"}), ":500\r\n");
}

// They hear each other sooner than the rest.
TEST(Return, TwoNodesThatReturnTogetherYield) {
  ReturnStory story(1, {}, 5);
  story.SetCut({3, 4}, {0, 1, 2}, true);
  story.Wait(2);
  story.SetCut({3, 4}, {0, 1, 2}, false);
  for (size_t from : {0, 1, 2}) story.world().SetLinkFault(from, 4, {.delay_us = 30'000});
  ASSERT_TRUE(story.view(4).sync_state(kSelf).is_catching_up);
  for (int ms = 0; story.view(4).sync_state(kSelf).is_catching_up; ++ms) {
    ASSERT_TRUE(story.view(4).sync_state(kSelf).yields);
    ASSERT_LT(ms, 5000);
    story.Wait(0.001);
  }
}

std::string BurdensOthersWithItsIndex(uint64_t seed, const Rules& rules) {
  ReturnStory story(seed, rules);
  story.CreateIndex();
  story.Miss(Absence::kCrash, [&] { story.ForKeys(0, 5000, {"hset", "d", "n", "1"}); });
  story.world().node(kAbsent).tasks_every_ms = 60;
  return story.Watch([&]() -> std::string {
    const size_t marked = story.backlog(kAbsent).marked;
    if (story.backlog(0).holds_writers) return "the writers of another node wait";
    if (marked > 0 && story.Led(kAbsent, 0) > 0) return "it leads before it has indexed";
    return marked > 3500 ? "its repair outruns its indexer" : "";
  });
}

TEST(ReturnSabotage, IndexOnReturn) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::index_on_return, BurdensOthersWithItsIndex));
}
TEST(ReturnSabotage, SpareWriters) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::spare_writers, BurdensOthersWithItsIndex));
}
TEST(ReturnSabotage, PaceByIndex) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::pace_by_index, BurdensOthersWithItsIndex));
}

// A client of node 0 routes by the map of the outage.
std::string RedirectsWithinTheBackoff(uint64_t seed, const Rules& rules) {
  ReturnStory story(seed, rules);
  SlotMaps maps;
  std::shared_ptr<const SlotMap> held;
  story.Miss(Absence::kCrash, [&] { held = maps.Update(story.view(0))->maps.back(); });
  ClusterClient client(maps, story.view(0), "127.0.0.1:50000");
  client.OnLibraryName("Lettuce");
  const auto is_redirected = [&] {
    const ClusterView& view = story.view(0);
    const auto slot = static_cast<uint16_t>(story.world().random().Below(kSlots));
    const uint32_t vnode = view.topology().VnodeOf(slot);
    EXPECT_EQ(view.PeerOfNode(MasterOf(view, vnode)), view.PrimaryOf(vnode));
    return held->IsOwn(vnode) &&
           client.Route(view, {.slot = slot}, story.world().NowMs(0)).has_value();
  };
  for (int ms = 0; ms < 40'000; ms += 20) {
    story.Wait(0.02);
    if (is_redirected()) return ms > 31'000 ? "" : fmt::format("MOVED after {} ms", ms);
  }
  return "it is never redirected";
}

TEST(ReturnSabotage, DelayMoved) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::delay_moved, RedirectsWithinTheBackoff));
}

}  // namespace
}  // namespace kindred
