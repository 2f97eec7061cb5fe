#include "pipeline/scheduler.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace kindred {
namespace {

using Rounds = std::vector<std::string>;

// Key n is in slot n / 10.
Footprint OnKey(uint32_t key, bool writes) {
  Footprint command;
  command.keys = {{key, static_cast<uint16_t>(key / 10), writes}};
  command.writes = writes;
  return command;
}
Footprint Get(uint32_t key) { return OnKey(key, false); }
Footprint Set(uint32_t key) { return OnKey(key, true); }
Footprint Push(uint32_t key) {
  Footprint command = Set(key);
  command.hands_over = true;
  return command;
}
Footprint Multi(uint32_t key) {
  Footprint command = Set(key);
  command.is_ordered = true;
  return command;
}
Footprint Script(uint32_t key) {
  Footprint command = Set(key);
  command.scripts = 1;
  command.MakeStrict();
  return command;
}
Footprint Confined(uint32_t key) {
  Footprint command = Script(key);
  command.Confine();
  return command;
}
Footprint Publish() {
  Footprint command;
  command.publishes = true;
  command.may_join = false;
  return command;
}

class SchedulerTest : public testing::Test {
 protected:
  // They are numbered from 1.
  void Add(const std::vector<Footprint>& commands) {
    for (const Footprint& command : commands) scheduler_.AddWaiting(++last_id_, command);
  }
  // The same for `count` keys, each in a slot of its own.
  void AddEach(uint32_t count, const std::vector<Footprint (*)(uint32_t)>& commands) {
    for (uint32_t key = 1; key <= count; ++key) {
      for (const auto command : commands) Add({command(10 * key)});
    }
  }
  // What starts now; the commands of a segment are joined by "+".
  std::string Start() {
    std::string text;
    for (const Scheduler::Segment& segment : started_ = scheduler_.TakeReady(load_)) {
      for (const uint64_t id : segment.ids)
        text += (id == segment.ids.front() ? " " : "+") + std::to_string(id);
    }
    return text.erase(0, 1);
  }
  void EndStarted() {
    for (const Scheduler::Segment& segment : started_) {
      for (const uint64_t id : segment.ids) scheduler_.OnEnded(id);
    }
  }
  Rounds RunAll(const std::vector<Footprint>& commands = {}) {
    Add(commands);
    Rounds rounds;
    for (; scheduler_.waiting() > 0 && rounds.size() < 1000; EndStarted())
      rounds.push_back(Start());
    return rounds;
  }

