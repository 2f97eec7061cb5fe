// Runs the requests of one loop on single keys and on lists of keys: quorum reads, and writes on
// their way to the key's primary, here or at another node. Requests of clients, parts of their
// multi-key commands, and commands that peers forwarded to us are all *pending* here until they are
// answered. See docs/architecture.md, "The way of a GET".
//
// A primary that is gone. When the node that was sent a write falls silent, the next live replica
// gets it as well: at once if the link breaks, else after 200 ms (coordinator_forward.cc). At most
// one of the two runs it, and nobody remembers requests for that. `Once` carries a time from before
// the write was sent; whoever hears it names only later dots. Of two guarded writes of a key the
// later one was computed from a record that has the earlier one's dot, so a look at the base tells
// whether the other may have run it (Primary::MayRun). If there is nothing to change, the second
// one writes the key as it is, for the first one to find. All this rests on contexts: no entry of
// one may be dropped that is younger than the longest deadline.
//
// Owned by its loop's Node.
#ifndef KINDRED_NODE_COORDINATOR_H_
#define KINDRED_NODE_COORDINATOR_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "node/operation.h"
#include "node/request.h"
#include "node/shared.h"
#include "script/script_context.h"

namespace kindred {

class Node;

class Coordinator {
 public:
  Coordinator(Node& node, Shared& shared, uint32_t loop);
  ~Coordinator();

  // See Node::Submit; the command is on keys.
  Submitted Submit(const Request& request, std::string* reply, const Turn& turn);
  // See Node::SubmitGroup.
  Submitted SubmitGroup(const GroupRequest& request, const Turn& turn);
  void Abandon(uint64_t id);

  void OnForward(Peer from, LinkId link, const Forward& forward, const Turn& turn);
  void OnForwarded(Forwarded forwarded, const Turn& turn);
  void OnTell(Peer from, Tell&& tell, const Turn& turn);
  // What a primary answered to an operation of this loop.
  void OnHandover(Outbox::Handover handover, const Turn& turn);
  // A task of this loop's outbox has ended.
  void OnComputed(uint64_t id, const Turn& turn);
  // What a request has written is durable.
  void OnSynced(uint64_t id, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);
  // Has the key's primary make sure that what is read of it is decided. Nobody waits for it.
  void Confirm(const std::string& record_key, const Turn& turn);
  // Reads a key at all replicas that can be reached, so that they are equal afterwards.
  void Mend(const std::string& record_key, const Turn& turn);

  // Has the key's primary delete it, or only if it expires. Node::OnEvicted hears what has come of
  // it, maybe at once.
  void Evict(const std::string& record_key, bool only_volatile, const Turn& turn);

  // Finds out what becomes of a transaction, and drops it if nobody has decided. Node::OnVerdict
  // hears of it, maybe at once.
  void Decide(const std::string& decision, const Turn& turn);

  // Has all nodes agree on the successor of their topology. Node::OnAgreed hears which one stands,
  // maybe at once. The empty topology only asks, and Node::OnToldAgreed hears of it.
  void AgreeOn(const Topology& next, const Turn& turn);

  size_t pending() const { return pending_.size(); }
  size_t mending() const { return mending_; }  // keys at the moment

 private:
  struct Pending;
  struct Optimistic;
  struct Split;
  struct AllKeys;
  struct OwnedCall;

  // Pendings are named by id where a step may be put off, or may end them.
  Pending& NewPending(int protocol, const Consistency& consistency, uint64_t deadline_ms);
  Pending& NewPart(const Pending& whole, size_t index);
  std::shared_ptr<const Commands> MakeCommands(std::span<const GroupRequest::Command> commands,
                                               std::span<const GroupRequest::Watch> watches,
                                               bool multi, int protocol, std::string decision = {});
  void Begin(uint64_t id, const Turn& turn);
  void RunHere(uint64_t id, const Turn& turn);

