// Reads keys that this node cannot answer at once: by a quorum (node/quorum_read.h), or with
// stand-ins (node/hinted_read.h). What is not known to be decided it has the primary confirm, and
// replicas that differ it makes equal (node/read_repair.h).
//
// Owned by its loop's Coordinator.
#ifndef KINDRED_NODE_KEY_READER_H_
#define KINDRED_NODE_KEY_READER_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/container/btree_map.h"
#include "node/job.h"
#include "node/own_copy.h"
#include "node/router.h"

namespace kindred {

class KeyReader {
 public:
  KeyReader(Node& node, JobIds& ids, OwnCopy& own_copy, Router& router);
  ~KeyReader();

  // REQUIRES: it is one command that reads one key.
  void Read(Job&& job, const Turn& turn);
  // Has the key's primary make sure that what is read of it is decided. Nobody waits for it.
  void Confirm(const std::string& record_key, const Turn& turn);
  // Reads a key at all replicas that can be reached, so that they are equal afterwards.
  // Node::OnMended hears of it.
  void Mend(const std::string& record_key, const Turn& turn);

  void OnTell(Peer from, Tell&& tell, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);

  size_t size() const { return readings_.size(); }
  size_t mending() const { return mending_; }

 private:
  enum class For : uint8_t { kJob, kMending, kNobody };
  struct Reading;

  Reading& Add(Job&& job, For what_for);
  Job OwnJob(std::shared_ptr<const Commands> commands, const Turn& turn) const;
  Reading* Find(uint64_t id);
  void Begin(Reading& reading, const Turn& turn);
  void AskQuorum(Reading& reading, uint32_t need, const Turn& turn);
  void AskMore(Reading& reading, uint32_t count, const Turn& turn);
  void OnEnough(Reading& reading, const Turn& turn);
  void AskPrimary(Reading& reading, const Turn& turn);
  bool AskStandIns(Reading& reading, uint32_t need, const Turn& turn);  // false: there are none
  void EvaluateHints(Reading& reading, const Turn& turn);
  void Tick(Reading& reading, const Turn& turn);
  void Refuse(Reading& reading, uint32_t got, const Turn& turn);
  void End(Reading& reading, JobResult&& result, const Turn& turn);

  Node& node_;
  Shared& shared_;
  JobIds& ids_;
  OwnCopy& own_copy_;
  Router& router_;
  // By id: the order can be seen from outside.
  absl::btree_map<uint64_t, std::unique_ptr<Reading>> readings_;
  size_t mending_ = 0;  // of them
};

}  // namespace kindred

#endif  // KINDRED_NODE_KEY_READER_H_
