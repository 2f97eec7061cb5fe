// The messages by which a node takes and reads a snapshot of the cluster
// (snapshot/cluster_snapshot.h). What message/message.h says of all holds here.
#ifndef KINDRED_MESSAGE_SNAPSHOT_MESSAGES_H_
#define KINDRED_MESSAGE_SNAPSHOT_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "message/message.h"

namespace kindred {

// See Store::Freeze and Store::Thaw.
struct SnapshotFreeze {
  uint64_t id = 0;
  uint64_t snapshot = 0;
  bool thaws = false;
  uint64_t epoch = 0;  // a node with another one takes no part
};

// A page of a column as it is stored: of the range, or of the keys if there are any.
struct SnapshotRead {
  // As a column: the records, of which large ones come as their headers.
  static constexpr uint8_t kHeaders = 0x7f;

  uint64_t id = 0;
  uint64_t snapshot = 0;
  uint8_t column = 0;
  std::string from = {};
  std::string until = {};
  uint32_t entries_max = 0;
  std::vector<std::string> keys = {};  // ascending
  bool wants_digests = false;  // extension: in their place, one item with StoredDigests::Encode
};

// The answer to both.
struct SnapshotTell {
  struct Item {
    std::string key;
    std::string value;
    bool operator==(const Item&) const = default;
  };
  uint64_t id = 0;
  bool ok = false;  // else the teller has no part in the snapshot any more
  std::vector<Item> items = {};
  std::string next = {};  // where to go on; empty: that was all
  uint32_t pace = 0;      // extension: Pacer::percent of the teller
};

// Whether the snapshot is still needed.
struct SnapshotKeep {
  uint64_t snapshot = 0;
  bool keeps = false;
};

KINDRED_MESSAGE_TYPE(SnapshotFreeze, 69);
KINDRED_MESSAGE_TYPE(SnapshotRead, 70);
KINDRED_MESSAGE_TYPE(SnapshotTell, 71);
KINDRED_MESSAGE_TYPE(SnapshotKeep, 72);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_SNAPSHOT_MESSAGES_H_
