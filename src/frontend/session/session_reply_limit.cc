// A reply counts against its client's limits while it is built, at whichever node that is. One that
// passes them comes back as kReplyTooLarge (resp/reply_writer.h), and ends the connection.
#include <algorithm>
#include <utility>

#include "session/server.h"
#include "session/session.h"
#include "session/transaction.h"

namespace kindred {

size_t Session::OutputBytesMax() const {
  const uint64_t bytes = server_.output_limit(client_).hard_bytes;
  return bytes == 0 || client_.is_internal || has_gateway_ ? kNoReplyLimit : bytes;
}

size_t Session::MemoryBytesMax() const {
  return client_.no_evict.load(std::memory_order_relaxed) ? kNoReplyLimit
                                                          : server_.clients().RoomForReply();
}

size_t Session::ReplyBytesMax() const {
  return std::max(std::min(OutputBytesMax(), MemoryBytesMax()), kAlwaysBuiltBytes);
}

size_t Session::StepReplyBytesMax() const {
  const size_t bytes = ReplyBytesMax();
  if (!transaction_->is_exec || bytes == kNoReplyLimit) return kNoReplyLimit;
  return bytes - std::min(bytes, transaction_->reply_bytes);
}

// `is_wanted`: CLIENT REPLY has not switched it off.
void Session::CloseIfDropped(bool is_wanted) {
  if (!std::exchange(meets_dropped_reply_, false) || !is_wanted) return;
  closing_ = has_dropped_reply_ = true;
  if (MemoryBytesMax() < OutputBytesMax()) client_.evicted.store(true, std::memory_order_relaxed);
}

}  // namespace kindred
