#ifndef KINDRED_NETWORK_SEND_QUEUE_H_
#define KINDRED_NETWORK_SEND_QUEUE_H_

// What a stream has still to send, in the order that it was given. It is kept in pieces, so that
// however much the other side leaves waiting, nothing is ever moved to a larger place, and what was
// sent is freed soon. Small ones are put together, and none takes much more memory than it is long.
//
// Owned by a stream.

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

namespace kindred {

class SendQueue {
 public:
  // What is shorter is put together with what comes behind it.
  static constexpr size_t kPieceBytes = size_t{64} << 10;
  // So much is sent in one go, so that whoever waits for the end of it sees that it moves.
  static constexpr size_t kNextBytesMax = size_t{1} << 20;

  // Takes what is in `*bytes` and leaves it empty.
  void Add(std::string* bytes);

  // What comes next: the first piece, or so much of it as is sent in one go. Stays where it is
  // until Sent, whatever is added. Empty if nothing waits.
  std::string_view Next() const;
  // So many bytes have gone. REQUIRES: the first piece has as many
  void Sent(size_t bytes);

  bool empty() const { return pieces_.empty(); }
  size_t bytes() const { return bytes_; }
  void Clear();

 private:
  std::deque<std::string> pieces_;  // Invariant: none is empty.
  size_t begin_ = 0;                // Of the first piece so much has been sent.
  size_t bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_NETWORK_SEND_QUEUE_H_
