// The search for seeds that notice a rule that is left out.
#ifndef KINDRED_TESTS_SIM_SABOTAGE_H_
#define KINDRED_TESTS_SIM_SABOTAGE_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <iostream>
#include <string>

#include "request/rules.h"
#include "tests/sim/seeds.h"

namespace kindred {

// One seed may be luck, which the next change of any timing takes away. A rule that fewer seeds
// catch needs a directed scenario. The quick run stops at the first.
inline uint64_t CatchingSeedsMin() { return QuickOrFull(1, 2); }

// `run` returns what has gone wrong; empty: nothing. Each seed that fails without the rule is run
// again with it, as a control, and has to pass then.
inline testing::AssertionResult IsCaughtWithin(
    uint64_t seeds, const std::function<std::string(uint64_t seed, bool has_rule)>& run) {
  uint64_t caught = 0;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    const std::string wrong = run(seed, false);
    if (wrong.empty()) continue;
    if (const std::string control = run(seed, true); !control.empty())
      return testing::AssertionFailure() << "seed " << seed << " fails with the rule: " << control;
    std::cout << "seed " << seed << " catches it: " << wrong.substr(0, 200) << "\n";
    if (++caught == CatchingSeedsMin()) return testing::AssertionSuccess();
  }
  return testing::AssertionFailure() << caught << " of " << seeds << " seeds catch it";
}

inline testing::AssertionResult IsCaughtWithin(
    uint64_t seeds, Rule Rules::*rule,
    const std::function<std::string(uint64_t seed, const Rules&)>& run) {
  return IsCaughtWithin(seeds, [&](uint64_t seed, bool has_rule) {
    Rules rules;
    rules.*rule = has_rule;
    return run(seed, rules);
  });
}

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_SABOTAGE_H_
