#include "message/pieces.h"

namespace kindred {

bool Pieces::Takes(Stream stream, size_t bytes) const {
  if (stream == kNeverPassed) return false;
  return bytes > piece_bytes_ || (bytes_ > 0 && stream != kAnyOrder && by_stream_.contains(stream));
}

void Pieces::Add(Stream stream, std::string message) {
  bytes_ += message.size();
  ++by_stream_[stream];
  waiting_.push_back({stream, std::move(message)});
}

Pieces::Piece Pieces::Next() const {
  const std::string_view rest = std::string_view(waiting_.front().message).substr(gone_);
  const std::string_view piece = rest.substr(0, piece_bytes_);
  return {piece, rest.size() - piece.size()};
}

void Pieces::Pop() {
  const Piece piece = Next();
  bytes_ -= piece.bytes.size();
  gone_ += piece.bytes.size();
  if (piece.left > 0) return;
  const Stream stream = waiting_.front().stream;
  if (--by_stream_[stream] == 0) by_stream_.erase(stream);
  waiting_.pop_front();
  gone_ = 0;
}

}  // namespace kindred
