// Coalesces the small writes that one turn has for one link, such as the parts of a transaction.
// They travel as one message, and one ack covers those that the replica accepts. Both ends thus
// handle a message per turn instead of one per key. A plain value, held by the link's owner.
#ifndef KINDRED_MESSAGE_WRITE_BUNDLE_H_
#define KINDRED_MESSAGE_WRITE_BUNDLE_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "message/forward_messages.h"
#include "message/message.h"
#include "message/record_messages.h"

namespace kindred {

class WriteBundle {
 public:
  // Moves the message in if it is such a write. False: the bundle has to be sent before it, unless
  // it MayPass.
  bool Add(Message& message);
  // It has no order with writes (state/streams.h).
  static bool MayPass(const Message& message) { return message.Is<Forward>(); }

  bool empty() const { return writes_.empty(); }
  bool is_full() const { return writes_.size() >= kWritesMax; }
  // REQUIRES: !empty()
  Message Take();

 private:
  // Together far less than what leaves in pieces (message/pieces.h).
  static constexpr size_t kWritesMax = 64;
  static constexpr size_t kWriteBytesMax = 1024;

  std::vector<Guarded> writes_;
};

}  // namespace kindred

#endif  // KINDRED_MESSAGE_WRITE_BUNDLE_H_
