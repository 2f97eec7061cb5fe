// The messages of a range stream (maintenance/range_stream.h). What
// message/message.h says of all holds here.
#ifndef KINDRED_MESSAGE_RANGE_MESSAGES_H_
#define KINDRED_MESSAGE_RANGE_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "causal/record.h"
#include "message/message.h"

namespace kindred {

// Asks a replica for the first records of a range within one vnode.
struct RangeRead {
  uint64_t id = 0;
  uint32_t vnode = 0;
  std::string from = {};   // inclusive
  std::string until = {};  // exclusive
  uint32_t entries_max = 0;
  uint32_t bytes_max = 0;     // the frame ends with the record that passes it
  bool wants_hashes = false;  // in the place of the records
  uint64_t at_epoch = 0;
};

// Records that the replica shows and has durably.
struct RangeFrame {
  struct Item {
    std::string key;
    Record record;
    bool is_decided = false;  // as far as the replica knows
  };
  uint64_t id = 0;
  std::vector<Item> items = {};       // ascending
  std::vector<uint64_t> hashes = {};  // HashOf each
  std::string next = {};              // where to go on; empty: that was all
  uint64_t as_of = 0;                 // the replica's clock before it read them
  uint32_t pace = 0;                  // Pacer::percent of the replica
  uint64_t at_epoch = 0;
};

KINDRED_MESSAGE_TYPE(RangeRead, 78);
KINDRED_MESSAGE_TYPE(RangeFrame, 79);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_RANGE_MESSAGES_H_
