// The checker's own test: the named anomalies, long concurrent histories, and a brute force that
// tries every order.
#include "tests/sim/serializability.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"

namespace kindred {
namespace {

class Serializability : public testing::Test {
 protected:
  using History = std::vector<ObservedTransaction>;
  using Values = std::map<std::string, std::string>;
  using enum KeyAccess::Kind;

  static Judgement Judge(const History& history) {
    return CheckSerializability(history, 10'000).verdict;
  }
  static bool Passes(const History& history) {
    EXPECT_NE(Judge(history), Judgement::kUndecided);
    return Judge(history) == Judgement::kLinearizable;
  }

  // Runs it and fills in its reads. False: these differ from what it had.
  static bool Execute(ObservedTransaction& transaction, Values& values) {
    bool agrees = true;
    for (KeyAccess& access : transaction.accesses) {
      std::string& value = values[access.key];
      if (access.kind == kGet) agrees &= std::exchange(access.value, value) == value;
      if (access.kind == kSet) value = access.value;
      if (access.kind == kAppend) value += access.value;
    }
    return agrees;
  }

  // Of a store that now and then runs a transaction on an older state of a key.
  static History Draw(Random& random, uint64_t size, uint64_t overlap, double stale) {
    History history(size);
    std::vector<Values> states(1);
    for (uint64_t id = 0; id < size; ++id) {
      ObservedTransaction& transaction = history[id];
      transaction.start = overlap + id - random.Below(overlap);
      transaction.end = overlap + id + random.Below(overlap);
      Values values = states.back();
      for (const char* key : {"x", "y", "z"}) {
        if (random.Chance(stale)) values[key] = states[random.Below(states.size())][key];
        if (random.Chance(0.4)) transaction.accesses.push_back({kGet, key, ""});
        const auto kind = random.Chance(0.3) ? kAppend : kSet;
        if (random.Chance(0.4))
          transaction.accesses.push_back({kind, key, std::to_string(id) + ","});
      }
      Execute(transaction, values);
      if (random.Chance(0.2)) transaction.outcome = OpOutcome::kUnknown;
      if (transaction.outcome == OpOutcome::kDone || random.Chance(0.5)) states.push_back(values);
    }
    std::ranges::stable_sort(history, {}, &ObservedTransaction::start);
    return history;
  }

  static bool HasSerialOrder(const History& left, const Values& values) {
    uint64_t first_end = UINT64_MAX;
    for (const ObservedTransaction& each : left) {
      if (each.outcome == OpOutcome::kDone) first_end = std::min(first_end, each.end);
    }
    if (first_end == UINT64_MAX) return true;
    for (size_t i = 0; i < left.size(); ++i) {
      if (left[i].start > first_end) continue;
      History rest = left;
      Values next = values;
      const bool fits = Execute(rest[i], next) || rest[i].outcome == OpOutcome::kUnknown;
      rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(i));
      if (fits && HasSerialOrder(rest, next)) return true;
    }
    return false;
  }
};

TEST_F(Serializability, AReadMayBeOldOnlyWhileTheWriteIsInFlight) {
  EXPECT_TRUE(Passes({{{{kSet, "x", "1,"}}, 0, 5}, {{{kGet, "x", ""}}, 5, 6}}));
  EXPECT_FALSE(Passes({{{{kSet, "x", "1,"}}, 0, 4}, {{{kGet, "x", ""}}, 5, 6}}));
}

TEST_F(Serializability, FindsALostUpdate) {
  EXPECT_FALSE(
      Passes({{{{kGet, "x", ""}, {kSet, "x", "1,"}}}, {{{kGet, "x", ""}, {kSet, "x", "2,"}}}}));
}

TEST_F(Serializability, FindsWriteSkewAndTellsItsCycle) {
  const History history = {{{{kGet, "x", ""}, {kSet, "y", "1,"}}, 0, 9},
                           {{{kGet, "y", ""}, {kSet, "x", "2,"}}, 1, 8}};
  EXPECT_EQ(CheckSerializability(history, 0).details,
            R"(a cycle: {get y ""; set x "2,"} [1, 8] -rw-> )"
            R"({get x ""; set y "1,"} [0, 9] -rw-> the first)");
}

TEST_F(Serializability, FindsBlindWritesThatInterleave) {
  EXPECT_FALSE(Passes({{{{kSet, "x", "1,"}, {kSet, "y", "1,"}}},
                       {{{kSet, "x", "2,"}, {kSet, "y", "2,"}}},
                       {{{kGet, "x", "1,"}, {kGet, "y", "2,"}}}}));
}

TEST_F(Serializability, AppendsAreSeenOnceAndInOrder) {
  const auto passes = [](const char* read) {
    return Passes({{{{kAppend, "x", "1,"}}, 0, 1},
                   {{{kAppend, "x", "2,"}}, 2, 3},
                   {{{kGet, "x", read}}, 4, 5}});
  };
  EXPECT_TRUE(passes("1,2,"));
  for (const char* read : {"2,1,", "2,", "1,", "1,1,2,", "1,2,1,2,", "1,2", "1,2,3,"})
    EXPECT_FALSE(passes(read)) << read;
}

TEST_F(Serializability, AnUnknownTransactionIsWholeOrAbsentAndARefusedOneAbsent) {
  const auto passes = [](OpOutcome outcome, const char* x, const char* y) {
    return Passes({{{{kSet, "x", "1,"}, {kSet, "y", "1,"}}, 0, 1, outcome},
                   {{{kGet, "x", x}}, 2, 3},
                   {{{kGet, "y", y}}, 4, 5}});
  };
  EXPECT_TRUE(passes(OpOutcome::kUnknown, "", ""));
  EXPECT_TRUE(passes(OpOutcome::kUnknown, "", "1,"));
  EXPECT_FALSE(passes(OpOutcome::kUnknown, "1,", ""));
  EXPECT_TRUE(passes(OpOutcome::kRefused, "", ""));
  EXPECT_FALSE(passes(OpOutcome::kRefused, "1,", "1,"));
}

TEST_F(Serializability, GivesUpAfterItsGuesses) {
  const History history = {{{{kSet, "x", "1,"}}}, {{{kSet, "x", "2,"}}}, {{{kGet, "x", "1,"}}}};
  EXPECT_EQ(CheckSerializability(history, 0).verdict, Judgement::kUndecided);
  EXPECT_EQ(CheckSerializability(history, 1).verdict, Judgement::kLinearizable);
}

TEST_F(Serializability, DecidesLongHistoriesOfThirtyConcurrentClients) {
  Random random(1);
  for (int i = 0; i < 20; ++i) {
    EXPECT_TRUE(Passes(Draw(random, 300, 30, 0))) << i;
    EXPECT_FALSE(Passes(Draw(random, 300, 30, 0.03))) << i;
  }
}

TEST_F(Serializability, AgreesWithBruteForceOnSmallHistories) {
  Random random(2);
  constexpr int kHistories = 5000;
  int passed = 0;
  for (int i = 0; i < kHistories; ++i) {
    const History history = Draw(random, 4 + i % 4, 1 + i % 7, 0.3);
    const bool has_order = HasSerialOrder(history, {});
    ASSERT_EQ(Passes(history), has_order) << i;
    passed += has_order;
  }
  EXPECT_GT(passed, kHistories / 5);
  EXPECT_LT(passed, kHistories * 9 / 10);
}

}  // namespace
}  // namespace kindred
