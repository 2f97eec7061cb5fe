#include "network/send_queue.h"

#include <utility>

#include "base/check.h"

namespace kindred {

void SendQueue::Add(std::string* bytes) {
  if (bytes->empty()) return;
  bytes_ += bytes->size();
  // The first may be on its way, and has to stay where it is.
  if (pieces_.size() > 1 && pieces_.back().size() + bytes->size() <= kPieceBytes) {
    pieces_.back() += *bytes;
  } else if (bytes->capacity() - bytes->size() <= bytes->size() / 8) {
    pieces_.push_back(std::exchange(*bytes, {}));
  } else {
    pieces_.emplace_back(*bytes);
  }
  bytes->clear();
}

std::string_view SendQueue::Next() const {
  if (pieces_.empty()) return {};
  return std::string_view(pieces_.front()).substr(begin_, kNextBytesMax);
}

void SendQueue::Sent(size_t bytes) {
  if (bytes == 0) return;
  begin_ += bytes;
  CHECK(!pieces_.empty() && begin_ <= pieces_.front().size());
  bytes_ -= bytes;
  if (begin_ < pieces_.front().size()) return;
  pieces_.pop_front();
  begin_ = 0;
}

void SendQueue::Clear() {
  pieces_.clear();
  begin_ = bytes_ = 0;
}

}  // namespace kindred
