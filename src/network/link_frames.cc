#include "network/link_frames.h"

#include <algorithm>
#include <utility>

namespace kindred {

bool LinkFrames::Add(const Message& message, Stream stream) {
  if (!turn_begun_) writer_.Begin(&turn_);
  turn_begun_ = true;
  return writer_.Add(message, stream);
}

bool LinkFrames::Flush(TcpStream& stream) {
  if (turn_begun_) {
    writer_.Finish();
    turn_begun_ = false;
    const size_t unsent = stream.unsent_bytes() + earlier_bytes_;
    if (unsent > kLinkUnsentBytesMax + largest_bytes_) return false;
    largest_bytes_ = std::max(unsent == 0 ? 0 : largest_bytes_, waiting_bytes() - earlier_bytes_);
    stream.Send(&turn_);
  }
  SendPieces(stream);
  earlier_bytes_ = writer_.waiting_bytes();
  return !stream.broken();
}

// Only as long as the system takes them at once: whatever comes next would wait behind more.
void LinkFrames::SendPieces(TcpStream& stream) {
  constexpr int kSendsMax = 16;  // then the loop sees to others
  for (int i = 0; i < kSendsMax && writer_.waiting_bytes() > 0 && stream.unsent_bytes() == 0; ++i) {
    while (writer_.waiting_bytes() > 0 && turn_.size() < kPieceBytes) writer_.TakePiece(&turn_);
    stream.Send(&turn_);
  }
}

bool LinkFrames::OnBytes(std::string_view bytes, const std::function<void(Message&&)>& on_message) {
  reader_.Feed(bytes);
  Message message;
  while (true) {
    switch (reader_.Next(&message)) {
      case FrameReader::Result::kMessage:
        on_message(std::move(message));
        break;
      case FrameReader::Result::kNeedMore:
        return true;
      case FrameReader::Result::kError:
        return false;
    }
  }
}

}  // namespace kindred
