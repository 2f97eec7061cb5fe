#include "primary/key_queues.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "request/operation.h"

namespace kindred {
namespace {

class KeyQueuesTest : public testing::Test {
 protected:
  // An operation on these keys, which are numbers.
  OperationPtr On(const std::vector<size_t>& keys, uint64_t deadline_ms = 1000) {
    auto operation = std::make_shared<Operation>();
    for (size_t key : keys) operation->entries.push_back(&entries_[key]);
    operation->deadline_ms = deadline_ms;
    return operation;
  }
  OperationPtr Added(const std::vector<size_t>& keys, uint64_t deadline_ms = 1000) {
    OperationPtr operation = On(keys, deadline_ms);
    EXPECT_TRUE(queues_.Add(operation));
    return operation;
  }
  void End(const OperationPtr& operation) { queues_.Release(operation->entries); }

  Operations Gathered(const OperationPtr& first, const OperationPtr& refused = nullptr) {
    Operations joined;
    queues_.Gather(first, [&](const OperationPtr& next, std::span<CachedRecord* const>) {
      if (next != refused) joined.push_back(next);
      return next != refused;
    });
    return joined;
  }

  CachedRecord entries_[4] = {CachedRecord("a"), CachedRecord("b"), CachedRecord("c"),
                              CachedRecord("d")};
  KeyQueues<Operation, &Operation::entries> queues_{3};
};

TEST_F(KeyQueuesTest, OneAtATimeHasAKey) {
  const OperationPtr first = Added({0}), second = Added({0});
  EXPECT_EQ(queues_.Next(), first);
  EXPECT_EQ(queues_.Next(), nullptr);
  End(first);
  EXPECT_EQ(queues_.Next(), second);
}

TEST_F(KeyQueuesTest, KeysDoNotWaitForEachOther) {
  const OperationPtr first = Added({0}), other = Added({1});
  const OperationPtr one = queues_.Next(), two = queues_.Next();
  EXPECT_TRUE((one == first && two == other) || (one == other && two == first));
}

TEST_F(KeyQueuesTest, WhoWantsSeveralWaitsUntilItIsTheFirstOfAll) {
  const OperationPtr holder = Added({0});
  EXPECT_EQ(queues_.Next(), holder);
  const OperationPtr both = Added({0, 1}), behind = Added({1});
  EXPECT_EQ(queues_.Next(), nullptr) << "who came later does not overtake it on the free key";
  End(holder);
  EXPECT_EQ(queues_.Next(), both);
  End(both);
  EXPECT_EQ(queues_.Next(), behind);
}

TEST_F(KeyQueuesTest, NoneWaitForEachOtherInACircle) {
  const OperationPtr ab = Added({0, 1}), bc = Added({1, 2}), ca = Added({2, 0});
  for (const OperationPtr& each : {ab, bc, ca}) {
    EXPECT_EQ(queues_.Next(), each);
    End(each);
  }
  EXPECT_EQ(queues_.Next(), nullptr);
  EXPECT_TRUE(queues_.empty());
}

TEST_F(KeyQueuesTest, WhoIsAddedFirstComesBeforeAllThatWait) {
  const OperationPtr holder = Added({0});
  EXPECT_EQ(queues_.Next(), holder);
  Added({0});
  const OperationPtr urgent = On({0, 1});
  queues_.AddFirst(urgent);
  End(holder);
  EXPECT_EQ(queues_.Next(), urgent);
}

TEST_F(KeyQueuesTest, ThoseThatWaitOnlyForABatchJoinItInTheirOrder) {
  const OperationPtr first = Added({0}), second = Added({0, 1}), third = Added({1, 2}),
                     last = Added({0, 2});
  EXPECT_EQ(queues_.Next(), first);
  EXPECT_EQ(Gathered(first), (Operations{second, third, last}));
  EXPECT_FALSE(queues_.IsFree(&entries_[2]));
  EXPECT_TRUE(queues_.IsFree(&entries_[3]));
}

TEST_F(KeyQueuesTest, NobodyJoinsPastOneThatWaitsForAnotherBatch) {
  const OperationPtr other = Added({1});
  EXPECT_EQ(queues_.Next(), other);
  const OperationPtr first = Added({0});
  Added({0, 1});
  Added({0});
  EXPECT_EQ(queues_.Next(), first);
  EXPECT_TRUE(Gathered(first).empty());
}

TEST_F(KeyQueuesTest, NobodyJoinsPastOneThatIsNotTaken) {
  const OperationPtr first = Added({0}), second = Added({0});
  Added({0});
  EXPECT_EQ(queues_.Next(), first);
  EXPECT_TRUE(Gathered(first, second).empty());
  End(first);
  EXPECT_EQ(queues_.Next(), second);
}

TEST_F(KeyQueuesTest, TheLateLeaveAllOfTheirQueuesInTheOrderInWhichTheyCame) {
  const OperationPtr holder = Added({0}, 5);
  EXPECT_EQ(queues_.Next(), holder);
  const OperationPtr both = Added({0, 1}, 10), stays = Added({0}, 20), late = Added({0}, 9);
  EXPECT_TRUE(queues_.TakeLate(8).empty()) << "who has its keys does not wait";
  EXPECT_EQ(queues_.TakeLate(10), (std::vector<OperationPtr>{both, late}));
  EXPECT_TRUE(queues_.TakeLate(10).empty());
  End(holder);
  EXPECT_EQ(queues_.Next(), stays);
}

TEST_F(KeyQueuesTest, ADeadlineMayChangeDuringTheWait) {
  const OperationPtr longer = Added({0, 1}, 10), shorter = Added({0}, 20);
  queues_.ForWaiting(longer->entries.front(),
                     [](Operation& each) { each.deadline_ms = 25 - each.deadline_ms; });
  EXPECT_EQ(queues_.TakeLate(5), std::vector{shorter});
  EXPECT_TRUE(queues_.TakeLate(14).empty());
  EXPECT_EQ(queues_.TakeLate(15), std::vector{longer});
}

TEST_F(KeyQueuesTest, OneThatIsRefusedIsNotOfferedAgainAtEachOfItsKeys) {
  const OperationPtr first = Added({0, 1, 2, 3});
  Added({0, 1, 2, 3});
  ASSERT_EQ(queues_.Next(), first);
  int offers = 0;
  queues_.Gather(first, [&](const auto&, auto) { return ++offers < 0; });
  EXPECT_EQ(offers, 1);
}

TEST_F(KeyQueuesTest, AKeyHasRoomForSoMany) {
  const OperationPtr holder = Added({0});
  EXPECT_EQ(queues_.Next(), holder);
  for (int i = 0; i < 3; ++i) Added({0});
  EXPECT_FALSE(queues_.Add(On({1, 0})));
  End(holder);
  EXPECT_NE(queues_.Next(), nullptr);
  EXPECT_EQ(entries_[1].pins, 0u) << "nothing of it is left";
}

TEST_F(KeyQueuesTest, EntriesStayInTheCacheAsLongAsSomebodyWantsThem) {
  const OperationPtr operation = Added({0, 1});
  EXPECT_EQ(entries_[0].pins, 1u);
  queues_.Next();
  EXPECT_EQ(entries_[1].pins, 1u);
  End(operation);
  queues_.Next();
  EXPECT_EQ(entries_[0].pins + entries_[1].pins, 0u);
  EXPECT_TRUE(queues_.empty());
}

}  // namespace
}  // namespace kindred