  Rules rules_;
  Scheduler scheduler_{rules_};
  uint64_t last_id_ = 0;
  size_t load_ = 0;
  std::vector<Scheduler::Segment> started_;
};

TEST_F(SchedulerTest, CommandsOnOtherSlotsAreFreeAndThoseOnTheSameAreNot) {
  scheduler_.AddStarted(1, Get(10));
  EXPECT_TRUE(scheduler_.IsFree(Set(20)));
  EXPECT_FALSE(scheduler_.IsFree(Get(11)));
  scheduler_.OnEnded(1);
  EXPECT_TRUE(scheduler_.IsFree(Get(11)));
}

TEST_F(SchedulerTest, CommandsOfOneSlotJoinInTheirOrder) {
  EXPECT_EQ(RunAll({Set(10), Set(20), Set(11), Get(12), Set(21)}), Rounds{"1+3+4 2+5"});
}

TEST_F(SchedulerTest, LaterCommandsPassOneThatWaitsForItsSlot) {
  scheduler_.AddStarted(++last_id_, Set(10));
  Add({Set(11), Set(20)});
  EXPECT_EQ(Start(), "3");
  EXPECT_TRUE(scheduler_.IsFree(Get(30)));
}

TEST_F(SchedulerTest, NothingPassesAWriteThatIsReadBack) {
  EXPECT_EQ(RunAll({Set(10), Get(10), Set(20)}), (Rounds{"1+2", "3"}));
}

TEST_F(SchedulerTest, PairsOfAWriteAndAPushTakeTwoRounds) {
  EXPECT_EQ(RunAll({Set(10), Push(90), Set(20), Push(90), Set(30), Push(90)}),
            (Rounds{"1 3 5", "2+4+6"}));
}

TEST_F(SchedulerTest, APushWaitsNeitherForReadsNorForOtherPushes) {
  EXPECT_EQ(RunAll({Get(10), Push(20), Push(30)}), Rounds{"1 2 3"});
}

TEST_F(SchedulerTest, AMessageWaitsForAllWritesAndOnlyAScriptWaitsForIt) {
  EXPECT_EQ(RunAll({Push(10), Publish(), Publish(), Set(20), Script(30)}),
            (Rounds{"1 4", "2 3", "5"}));
}

TEST_F(SchedulerTest, ATransactionComesBetweenAllOthers) {
  EXPECT_EQ(RunAll({Get(10), Multi(20)}), (Rounds{"1", "2"}));
  EXPECT_EQ(RunAll({Multi(20), Get(10)}), (Rounds{"3", "4"}));
}

TEST_F(SchedulerTest, ConfinedScriptsRunSideBySideButBetweenWritesAndPushes) {
  EXPECT_EQ(RunAll({Confined(10), Confined(20), Push(30)}), (Rounds{"1 2", "3"}));
  EXPECT_EQ(RunAll({Set(10), Confined(20), Get(30)}), (Rounds{"4 6", "5"}));
}

TEST_F(SchedulerTest, AChainOverManySlotsIsOneSegment) {
  AddEach(50, {Push, Set});
  EXPECT_EQ(RunAll().size(), 1U);
  AddEach(50, {Set, Get});
  EXPECT_EQ(RunAll().size(), 1U);
  EXPECT_TRUE(started_.front().no_wait());
}

TEST_F(SchedulerTest, IndependentCommandsBehindAChainStayOutOfItsSegment) {
  AddEach(10, {Multi});
  for (uint32_t key = 1000; key < 2000; key += 10) Add({Set(key)});
  Start();
  ASSERT_EQ(started_.size(), 1U);
  EXPECT_LT(started_.front().ids.size(), 30U);
}

TEST_F(SchedulerTest, OnABusyNodeOnlyTransactionsOnTheSameKeysJoin) {
  load_ = 10;
  AddEach(16, {Multi});
  EXPECT_EQ(RunAll().size(), 16U);
  Footprint both = Multi(10);
  both.keys.push_back(Set(20).keys.front());
  EXPECT_EQ(RunAll(std::vector(16, both)).size(), 1U);
  EXPECT_FALSE(started_.front().no_wait());
}

TEST_F(SchedulerTest, ARefusedSegmentRunsAgainInHalves) {
  Add({Set(10), Set(11), Set(12), Set(13)});
  EXPECT_EQ(Start(), "1+2+3+4");
  scheduler_.OnRefused(started_.front());
  EXPECT_EQ(Start(), "1+2");
  scheduler_.OnRefused(started_.front());
  EXPECT_EQ(RunAll(), (Rounds{"1", "2", "3+4"}));
}

TEST_F(SchedulerTest, AfterANoWaitAbortTheNextAreNarrowerForAWhile) {
  AddEach(100, {Multi});
  Start();
  scheduler_.OnRefused(started_.front());
  RunAll();
  AddEach(100, {Multi});
  EXPECT_EQ(RunAll().size(), 2U);
  RunAll(std::vector(2000, Set(10)));
  AddEach(100, {Multi});
  EXPECT_EQ(RunAll().size(), 1U);
}

TEST_F(SchedulerTest, ASegmentIsBounded) {
  EXPECT_EQ(RunAll(std::vector(Scheduler::kCommandsMax + 1, Set(10))).size(), 2U);
  EXPECT_EQ(RunAll(std::vector(Scheduler::kScriptsMax + 1, Script(10))).size(), 2U);
  Footprint large = Set(10);
  large.bytes = Scheduler::kBytesMax / 2;
  EXPECT_EQ(RunAll(std::vector(3, large)).size(), 2U);
}

TEST_F(SchedulerTest, OtherTermsEndASegment) {
  Footprint other = Set(10);
  other.terms = 1;
  EXPECT_EQ(RunAll({Set(10), Set(10), other}), (Rounds{"1+2", "3"}));
}

// The rules of pipeline/dependencies.h for two commands, but the fourth.
bool ComesAfter(const Footprint& later, const Footprint& earlier) {
  if (earlier.publishes) return later.follows_messages;
  if (later.is_ordered || earlier.is_ordered) return true;
  if (later.publishes) return earlier.writes;
  if (later.hands_over && earlier.writes && !earlier.hands_over) return true;
  return later.OnlySlot() == earlier.OnlySlot();
}

RC_GTEST_FIXTURE_PROP(SchedulerTest, NothingStartsBeforeWhatItComesAfterHasEnded,
                      (const std::vector<uint16_t>& draws)) {
  std::vector<Footprint> commands = {{}};  // by id
  std::set<uint64_t> open;
  std::vector<Scheduler::Segment> running;
  const auto start = [&](const Scheduler::Segment& segment) {
    RC_ASSERT(std::ranges::is_sorted(segment.ids));
    for (const uint64_t id : segment.ids) {
      for (const uint64_t other : open) {
        if (other < id && std::ranges::count(segment.ids, other) == 0)
          RC_ASSERT(!ComesAfter(commands[id], commands[other]));
      }
    }
    running.push_back(segment);
  };
  const auto step = [&](size_t draw) {
    for (const Scheduler::Segment& segment : scheduler_.TakeReady(0)) start(segment);
    RC_ASSERT(running.empty() == open.empty());
    if (running.empty()) return;
    std::swap(running[draw % running.size()], running.back());
    const Scheduler::Segment segment = running.back();
    running.pop_back();
    if (segment.ids.size() > 1 && draw % 5 == 1) return scheduler_.OnRefused(segment);
    for (const uint64_t id : segment.ids) {
      scheduler_.OnEnded(id);
      open.erase(id);
    }
  };
  for (const uint16_t draw : draws) {
    const uint32_t key = draw / 64 % 60;
    const Footprint kinds[] = {Get(key),   Set(key),    Set(key),      Push(key),
                               Multi(key), Script(key), Confined(key), Publish()};
    commands.push_back(kinds[draw % 8]);
    open.insert(++last_id_);
    if (scheduler_.IsFree(commands.back())) {
      start({.ids = {last_id_}});
      scheduler_.AddStarted(last_id_, commands.back());
    } else {
      scheduler_.AddWaiting(last_id_, commands.back());
    }
    if (draw / 8 % 8 == 1) step(key);
  }
  while (!open.empty()) step(0);
}

}  // namespace
}  // namespace kindred
