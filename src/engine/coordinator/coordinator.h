// Turns the commands on keys of one loop's clients into jobs (request/job.h), and starts each on
// its path (coordinator/path.h).
//
// Owned by its loop's Node.
#ifndef KINDRED_COORDINATOR_COORDINATOR_H_
#define KINDRED_COORDINATOR_COORDINATOR_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "coordinator/compound_executor.h"
#include "coordinator/group_queue.h"
#include "coordinator/local_read_run.h"
#include "coordinator/path.h"
#include "coordinator/script_requests.h"
#include "coordinator/staged_run.h"
#include "coordinator/transaction_starter.h"
#include "request/job.h"
#include "request/request.h"

namespace kindred {

class ClusterState;
class EventFeed;
class FrameRouter;
class JobIds;
class KeyReader;
class OwnCopy;
class ReadFrames;
class Router;
class Store;
class Stripes;
class UseTracker;
class Waits;
struct Settings;

class Coordinator {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    ClusterState& cluster;
    EventFeed& events;
    GroupQueue& transactions;
    JobIds& ids;
    Waits& waits;
    OwnCopy& own_copy;
    Router& router;
    FrameRouter& frames;
    KeyReader& reader;
    ReadFrames& read_frames;
    UseTracker& uses;
    const ScriptRequestDeps& script_requests;
    const TransactionStarter::Deps& transaction_starter;
    const CompoundExecutor::Deps& compound_executor;
    const LocalReadRun::Deps& local_read_run;
    const StagedRun::Deps& staged_run;
  };

  Coordinator(const Deps& deps, uint32_t loop);

  // See Node::Submit; the command is on keys.
  Submitted Submit(const Request& request, std::string* reply, const Turn& turn);
  // See Node::SubmitCompound.
  Submitted SubmitCompound(const Request& request, const Turn& turn);
  // See Node::MayJoinSegment.
  bool MayJoinSegment(const Request& request, const Turn& turn);
  // Requests in flight. Those of disconnected clients count, as they may still write.
  size_t client_requests() const;
  void Abandon(uint64_t id);

  void OnTick(const Turn& turn);
  bool WantsEndTurn() const { return starter_.WantsEndTurn(); }
  void EndTurn(const Turn& turn) { starter_.EndTurn(turn); }

 private:
  Submitted SubmitScript(const Request& request, std::string* reply, const Turn& turn);
  Job NewJob(const Request& request, uint64_t id, Path path, const Turn& turn);
  void RunSplit(Request request, Job::Then then, const Turn& turn);
  void SplitIfRefused(Job* job);
  void RunTransaction(const Request& request, uint64_t id, Job job, const Turn& turn);
  Job::Then ReplyToClient(uint64_t id);

  const Deps deps_;

  TransactionStarter starter_{deps_.transaction_starter};
  GroupQueue::OfLoop queued_{
      [this](std::vector<Job> jobs, const Turn& turn) { starter_.Start(std::move(jobs), turn); }};
  // Requests whose replies are waited for. A blocking one has a token, which other loops can watch.
  absl::flat_hash_map<uint64_t, std::shared_ptr<bool>> clients_;
  absl::flat_hash_set<uint64_t> abandoned_;  // requests that still run
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_COORDINATOR_H_
