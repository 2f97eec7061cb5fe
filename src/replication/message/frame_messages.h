// The four steps of a write: forward, write, ack and reply (docs/internals/writes.md), and the two
// of a read. Each is a *frame*, which has the entries that one loop iteration has for one peer.
// Plain values; message/frame_entries.h has the bytes of the entries.
#ifndef KINDRED_MESSAGE_FRAME_MESSAGES_H_
#define KINDRED_MESSAGE_FRAME_MESSAGES_H_

#include <bit>
#include <optional>
#include <string>
#include <vector>

#include "message/record_messages.h"

namespace kindred {

// A frame is closed when it reaches one of these bounds. A larger entry travels by itself.
inline constexpr size_t kFrameEntriesMax = 256;
inline constexpr size_t kFullFrameBytes = size_t{64} << 10;
inline constexpr size_t kFramedBytesMax = 4096;

// The low bits of an id identify its owner, and the others are a counter.
inline constexpr int kIdOwnerBits = 13;
constexpr uint64_t EntryId(uint64_t frame, uint64_t index) {
  return frame + (index << kIdOwnerBits);
}
// Beyond the end of every frame if the id has another owner.
constexpr uint64_t EntryIndex(uint64_t frame, uint64_t id) {
  return std::rotr(id - frame, kIdOwnerBits);
}

// First attempts at commands that each write one key, for their primary.
struct ForwardFrame {
  uint64_t id = 0;
  Dot first;  // the first entry's Attempt::request; the others have the times that follow
  uint64_t deadline_in_ms = 0;  // from its arrival
  std::string entries;
};

// Answers to forwarded commands, of any frames.
struct ReplyFrame {
  std::string entries;
};

// Guarded writes. A replica accepts or rejects each separately.
struct WriteFrame {
  uint64_t id = 0;
  uint64_t of_epoch = 0;
  Standing standing;       // the writer's, from before the first of them
  bool to_reader = false;  // see Guarded
  std::string entries;
  std::string history;  // see WriteHistory::AddAll
};

// A write that is neither accepted nor rejected is pending: it is answered later, or never.
struct AckFrame {
  static constexpr char kNotTaken = 0, kTaken = 1, kTakenBefore = 2;

  uint64_t id = 0;
  std::string taken;  // one of these for each index
  std::vector<Nack> refused = {};
  std::optional<Standing> standing = {};  // the replica's, from before those that are kTaken
  bool heard = false;                     // see Ack
};

// From a primary to a replica: the outcomes of prepared shares.
struct VerdictFrame {
  std::vector<GroupDecided> shares;
};

// Reads of a node that is no replica of their keys. Each entry is an Ask that takes a leased
// answer.
struct AskFrame {
  uint64_t id = 0;
  uint64_t of_epoch = 0;
  std::string entries;
};

// The records of an AskFrame that are small, durable and covered by a lease. Each other key gets a
// Tell.
struct TellFrame {
  uint64_t id = 0;
  std::string entries;
};

KINDRED_MESSAGE_TYPE(ForwardFrame, 87);
KINDRED_MESSAGE_TYPE(ReplyFrame, 88);
KINDRED_MESSAGE_TYPE(WriteFrame, 89);
KINDRED_MESSAGE_TYPE(AckFrame, 90);
KINDRED_MESSAGE_TYPE(VerdictFrame, 98);
KINDRED_MESSAGE_TYPE(AskFrame, 99);
KINDRED_MESSAGE_TYPE(TellFrame, 100);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_FRAME_MESSAGES_H_