  // --- what needs no other node and no disk
  // What an answer from this node's copy alone rests on.
  enum class Covered : uint8_t { kNot, kByOneCopy, kByLease };
  Covered CoveredBy(const CommandRow& row, const Consistency& consistency, const Turn& turn) const;
  bool AnswerAtOnce(const Request& request, KeyRange keys, std::string* reply, Submitted* submitted,
                    const Turn& turn);
  bool AnswerOneAtOnce(const Request& request, Args args, std::string_view key, Covered covered,
                       ReplyWriter& writer, Submitted* submitted, KeyEvents* misses,
                       const Turn& turn);
  Call CallOf(uint8_t db, Lookups* lookups, const Turn& turn) const;
  static void TellUse(Stripe& stripe, std::string_view record_key, Call* call);
  // `misses`: keys that are not there; they are told when the command has been answered, as it may
  // have to begin anew for another key of it.
  void RunRead(const CommandRow& row, const Record& record, Args args, Call call,
               ReplyWriter& writer, KeyEvents* misses) const;

  // --- several keys, each for itself (coordinator_split.cc)
  void SubmitSplit(const Request& request, KeyRange keys, Pending& whole, const Turn& turn);
  void BeginSplit(uint64_t id, const Turn& turn);
  void BeginNext(Pending& whole, const Turn& turn);
  void OnSplitPart(Pending& whole, const Pending& part, Outcome outcome, uint64_t after,
                   std::string bytes, const Turn& turn);
  void EndSplit(Pending& whole, const Turn& turn);

  // --- reads (coordinator_read.cc)
  void Read(uint64_t id, const Turn& turn);
  bool MayBeLeased(const CommandRow& row, const Consistency& consistency, const Turn& turn) const;
  bool IsCovered(CachedRecord& entry, uint32_t vnode, const Turn& turn) const;
  bool LeavesToOthers(uint64_t sequence, const ReplicaSet& replicas, uint32_t need,
                      const Turn& turn) const;
  void AskMore(Pending& pending, uint32_t count, const Turn& turn);
  void OnEnough(Pending& pending, const Turn& turn);
  bool MaySpread(const Record& record) const;

  // --- reads with stand-ins (coordinator_hints.cc)
  bool ReadWithStandIns(Pending& pending, uint32_t need, const Turn& turn);
  void OnHintsTold(Pending& pending, Peer from, const Tell& tell, const Turn& turn);
  void EvaluateHints(Pending& pending, const Turn& turn);

  // --- repair of what was read (coordinator_read.cc)
  void Repair(const Pending& pending, const Record& merged, const Turn& turn);
  std::shared_ptr<const Commands> ReadOf(const std::string& record_key);
  bool Fill(const Pending& pending, const Record& record, const Turn& turn);
  void LetConfirm(const std::shared_ptr<const Commands>& commands, const Turn& turn);

  // --- to the primary, and to the next one (coordinator_forward.cc)
  void Route(uint64_t id, const Turn& turn);
  void SendTo(Peer peer, Pending& pending, const Turn& turn);
  bool HasFallenSilent(const Pending& pending, const Turn& turn);
  Peer NextPrimary(const Pending& pending, const Turn& turn) const;
  void SendToNext(uint64_t id, const Turn& turn);
  bool AddsData(const Forward& forward) const;
  bool Understands(const Forward& forward, const Turn& turn);
  void OnRan(Pending& pending, Outcome outcome, uint64_t after, std::string bytes,
             const Turn& turn);

  // --- what has come back from there (coordinator_returned.cc)
  void Return(Pending& pending, bool is_behind, const Turn& turn);
  bool FollowsReturned(const Pending& pending) const;
  void SendReturned(const Turn& turn);
  void RefuseReturnedBefore(const Pending& done, const Turn& turn);
  void RefuseReturned(Pending& pending, const Turn& turn);

