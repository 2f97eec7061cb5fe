// Checks that a history of transactions is strictly serializable, by its dependency graph, after
// Elle (Kingsbury and Alvaro, 2020). Pure and deterministic; any thread may use it.
//
// Every write has a unique token. A key's value is the token of its last SET, followed by those of
// the APPENDs since. So a read names the write that it saw, and the order of the writes before it.
// One transaction precedes another in these cases, and there must be no cycle:
//
//   rt   it was answered before the other began
//   wr   the other read its write, or appended to it
//   ww   the other overwrote its write
//   rw   the other overwrote what it read
//
// A SET hides what it overwrote. The order of two such writes is inferred where the opposite order
// would close a cycle. The orders that remain open are tried, so a history passes only if a serial
// order exists.
#ifndef KINDRED_TESTS_SIM_SERIALIZABILITY_H_
#define KINDRED_TESTS_SIM_SERIALIZABILITY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/lincheck.h"

namespace kindred {

struct KeyAccess {
  enum class Kind : uint8_t { kGet, kSet, kAppend };
  Kind kind = Kind::kGet;
  std::string key;
  // A write's token, which has a comma at its end and nowhere else. For a GET of a transaction that
  // is done, what it has read; empty: nil.
  std::string value;

  const char* command() const {
    return kind == Kind::kGet ? "get" : kind == Kind::kSet ? "set" : "append";
  }
};

// A write is the transaction's last access to its key. Times are as in lincheck.h.
struct ObservedTransaction {
  std::vector<KeyAccess> accesses;
  uint64_t start = 0;
  uint64_t end = 0;
  OpOutcome outcome = OpOutcome::kDone;
};

// All keys start out missing. It says kUndecided once it has tried `guesses_max` open orders.
Finding CheckSerializability(const std::vector<ObservedTransaction>& history, uint64_t guesses_max);

// One line, as `{get x "1,"; set y "2,"} [12, 15]`.
std::string ToString(const ObservedTransaction& transaction);

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_SERIALIZABILITY_H_
