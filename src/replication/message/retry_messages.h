// What nodes exchange so that a retried write is applied once (history/write_history.h).
#ifndef KINDRED_MESSAGE_RETRY_MESSAGES_H_
#define KINDRED_MESSAGE_RETRY_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "causal/dot.h"
#include "message/message.h"

namespace kindred {

// One attempt at a request whose completion is recorded.
struct Attempt {
  Dot request;            // named by its coordinator's clock
  uint64_t since = 0;     // whatever any attempt writes has a later dot
  bool is_retry = false;  // an earlier attempt may have run, or may still run

  bool empty() const { return request.time == 0; }
};

// Asks a replica for the entries of a version and of its ancestors that are later than `since`.
struct HistoryAsk {
  Dot version;
  uint64_t since = 0;
};
struct HistoryTell {
  std::vector<std::string> entries;  // HistoryEntry::Encode
};

KINDRED_MESSAGE_TYPE(HistoryAsk, 76);
KINDRED_MESSAGE_TYPE(HistoryTell, 77);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_RETRY_MESSAGES_H_
