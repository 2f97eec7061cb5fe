// The messages of searches (docs/internals/search.md). Plain values; message/message.h has the
// conventions.
#ifndef KINDRED_MESSAGE_SEARCH_MESSAGES_H_
#define KINDRED_MESSAGE_SEARCH_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "message/message.h"

namespace kindred {

// Asks a primary for its part of a search, or without vnodes a node for the rows of its cursor.
struct SearchAsk {
  uint64_t id = 0;
  uint8_t db = 0;
  uint64_t index = 0;  // its id
  uint64_t revision = 0;
  uint32_t timeout_ms = 0;        // of the evaluation
  std::vector<std::string> args;  // the client's command
  std::vector<uint32_t> vnodes;
  uint64_t relay_to = 0;  // the primary, by NumberOfNode, if that is not the receiver
  uint8_t round = 0;      // extension: see results/round.h
};

struct SearchTell {
  enum class What : uint8_t {
    kAnswer,
    kError,     // for the client
    kAskAgain,  // it cannot answer for these vnodes now
    kBuilding,  // nor has it built the index yet
  };
  uint64_t id = 0;
  What what = What::kAnswer;
  std::string bytes = {};  // of an answer or an error
};

// Whether a replica still grants these vnodes to the asker, and has changed them by nothing but the
// asker's writes. A vnode's *stamp* stays the same as long as that is so (scatter/stamps.h).
struct StampAsk {
  struct Item {
    uint32_t vnode = 0;
    uint64_t stamp = 0;  // when the two last compared it; 0: they have not
  };
  uint64_t id = 0;
  uint64_t actor = 0;
  std::vector<Item> items;
  uint64_t of_epoch = 0;
};

struct StampTell {
  struct Item {
    uint32_t vnode = 0;
    uint64_t stamp = 0;                       // 0: it is not granted to the asker
    std::vector<uint64_t> slots = {};         // their digests
    std::vector<std::string> undecided = {};  // keys of groups that it keeps aside
  };
  uint64_t id = 0;
  std::vector<Item> items;        // without those that are confirmed
  std::vector<uint64_t> flushed;  // watermark of each database
};

// The sender's indexer has fallen behind, or has caught up again (indexing/back_pressure.h).
struct IndexerNews {
  bool is_behind = false;
};

KINDRED_MESSAGE_TYPE(SearchAsk, 93);
KINDRED_MESSAGE_TYPE(SearchTell, 94);
KINDRED_MESSAGE_TYPE(StampAsk, 95);
KINDRED_MESSAGE_TYPE(StampTell, 96);
KINDRED_MESSAGE_TYPE(IndexerNews, 97);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_SEARCH_MESSAGES_H_
