// Buffers requests from peers that are in a later epoch than this node. Nodes install an epoch at
// different moments, and each uses it at once. Its requests wait here until this node has that
// epoch too, instead of being dropped. Those of fenced members wait likewise, with the number of
// changes of the holds as their "epoch".
//
// Plain state; each Node has its own.
#ifndef KINDRED_NODE_EARLY_MESSAGES_H_
#define KINDRED_NODE_EARLY_MESSAGES_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "message/outbox.h"

namespace kindred {

class EarlyMessages {
 public:
  // When either is reached, further messages are lost.
  static constexpr size_t kMax = 1000;
  static constexpr size_t kBytesMax = size_t{64} << 20;

  struct Early {
    Peer from = kSelf;
    LinkId link = 0;
    uint64_t until_ms = 0;
    Message message;
    size_t bytes = 0;  // set by Keep
  };

  bool empty() const { return early_.empty(); }
  // Until then its sender waits for an answer.
  void Keep(Early early, uint64_t epoch);
  // This link of the peer has come in the place of all earlier ones, whose messages are not to be
  // heard any more.
  void OnLink(Peer from, LinkId link);
  // All of them, in the order in which they came, when there is another epoch than they found.
  std::vector<Early> Take(uint64_t epoch, uint64_t now_ms);

 private:
  std::vector<Early> early_;
  uint64_t epoch_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_NODE_EARLY_MESSAGES_H_
