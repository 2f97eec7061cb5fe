// Checks that a history is linearizable on the store as a whole: two databases, with transactions,
// flushes and swaps. It searches for an order in which one Redis gives the same replies (Wing and
// Gong, 1993, with Lowe's cache), so it suits a few clients on a few keys. Pure.
#ifndef KINDRED_TESTS_SIM_STORE_HISTORY_H_
#define KINDRED_TESTS_SIM_STORE_HISTORY_H_

#include <cstdint>
#include <string>
#include <vector>

namespace kindred {

// GET, SET, INCR, MGET, MSET, DEL, COPY with REPLACE, MOVE, FLUSHDB, FLUSHALL or SWAPDB. Or an EVAL
// without keys, whose arguments are one of these.
struct StoreCommand {
  uint8_t db = 0;  // 0 or 1
  std::vector<std::string> words;
};

struct StoreCall {
  std::vector<StoreCommand> commands;  // several are a MULTI
  uint64_t start = 0;
  uint64_t end = UINT64_MAX;
  std::string reply = {};  // RESP2; empty: it may or may not have run
};

// The calls that no order explains; empty: there is an order. REQUIRES: sorted by start
std::string CheckStoreHistory(const std::vector<StoreCall>& calls);

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_STORE_HISTORY_H_
