// The participant of two-phase commit: runs the parts for which this node is the primary
// (request/part.h), and answers each once, with the votes of all its shares.
//
// The shares are taken in one pass. One whose keys are free and fresh is prepared at once, and one
// that a lease covers is read at once. Any other leaves the pass, and runs as a job of its own.
// A reader that has paused writes would queue behind them as a job, so it gets a quorum read.
//
// Part of a loop's Router.
#ifndef KINDRED_ROUTING_PARTICIPANT_H_
#define KINDRED_ROUTING_PARTICIPANT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "request/part.h"
#include "request/settings.h"

namespace kindred {

class JobIds;
class KeyReader;
class OwnCopy;
class Primaries;
class RecordLoader;
class Stripes;

class Participant {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Stripes& stripes;
    Primaries& primaries;
    JobIds& ids;
    RecordLoader& loader;
    OwnCopy& own_copy;
    KeyReader& reader;
  };
  // Gets a share that leaves the pass.
  using RunShare = std::function<void(Job job, const Turn& turn)>;

  Participant(const Deps& deps, RunShare run_share)
      : deps_(deps), run_share_(std::move(run_share)) {}

  // The answer comes as a Handover for `request`.
  void Run(const Job& job, uint64_t request, const Turn& turn);
  // Of a share that was prepared at once, or has waited for its pause.
  void OnHandover(Outbox::Handover&& handover, const Turn& turn);

 private:
  struct Ballot {
    uint64_t id = 0;  // of its first share
    uint64_t request = 0;
    std::shared_ptr<const Part> part;
    std::vector<Vote> votes;      // by share
    size_t open = 0;              // shares, and the pass
    size_t bytes = 0;             // of records
    uint64_t after = 0;           // see JobResult
    std::optional<Job> job = {};  // kPause: its terms, for a share that has to run by itself later
    bool resumes = false;         // the reader's pauses end with the answer
  };
  struct Located {
    uint32_t stripe = 0, index = 0, vnode = 0;
  };

  std::optional<uint32_t> VnodeOf(const Share& share, const Turn& turn);
  // REQUIRES, for these three: the stripe's lock
  bool TryRead(Ballot& ballot, const Located& share, const Turn& turn);
  bool TryPause(Ballot& ballot, const Located& share, const Turn& turn);
  bool TryPrepareShare(const Job& job, const Ballot& ballot, const Located& share,
                       const Turn& turn);
  bool MayReadByQuorum(const Turn& turn) const;
  void ReadByQuorum(const Job& job, Ballot& ballot, size_t index, const Turn& turn);
  void RunAsJob(const Job& job, Ballot& ballot, size_t index, const Turn& turn);
  void OnPaused(Ballot& ballot, uint32_t index, Outcome outcome, const Turn& turn);
  void Resume(uint64_t ticket, const Turn& turn);
  void OnResult(Ballot& ballot, size_t index, const JobResult& result, const Turn& turn);
  void Cast(Ballot& ballot, size_t index, Vote vote, const Turn& turn);
  void AnswerIfComplete(Ballot& ballot, const Turn& turn);

  const Deps deps_;
  const RunShare run_share_;
  std::map<uint64_t, Ballot> ballots_;  // by id
  std::string record_key_;              // it keeps its memory
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_PARTICIPANT_H_
