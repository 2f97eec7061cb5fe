// What the scripts of one call ask beyond single keys, and the answers so far: listings of key
// names (for KEYS, SCAN and their like), and the replies of commands that the node or the client's
// session answers (DBSIZE, INFO, COMMAND, ...).
//
// A run that lacks an answer records the query here and does not count. The coordinator answers the
// open queries (coordinator/query_run.h) and runs the script again. Answers are kept for all runs
// of the call, and never leave the coordinator.
//
// Used by one thread at a time: the coordinator's loop, or the worker that runs the script.
#ifndef KINDRED_SCRIPT_SCRIPT_QUERIES_H_
#define KINDRED_SCRIPT_SCRIPT_QUERIES_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "causal/version.h"
#include "topology/slot.h"
#include "topology/topology.h"

namespace kindred {

// Keys are listed in the order of SCAN's cursors: the slot, and below it 32 bits of hash.
constexpr uint64_t CursorOfSlot(uint64_t slot) { return slot << 32; }
inline constexpr uint64_t kCursorEnd = CursorOfSlot(kSlots);
uint64_t CursorOfKey(const Topology& topology, std::string_view key);

struct KeyFilter {
  uint8_t db = 0;
  std::string pattern = "*";
  std::string type = {};  // empty: any
  auto operator<=>(const KeyFilter&) const = default;
};

// The keys that pass one filter, in the ranges of cursors that have been read.
class KeyListing {
 public:
  using Keys = std::set<std::pair<uint64_t, std::string>>;  // cursor and name

  void AddKey(uint64_t cursor, std::string name);
  // All keys in [from, until) have been added; about `examined` were looked at for that.
  void AddRange(uint64_t from, uint64_t until, uint64_t examined);

  const Keys& keys() const { return keys_; }
  // The first cursor from `cursor` on that has not been read; kCursorEnd if there is none.
  uint64_t KnownUntil(uint64_t cursor) const;
  bool is_complete() const { return KnownUntil(0) == kCursorEnd; }
  uint64_t examined() const { return examined_; }

 private:
  Keys keys_;
  std::map<uint64_t, uint64_t> ranges_;  // from -> until; no two overlap or touch
  uint64_t examined_ = 0;
};

struct ScriptQueries {
  // A call with more different queries is refused.
  static constexpr size_t kQueriesMax = 10'000;

  struct Range {
    KeyFilter filter;
    uint64_t from = 0;
    uint64_t examine = UINT64_MAX;  // at least so many keys, if there are as many
    auto operator<=>(const Range&) const = default;
  };
  struct Command {
    uint32_t after_resets = 0;  // calls of SLOWLOG RESET, which come before it and change its reply
    bool is_reset = false;
    std::vector<std::string> args;
    uint8_t db = 0;
    int protocol = 2;
    auto operator<=>(const Command&) const = default;
  };

  size_t ListedKeys() const;
  // Forgets the listings and the numbers of keys.
  void ForgetKeys();
  size_t size() const {
    return listings.size() + replies.size() + open_ranges.size() + open_commands.size();
  }

  // Whether there are listings, and each rightly has this key, whose value is of that kind.
  bool IsInAllListings(uint64_t cursor, const std::string& name, uint8_t db, Kind kind) const;

  bool cluster_face = false;  // the client is at the cluster port
  // A flush or a swap needs listings that stay complete, and so a barrier: the *lock*.
  bool lacks_lock = false;
  bool wants_lock = false;
  // Flushed or swapped. All their listed keys are read, so a listing may have too many.
  std::set<uint8_t> rewritten_dbs;
  std::map<KeyFilter, KeyListing> listings;
  std::map<Command, std::string> replies;  // RESP
  std::set<Range> open_ranges;
  std::set<Command> open_commands;  // to be run in this order
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SCRIPT_QUERIES_H_
