// Takes clients' reads of keys that this node does not hold to a replica, in one frame for each
// replica and loop iteration. The replica returns the records that its lease covers, and the
// commands run on them here. Such a read owns no job, timer or map entry.
//
// A read *leaves* its frame if it gets any other answer, needs pages, or is to be hedged. The
// KeyReader then goes on as if it had asked that replica itself, so no round trip is lost.
//
// Owned by its loop.
#ifndef KINDRED_ROUTING_READ_FRAMES_H_
#define KINDRED_ROUTING_READ_FRAMES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "message/frame_messages.h"
#include "routing/command_frame.h"
#include "routing/key_reader.h"
#include "routing/read_deps.h"

namespace kindred {

class ReadFrames {
 public:
  // `reader` outlives it.
  explicit ReadFrames(KeyReader& reader) : reader_(reader), deps_(reader.deps()) {}

  // Takes a read of one key, which ends as an Outbox::Reply with this id. False: it needs a job.
  bool TryAdd(const Request& request, uint64_t id, const Turn& turn);
  bool WantsEndTurn() const { return !open_.empty(); }
  void EndTurn(const Turn& turn);

  // These four pass on to the KeyReader what concerns its jobs.
  void OnTellFrame(Peer from, const TellFrame& told, const Turn& turn);
  void OnTell(Peer from, Tell&& tell, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);

  size_t client_requests() const { return client_requests_; }  // with those that have left
  size_t size() const { return reads_; }

 private:
  // Its `primary` is the replica that is asked.
  struct Frame : CommandFrame {
    Level level;
    std::string keys;  // the entries of its AskFrame, until that is sent
  };

  std::optional<Peer> ReplicaFor(const Request& request, const Turn& turn);
  Frame* FindWaiting(uint64_t question, Peer from, size_t* index);
  bool TryAnswer(Frame& frame, size_t index, const Tell::Item& item, const Turn& turn);
  void ReplyToClient(uint64_t request, JobResult&& result, const Turn& turn);
  // These two take the read out, and the frame ends with its last one.
  void Remove(Frame& frame, size_t index);
  void HandToReader(Frame& frame, size_t index, const Turn& turn);
  void DissolveIf(absl::FunctionRef<bool(const Frame&)> is_due, const Turn& turn);

  KeyReader& reader_;
  const ReadDeps& deps_;
  std::vector<std::unique_ptr<Frame>> open_;                // the newest first
  absl::btree_map<uint64_t, std::unique_ptr<Frame>> sent_;  // by id
  size_t reads_ = 0, client_requests_ = 0;
  // These only keep their memory.
  CommandFrame::Views views_;
  std::string key_;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_READ_FRAMES_H_
