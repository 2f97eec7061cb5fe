// The coordinator's handle on the commit record of one attempt at a transaction
// (state/decisions.h). It is *open* from before the first lock or share until the outcome is
// announced, or is found to be unknown.
//
// Part of a TransactionRun.
#ifndef KINDRED_COORDINATOR_COMMIT_RECORD_H_
#define KINDRED_COORDINATOR_COMMIT_RECORD_H_

#include <span>
#include <string>

#include "request/job.h"
#include "routing/decision_write.h"

namespace kindred {

class Concluder;
class DotClock;
class Router;
class Stripes;
struct Settings;
struct Verdict;

class CommitRecord {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    const Settings& settings;
    Stripes& stripes;
    DotClock& clock;
    Router& router;
    Concluder& concluder;
  };

  using Result = DecisionResult;  // with kUnknown it is closed
  using Then = DecisionWrite::Then;
  using Keys = std::span<const std::string>;  // all record keys of the transaction

  explicit CommitRecord(const Deps& deps) : deps_(deps) {}

  bool is_open() const { return !key_.empty(); }
  const std::string& key() const { return key_; }

  // Participants wait `extra_ms` longer than usual before they abort.
  void Open(uint64_t extra_ms, const Turn& turn);
  // Writes "done" (commit) unless the record exists. `then` keeps this and `terms` alive.
  // REQUIRES: every share is prepared
  void Commit(Keys keys, const Job& terms, const Then& then, const Turn& turn);
  // Tells the participants to apply their shares, and closes it. REQUIRES: Commit gave kCommitted.
  void AnnounceCommit(Keys keys, const Turn& turn);
  // Tells them to drop their shares and locks, and closes it. Does nothing unless it is open.
  void AnnounceAbort(Keys keys, const Turn& turn);

 private:
  void Announce(const Verdict& verdict, Keys keys, const Turn& turn) const;

  const Deps& deps_;
  std::string key_;
  uint64_t epoch_ = 0;  // ClusterView::dealt_epoch when it was opened
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_COMMIT_RECORD_H_
