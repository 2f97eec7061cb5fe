#include "message/frame.h"

#include <algorithm>
#include <limits>

#include "base/bytes.h"
#include "base/check.h"
#include "message/message_codec.h"

namespace kindred {
namespace {

constexpr uint32_t kPieceBit = 1u << 31;
static_assert(kFrameBytesLimit < kPieceBit);

// A message gets its room when one part of so many has come, so that it is not moved again.
constexpr size_t kMessageParts = 128;

// A mostly empty buffer larger than this is given back: the room of one large value must not stay
// taken for as long as the link lives.
constexpr size_t kIdleBufferBytesMax = size_t{4} << 20;

constexpr size_t kEncodedBytesKept = 4096;

void PatchU32(uint32_t value, size_t position, std::string* bytes) {
  for (size_t i = 0; i < 4; ++i) {
    (*bytes)[position + i] = static_cast<char>(value >> (8 * (3 - i)));
  }
}

}  // namespace

void FrameWriter::Begin(std::string* out) {
  CHECK(out_ == nullptr);
  out_ = out;
  OpenFrame();
}

bool FrameWriter::Add(const Message& message, Stream stream) {
  CHECK(out_ != nullptr);
  std::string bytes = std::move(encoded_);
  bytes.clear();
  EncodeMessage(message, &bytes);
  if (bytes.size() > message_bytes_max_) return false;
  if (pieces_.Takes(stream, bytes.size())) {
    pieces_.Add(stream, std::move(bytes));
    return true;
  }
  out_->append(bytes);
  if (bytes.capacity() <= kEncodedBytesKept) encoded_ = std::move(bytes);
  if (out_->size() - frame_start_ - kFrameHeaderBytes > frame_bytes_max_) {
    CloseFrame();
    OpenFrame();
  }
  return true;
}

void FrameWriter::Finish() {
  CHECK(out_ != nullptr);
  CloseFrame();
  out_ = nullptr;
}

void FrameWriter::TakePiece(std::string* out) {
  CHECK(out_ == nullptr);
  const Pieces::Piece piece = pieces_.Next();
  ByteWriter frame(out);
  frame.U32(kPieceBit + static_cast<uint32_t>(sizeof(uint32_t) + piece.bytes.size()));
  frame.U32(static_cast<uint32_t>(piece.left));
  frame.Raw(piece.bytes);
  pieces_.Pop();
}

void FrameWriter::OpenFrame() {
  frame_start_ = out_->size();
  out_->append(kFrameHeaderBytes, '\0');
}

void FrameWriter::CloseFrame() {
  const size_t length = out_->size() - frame_start_ - kFrameHeaderBytes;
  if (length == 0) {
    out_->resize(frame_start_);
  } else {
    PatchU32(static_cast<uint32_t>(length), frame_start_, out_);
  }
}

std::string BusyFrame(size_t bytes) {
  std::string frame(2 * kFrameHeaderBytes, '\0');
  PatchU32(static_cast<uint32_t>(std::min(bytes, kFrameBytesLimit)), kFrameHeaderBytes, &frame);
  return frame;
}

void FrameReader::Feed(std::string_view bytes) {
  if (failed_) return;
  DropRead();
  // Grows by doubling at most, so that it never holds more than twice what is there.
  buffer_.append(bytes);
}

FrameReader::Result FrameReader::Next(Message* message) {
  if (failed_) return Result::kError;
  while (true) {
    if (read_ == frame_end_ && !OpenFrame()) {
      return failed_ ? Result::kError : Result::kNeedMore;
    }
    if (buffer_.size() < frame_end_) return Result::kNeedMore;
    if (!is_piece_) break;
    if (const Result result = ReadPiece(message); result != Result::kNeedMore) return result;
  }
  ByteReader frame(std::string_view(buffer_).substr(read_, frame_end_ - read_));
  if (!DecodeMessage(frame, message)) return Fail();
  read_ = frame_end_ - frame.remaining();
  return Result::kMessage;
}

// REQUIRES: its frame is whole
FrameReader::Result FrameReader::ReadPiece(Message* message) {
  ByteReader frame(std::string_view(buffer_).substr(read_, frame_end_ - read_));
  read_ = frame_end_;
  const size_t left = frame.U32();
  const size_t rest = frame.remaining() + left;
  if (!frame.ok() || rest > frame_bytes_limit_ || (left_ != 0 && rest != left_)) return Fail();
  if (pieces_.size() >= left / kMessageParts) pieces_.reserve(pieces_.size() + rest);
  pieces_.append(frame.Raw(frame.remaining()));
  left_ = left;
  if (left > 0) return Result::kNeedMore;
  const std::string whole = std::exchange(pieces_, {});
  ByteReader in(whole);
  return DecodeMessage(in, message) && in.AtEnd() ? Result::kMessage : Fail();
}

size_t FrameReader::AwaitedBytes() const {
  return std::max(pieces_.size() + left_, buffer_.size() < frame_end_ ? frame_end_ - read_ : 0);
}

// False if the length has not arrived, or is impossible.
bool FrameReader::OpenFrame() {
  size_t length = 0;
  while (length == 0) {
    ByteReader in(std::string_view(buffer_).substr(read_));
    if (in.remaining() < kFrameHeaderBytes) return false;
    length = in.U32();
    if (length != 0) break;
    if (in.remaining() < kFrameHeaderBytes) return false;
    busy_bytes_ = std::max<size_t>(busy_bytes_, in.U32());
    read_ = frame_end_ = read_ + 2 * kFrameHeaderBytes;
  }
  is_piece_ = length > kPieceBit;
  if (is_piece_) length -= kPieceBit;
  if (length > frame_bytes_limit_) {
    Fail();
    return false;
  }
  read_ += kFrameHeaderBytes;
  frame_end_ = read_ + length;
  return true;
}

// Moves what is unread to the front once that is the smaller part: every byte is moved once on
// average.
void FrameReader::DropRead() {
  const size_t unread = buffer_.size() - read_;
  if (unread > read_) return;
  frame_end_ -= read_;
  if (buffer_.capacity() > kIdleBufferBytesMax && unread < buffer_.capacity() / 4) {
    std::string(buffer_, read_).swap(buffer_);  // an assignment would keep the room
  } else {
    buffer_.erase(0, read_);
  }
  read_ = 0;
}

FrameReader::Result FrameReader::Fail() {
  failed_ = true;
  std::string().swap(buffer_);
  return Result::kError;
}

}  // namespace kindred
