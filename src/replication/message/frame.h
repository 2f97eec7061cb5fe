#ifndef KINDRED_MESSAGE_FRAME_H_
#define KINDRED_MESSAGE_FRAME_H_

// How messages are cut out of a link's stream of bytes. Everything that one turn has for a peer
// travels as one frame:
//
//   frame := length:u32 message*        length: of the messages together; there is at least one
//          | 0:u32 bytes:u32              who says it is busy with something that large
//          | 2^31+length:u32 left:u32 bytes      a piece of a message (message/pieces.h), of which
//                                                so much is left; length: of the last two
//
// No I/O here: a writer fills the link's buffer of bytes to be sent, a reader is fed what arrived.
// Each is owned by the loop that owns the link.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "message/message.h"
#include "message/pieces.h"

namespace kindred {

// A frame that has grown beyond this is closed and the next one begun, so that the receiver can
// start on it. As the message that goes beyond is still within, a frame may be larger by one.
inline constexpr size_t kFrameBytesMax = size_t{64} << 20;
inline constexpr size_t kMessageBytesMax = size_t{1} << 30;
inline constexpr size_t kFrameBytesLimit = kFrameBytesMax + kMessageBytesMax;
inline constexpr size_t kFrameHeaderBytes = 4;

class FrameWriter {
 public:
  explicit FrameWriter(size_t frame_bytes_max = kFrameBytesMax,
                       size_t message_bytes_max = kMessageBytesMax,
                       size_t piece_bytes = kPieceBytes)
      : frame_bytes_max_(frame_bytes_max),
        message_bytes_max_(message_bytes_max),
        pieces_(piece_bytes) {}

  // Begins a turn. The frames are appended to `*out`, which is left alone by everybody else until
  // Finish. REQUIRES: no turn has been begun
  void Begin(std::string* out);

  // False if the message is too large to be sent at all; the frame is then as if it had never
  // been. REQUIRES: Begin
  bool Add(const Message& message, Stream stream = kNeverPassed);

  // Ends the turn. A turn without messages leaves no bytes. REQUIRES: Begin
  void Finish();

  // Of messages that are in no turn's frame, as they leave in pieces.
  size_t waiting_bytes() const { return pieces_.bytes(); }
  // Appends the frame of the next piece. REQUIRES: there is one, and no turn has been begun
  void TakePiece(std::string* out);

 private:
  void OpenFrame();
  void CloseFrame();

  const size_t frame_bytes_max_;
  const size_t message_bytes_max_;
  Pieces pieces_;
  std::string encoded_;         // the last message; kept for its memory
  std::string* out_ = nullptr;  // of this turn
  size_t frame_start_ = 0;      // where the open frame's length stands in `*out_`
};

std::string BusyFrame(size_t bytes);

class FrameReader {
 public:
  enum class Result {
    kMessage,
    kNeedMore,
    kError,  // these are no frames; the link has to be closed. It stays so.
  };

  explicit FrameReader(size_t frame_bytes_limit = kFrameBytesLimit)
      : frame_bytes_limit_(frame_bytes_limit) {}

  // Takes what arrived; the bytes are copied.
  void Feed(std::string_view bytes);

  // The next message. To be called until it wants more.
  Result Next(Message* message);

  // What the other side has said to be busy with, since the last call; 0: nothing.
  size_t TakeBusyBytes() { return std::exchange(busy_bytes_, 0); }

  // How long the frame or the message is that has arrived in part only; 0: there is none.
  size_t AwaitedBytes() const;

  // The memory that it takes, which follows what has arrived (at most twice that) and not what
  // was announced.
  size_t MemoryBytes() const { return buffer_.capacity() + pieces_.size(); }

 private:
  bool OpenFrame();
  Result ReadPiece(Message* message);
  void DropRead();
  Result Fail();

  const size_t frame_bytes_limit_;
  std::string buffer_;
  size_t read_ = 0;  // bytes of `buffer_` that are done with
  size_t frame_end_ =
      0;  // Invariant: read_ <= frame_end_ while a frame is open, else they are equal
  size_t busy_bytes_ = 0;
  bool is_piece_ = false;  // the open frame
  std::string pieces_;     // of one message,
  size_t left_ = 0;        // of which so much is to come
  bool failed_ = false;
};

}  // namespace kindred

#endif  // KINDRED_MESSAGE_FRAME_H_