  // --- what no primary can run as one (coordinator_optimistic.cc)
  void BeginOptimistic(Pending& whole, const Turn& turn);
  void ReadAll(Pending& whole, const Turn& turn);
  void OnOptimisticPart(Pending& whole, const Pending& part, Outcome outcome, uint64_t after,
                        std::string bytes, const Turn& turn);
  void RunOptimistic(Pending& whole, const Turn& turn);
  void Prepare(Optimistic& run, const Turn& turn);
  void BeginAgain(Pending& whole, const Turn& turn);
  void RefuseRestless(Pending& whole, const Turn& turn);
  void EndDone(Pending& whole, const Turn& turn);

  // --- its parts (coordinator_parts.cc)
  void PlanParts(const Commands& commands, Optimistic& run, const Turn& turn);
  void AskParts(Pending& whole, const Turn& turn);
  std::shared_ptr<const Commands> HoldOf(const Pending& whole, const std::vector<size_t>& keys);
  std::shared_ptr<const Commands> WriteOf(const Pending& whole, const std::vector<size_t>& keys,
                                          const Turn& turn);
  void OnHeld(Pending& whole, const Pending& part, Outcome outcome, std::string bytes,
              const Turn& turn);
  void LetGo(Optimistic& run, const Turn& turn);
  void AskToDecide(Pending& whole, const Turn& turn);
  void OnKept(Pending& whole, Outcome outcome, std::string bytes, const Turn& turn);
  void OnDecided(Pending& whole, Outcome outcome, std::string bytes, const Turn& turn);
  void RefuseAll(Pending& whole, const Turn& turn);
  std::string NewDecision(Dot since, const Turn& turn);
  std::shared_ptr<const Commands> DecisionOf(const std::string& decision, std::string_view what);
  void TellVerdict(const Verdict& verdict, const Turn& turn);
  void OnAgreed(const Pending& asked, Outcome outcome, const std::string& bytes, const Turn& turn);
  void OnDoubtEnded(const std::string& decision, Outcome outcome, const std::string& bytes,
                    const Turn& turn);

  // --- the same where this node is alone (coordinator_alone.cc)
  void RunAlone(uint64_t id, const Turn& turn);
  std::optional<AllKeys> TakeAll(Pending& whole);
  std::string_view WriteAlone(const Commands& commands, const AllKeys& all, Optimistic& run,
                              const Turn& turn);
  void EndAlone(Pending& whole, std::string_view error, const Turn& turn);

  // --- scripts (coordinator_scripts.cc)
  Submitted SubmitScript(const Request& request, std::string* reply, const Turn& turn);
  OwnedCall CallOfScript(const GroupRequest::Command& command, std::string_view user,
                         const Turn& turn);
  std::shared_ptr<const Commands> MakeScriptCommands(const GroupRequest& request, const Turn& turn);
  void BeginCommands(uint64_t id, const Turn& turn);
  void RunWider(uint64_t id, const ScriptWants& wants, const Turn& turn);
  void AddToScript(uint64_t id, const ScriptWants& wants, const std::vector<std::string>& replies,
                   const Turn& turn);

  void Finish(uint64_t id, Outcome outcome, uint64_t after, std::string bytes, const Turn& turn);
  void FinishWhenDurable(Pending& pending, Outcome outcome, uint64_t after, std::string bytes,
                         const Turn& turn);
  void FinishPart(const Pending& part, Outcome outcome, uint64_t after, std::string bytes,
                  const Turn& turn);
  void Fail(Pending& pending, const Turn& turn);  // its time is over, or who had it is gone

  Node& node_;
  Shared& shared_;
  const uint32_t loop_;
  uint64_t last_id_ = 0;
  size_t mending_ = 0;
  std::string scratch_key_;  // AnswerAtOnce's record key
  // By id: the order can be seen from outside.
  absl::btree_map<uint64_t, std::unique_ptr<Pending>> pending_;
  absl::btree_set<uint64_t> returned_;  // of them
};

}  // namespace kindred

#endif  // KINDRED_NODE_COORDINATOR_H_
