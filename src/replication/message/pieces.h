// Avoids head-of-line blocking on a link: a large message is sent in pieces, and small ones are
// interleaved. Messages of the same *stream* must arrive in order, so they queue behind it.
//
// Owned by a link, and used by its loop alone.
#ifndef KINDRED_MESSAGE_PIECES_H_
#define KINDRED_MESSAGE_PIECES_H_

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace kindred {

using Stream = uint32_t;
// Of messages that nothing may pass: they leave whole, however large.
inline constexpr Stream kNeverPassed = UINT32_MAX;
// Of messages that may arrive in any order.
inline constexpr Stream kAnyOrder = UINT32_MAX - 1;

inline constexpr size_t kPieceBytes = size_t{256} << 10;

class Pieces {
 public:
  struct Piece {
    std::string_view bytes;  // good until Pop
    size_t left = 0;         // of its message, behind it
  };

  explicit Pieces(size_t piece_bytes) : piece_bytes_(piece_bytes) {}

  // Whether a message of that length leaves by way of this.
  bool Takes(Stream stream, size_t bytes) const;
  void Add(Stream stream, std::string message);

  size_t bytes() const { return bytes_; }  // that wait
  // REQUIRES: some do
  Piece Next() const;
  void Pop();

 private:
  struct Waiting {
    Stream stream;
    std::string message;
  };

  const size_t piece_bytes_;
  std::deque<Waiting> waiting_;
  absl::flat_hash_map<Stream, size_t> by_stream_;  // how many of them; never 0
  size_t gone_ = 0;                                // bytes of the first
  size_t bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MESSAGE_PIECES_H_
