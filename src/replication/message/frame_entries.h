// The entries of frames, in the primitives of base/bytes.h. Pure functions.
//
//   command := db:u8 protocol:u8 level:u8 strict:u8 writer:varint (reply_bytes_max + 1):varint
//              count:varint argument:bytes*
//   reply   := id:varint text:bytes hits:varint misses:varint clock:varint is_recorded:u8
//   write   := index:varint count:varint item* count:varint concluded:dot* decision:bytes
//   item    := key:bytes base:context dot change count:varint kept:version* flushed:varint
//              renamed:u8 written:varint
//   ask     := key:bytes
//   tell    := index:varint db:u8 flushed:varint record
#ifndef KINDRED_MESSAGE_FRAME_ENTRIES_H_
#define KINDRED_MESSAGE_FRAME_ENTRIES_H_

#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "message/forward_messages.h"
#include "message/frame_messages.h"

namespace kindred {

struct CommandEntry {
  static constexpr uint8_t kQuorum = 0, kAll = UINT8_MAX;

  uint8_t db = 0;
  uint8_t protocol = 2;
  uint8_t level = kQuorum;  // or kAll, or a number of replicas
  bool strict = false;
  uint64_t writer = 0;
  size_t reply_bytes_max = SIZE_MAX;
  std::span<const std::string_view> args = {};
};

void AppendCommand(const CommandEntry& command, std::string* entries);
// Its arguments are `*args`, which point into the reader's bytes. Nothing: it is malformed.
std::optional<CommandEntry> ReadCommand(ByteReader& in, std::vector<std::string_view>* args);
// A request is named after its first frame and its index there, and keeps that name in every retry.
inline Attempt AttemptOf(const Dot& first, size_t index) {
  return {{first.actor, first.time + index}, first.time + index};
}

// REQUIRES: its outcome is kDone
void AppendReply(const Forwarded& reply, std::string* entries);
std::optional<Forwarded> ReadReply(ByteReader& in);

// `patches`, if there are any, take the place of the items' changes.
void AppendWrite(size_t index, const Guarded& write, std::span<const Change> patches,
                 std::string* entries);
// The writes without their history, at the start of `*room`, whose memory is used again. None: the
// frame is malformed.
std::span<Guarded> ReadWrites(const WriteFrame& frame, std::vector<Guarded>* room);

// They point into the frame. None: it is malformed.
std::vector<std::string_view> AskedKeys(const AskFrame& frame);
Ask AskOfEntry(const AskFrame& frame, size_t index, std::string_view key);

void AppendTell(size_t index, const Record& record, uint8_t db, uint64_t flushed,
                std::string* entries);
// Returns its index. Nothing: there is no further entry, or it is malformed.
std::optional<size_t> ReadTell(ByteReader& in, Tell::Item* item);
Tell TellOfEntry(const TellFrame& frame, size_t index, Tell::Item item);

// The entries of a frame, each as its own message, for those that travel or are answered apart.
// None if `message` is no frame.
std::vector<Message> Unframe(const Message& message);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_FRAME_ENTRIES_H_
