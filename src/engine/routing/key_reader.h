// Reads keys that this node cannot answer at once: from a quorum (routing/quorum_read.h), or a
// sloppy quorum (routing/hinted_read.h). It has the primary confirm versions that may be
// uncommitted, and repairs replicas that differ (routing/read_repair.h).
//
// A node that is no replica of the key needs only one that holds a lease. It asks just one as long
// as such answers come, and otherwise a majority at once.
//
// A read that does not need all of a long string does not fetch it. Unless this node has the same
// version as the others, the primary runs the read.
//
// Owned by its loop.
#ifndef KINDRED_ROUTING_KEY_READER_H_
#define KINDRED_ROUTING_KEY_READER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "request/job.h"
#include "routing/job_table.h"
#include "routing/own_copy.h"
#include "routing/read_deps.h"
#include "routing/router.h"

namespace kindred {

class KeyReader {
 public:
  explicit KeyReader(const ReadDeps& deps);
  ~KeyReader();

  // Without `may_ask_primary`, a read that would have to queue at the primary is refused.
  // REQUIRES: it is one command that reads one key.
  void Read(Job&& job, const Turn& turn, bool may_ask_primary = true);
  // The same by a quorum that includes this replica, and not under a lease.
  void ReadWith(Peer replica, Job&& job, const Turn& turn);
  // Has the primary commit the key's newest version, asynchronously.
  void Confirm(const std::string& record_key, const Turn& turn);
  // Reads a key at all replicas that can be reached, so that they are equal afterwards.
  // A site without a majority reads only its own.
  // `then` hears of it, maybe at once.
  struct Mended {
    bool is_done = false;
    bool is_filled = false;  // this node is being filled, and has what the others told
  };
  using OnMended = std::function<void(const std::string& record_key, Mended mended, const Turn&)>;
  void Mend(const std::string& record_key, OnMended then, const Turn& turn);

  // Goes on with a read for which `replica` was asked FirstQuestion(id) (routing/read_frames.h).
  void Adopt(Job&& job, uint64_t id, const ReplicaSet& replicas, Peer replica, uint64_t asked_ms,
             const Turn& turn);
  static uint64_t FirstQuestion(uint64_t id) { return JobIds::Question(id, 1); }
  bool AsksOne(const Turn& turn) const { return turn.now_ms < asks_one_until_ms_; }
  void NoteLeasedAnswer(const Turn& turn);
  const ReadDeps& deps() const { return deps_; }

  void OnTell(Peer from, Tell&& tell, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);

  size_t size() const { return readings_.size(); }

 private:
  enum class For : uint8_t { kJob, kMending, kNobody };
  struct Reading;

  Job OwnJob(std::shared_ptr<const Commands> commands, const Turn& turn) const;
  void Begin(Reading& reading, const Turn& turn);
  void Answer(Reading& reading, const Record& record, uint64_t after, const Turn& turn,
              bool has_waited = false);
  void AnswerOnWorker(Reading& reading, const Record& record, uint64_t after, const Turn& turn);
  void AskQuorum(Reading& reading, uint32_t need, const Turn& turn);
  void AskMore(Reading& reading, uint32_t count, const Turn& turn);
  void OnEnough(Reading& reading, const Turn& turn);
  // See Router::How.
  void AskPrimary(Reading& reading, const Turn& turn, bool delegates = false,
                  Peer site_replica = kSelf);
  bool AskFallbacks(Reading& reading, uint32_t need, const Turn& turn);  // false: there are none
  void EvaluateHints(Reading& reading, const Turn& turn);
  void Tick(Reading& reading, const Turn& turn);
  void Refuse(Reading& reading, uint32_t got, const Turn& turn);
  void End(Reading& reading, JobResult&& result, const Turn& turn);

  const ReadDeps deps_;
  JobTable<Reading> readings_;
  uint64_t asks_one_until_ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_KEY_READER_H_
