// Recovers (*concludes*) undecided groups by committing or dropping them (proposer/conclusion.h).
// It also finds the outcomes of transactions in doubt, and passes outcomes to this node's primaries
// (state/decisions.h).
//
// Owned by its loop.
#ifndef KINDRED_COORDINATOR_CONCLUDER_H_
#define KINDRED_COORDINATOR_CONCLUDER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "loop/record_loader.h"
#include "loop/waits.h"
#include "primary/primaries.h"
#include "replica/undecided_groups.h"
#include "request/holds.h"
#include "request/settings.h"
#include "request/turn.h"
#include "routing/key_reader.h"
#include "routing/router.h"
#include "state/decisions.h"
#include "state/stripes.h"

namespace kindred {

class Concluder {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Stripes& stripes;
    Primaries& primaries;
    Decisions& decisions;
    const Holds& holds;
    RecordLoader& loader;
    Waits& waits;
    Router& router;
    KeyReader& reader;
  };
  explicit Concluder(const Deps& deps);

  // All of these: REQUIRES: no stripe's lock is held.

  // Recovers groups that a primary of this node has found.
  void Conclude(std::vector<UndecidedGroup> groups, const Turn& turn);
  // Recovers a group if this node is its primary, and otherwise has that confirm it.
  void Recover(const UndecidedGroup& group, const Turn& turn);
  // Writes "abort" to a commit record unless it exists, and calls OnVerdict with the stored
  // outcome, maybe at once.
  void Decide(const std::string& decision, const Turn& turn);
  // Reads a commit record. Unlike Decide, it neither aborts the transaction nor waits for it.
  // `then` may run at once. It gets nothing if no majority answers within doubt_ms.
  using OnOutcome = std::function<void(std::optional<bool> is_committed, const Turn&)>;
  void ReadOutcome(const std::string& decision, const OnOutcome& then, const Turn& turn);
  // Applies the outcome of a transaction.
  void OnVerdict(const Verdict& verdict, const Turn& turn);
  void OnTick(const Turn& turn);

  // The commit records of the transactions that are prepared at this node's primaries.
  std::set<std::string> AwaitedVerdicts() const;
  bool is_showing_transaction() const { return !verdicts_.empty(); }

 private:
  // Groups whose recovery waits for the outcomes of their transactions.
  struct InDoubt {
    std::vector<UndecidedGroup> groups;
    uint64_t ask_ms = 0;
  };

  bool IsUnderWay(const std::vector<UndecidedGroup>& groups, const Turn& turn);
  void Doubt(std::vector<UndecidedGroup> groups, const Turn& turn);
  void AskForDecisions(const std::vector<UndecidedGroup>& groups, const Turn& turn);
  void OnUnanswered(const std::string& decision, const Turn& turn);
  void TickDoubts(const Turn& turn);
  void DropOrConfirm(const UndecidedGroup& group, const Turn& turn);
  void NoteParts(const std::vector<UndecidedGroup>& kept, const Turn& turn);

  const Deps deps_;
  std::vector<InDoubt> doubts_;
  std::vector<std::weak_ptr<std::vector<UndecidedGroup>>> loading_;  // that wait for their records
  NextTick tick_doubts_{deps_.waits, [this](const Turn& turn) { TickDoubts(turn); }};
  absl::flat_hash_set<std::string> deciding_;  // commit records with a request in flight
  std::vector<Verdict> verdicts_;              // of large transactions that are only partly applied
  uint64_t sweep_groups_ms_ = 0;               // the time of the next sweep
  std::vector<UndecidedGroup> groups_left_;    // seen by the previous sweep
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_CONCLUDER_H_
