#include "network/link_frames.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "replica/valid_messages.h"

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

bool LinkFrames::OnBytes(std::string_view bytes,
                         const std::function<void(std::span<Message>)>& on_messages) {
  constexpr size_t kAtOnceMax = 16;
  reader_.Feed(bytes);
  absl::InlinedVector<Message, kAtOnceMax> messages;
  while (true) {
    const FrameReader::Result result = reader_.Next(&messages.emplace_back());
    const bool has_more =
        result == FrameReader::Result::kMessage && IsValidMessage(messages.back());
    if (has_more && messages.size() < kAtOnceMax) continue;
    if (!has_more) messages.pop_back();
    on_messages(messages);
    if (!has_more) return result == FrameReader::Result::kNeedMore;
    messages.clear();
  }
}

}  // namespace kindred
