// Commands that each write one key, on their way to one primary or through it. They stay in the
// bytes of a ForwardFrame, beside a flat array of what their node knows of them.
//
// A plain value, owned by a FrameRouter. ReadFrames keeps its reads in the same way.
#ifndef KINDRED_ROUTING_COMMAND_FRAME_H_
#define KINDRED_ROUTING_COMMAND_FRAME_H_

#include <memory>
#include <vector>

#include "command/table.h"
#include "message/frame_entries.h"
#include "request/job.h"
#include "request/request.h"
#include "routing/reply_sender.h"

namespace kindred {

bool IsSmallCommand(Args args);  // enough for a frame
// Its key, if the command is small, writes just that, and neither blocks nor copies a collection.
std::optional<std::string_view> KeyOfFramed(const CommandRow& row, Args args, uint8_t db);

struct CommandFrame {
  struct Entry {
    const CommandRow* row = nullptr;  // null: it has ended, or has left the frame
    uint32_t offset = 0;              // in `bytes`
    uint64_t connection = 0;          // see Request
    uint64_t request = 0;             // of a client of this loop; 0: it has `then`, or is a peer's
    Job::Then then = {};
  };
  // What a Request points to.
  struct Views {
    std::vector<std::string_view> args;
    Consistency consistency;
  };

  // REQUIRES: IsSmallCommand
  void Add(const Request& request, uint64_t client_request, Job::Then then);
  // Finds the entries of a peer's `bytes`. False: there is one that this node cannot run.
  bool Parse(const CommandTable& commands, Views* views);
  bool is_full() const {
    return entries.size() == kFrameEntriesMax || bytes.size() >= kFullFrameBytes;
  }
  Request RequestAt(size_t index, Views* views) const;
  ReplySender::Address SenderOf(size_t index) const {
    return {sender.peer, sender.link, EntryId(sender.id, index)};
  }

  uint64_t id = 0;  // at this loop
  Dot first;        // see ForwardFrame
  uint64_t deadline_ms = 0;
  uint64_t sent_ms = 0;
  Peer primary = kSelf;
  ReplySender::Address sender;              // kSelf: this node coordinates them,
  std::shared_ptr<const ClusterView> view;  // and has routed them by this
  std::string bytes;
  std::vector<Entry> entries;
  size_t ended = 0;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_COMMAND_FRAME_H_
