#ifndef KINDRED_NETWORK_LINK_FRAMES_H_
#define KINDRED_NETWORK_LINK_FRAMES_H_

// A link after its handshake: messages out, one frame a turn; frames in, cut into messages.
//
// Owned by a link, and used by its loop alone.

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "message/frame.h"
#include "network/tcp_stream.h"

namespace kindred {

// When more than this still waits to be sent at the end of a turn, beside the largest that does,
// the peer is too slow or away, and the link is closed rather than kept as a queue.
inline constexpr size_t kLinkUnsentBytesMax = size_t{256} << 20;

class LinkFrames {
 public:
  // Adds to this turn's frame. False if the message is too large for any link.
  bool Add(const Message& message, Stream stream);
  bool has_pieces() const { return writer_.waiting_bytes() > 0; }  // that wait
  // That the stream has not been given yet.
  size_t waiting_bytes() const { return turn_.size() + writer_.waiting_bytes(); }
  // Sends the turn's frame, and some pieces if the stream has room: while bytes are waiting it is
  // to be called again. False if the link has to be closed: it is broken, or the peer too slow.
  bool Flush(TcpStream& stream);

  // What the peer has said to be busy with, since the last call; 0: nothing.
  size_t TakeBusyBytes() { return reader_.TakeBusyBytes(); }
  // How long the message is that has partly arrived; 0: none does.
  size_t awaited_bytes() const { return reader_.AwaitedBytes(); }

  // Gives the messages some at a time, in their order; they may be moved from. False if these are
  // no valid messages: the link has to be closed.
  bool OnBytes(std::string_view bytes, const std::function<void(std::span<Message>)>& on_messages);

 private:
  void SendPieces(TcpStream& stream);

  FrameWriter writer_;
  FrameReader reader_;
  bool turn_begun_ = false;
  std::string turn_;          // the turn's frame; kept for its memory
  size_t largest_bytes_ = 0;  // of the turns that may still wait to be sent
  size_t earlier_bytes_ = 0;  // in pieces that waited when the turn began
};

}  // namespace kindred

#endif  // KINDRED_NETWORK_LINK_FRAMES_H_
