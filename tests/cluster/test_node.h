// One node of a simulated cluster: the real core over a disk in memory that forgets, when it
// crashes, what was not synced. What the edge does for a server (gates, loads, scans, the way of
// messages) is done here in virtual time and in one thread. With several loops, each has its own
// lane of every link, and they take turns between inputs.
//
// Owned by whoever runs the cluster, which also owns the network, the clocks and the moments of
// syncs.
#ifndef KINDRED_TESTS_CLUSTER_TEST_NODE_H_
#define KINDRED_TESTS_CLUSTER_TEST_NODE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "node/node.h"
#include "state/boot.h"
#include "store/memory_store.h"

namespace kindred {

class TestNode {
 public:
  // What leaves the node. A link is named by who opened it and how many he had opened before: an
  // answer to a link that is gone finds nobody.
  struct Outside {
    uint32_t replicas = 3, vnodes = 8;  // of a cluster that begins with this node
    std::function<void(size_t to, uint32_t lane, Message message)> request;  // on our link to `to`
    std::function<void(size_t to, uint32_t lane, uint64_t link, Message message)>
        answer;                           // on the link that `to` opened
    std::function<void()> load;           // loads or scans want to be run, some time
    std::function<void()> turn;           // EndTurn is wanted, some time; none: after each input
    std::function<uint64_t()> steady_us;  // the node's steady clock; none: it stands still
    std::function<uint64_t()> wall_ms;    // its wall clock; none: it never learns of it
    const CommandTable* commands = &NodeCommands();
  };
  using Done = std::function<void(const std::string& reply)>;

  TestNode(size_t index, NodeInfo info, Settings settings, uint64_t seed, Outside outside);

  // Boots from the disk. `first`: the topology of the first start, once all nodes' ids are known.
  void Start(uint64_t now_ms);
  void Install(const Topology& topology);
  // The process dies: what was not synced is lost, and nobody is told.
  void Crash();
  // Ends in order: the next start keeps the actor.
  void StopCleanly();
  // It has died, and its disk is lost: the next start is that of another node, at the same address.
  void LoseDisk(uint64_t seed);
  // Its disk as a snapshot of the machine would have it now; and the same in the place of its own.
  MemoryStore DiskImage();
  void RestoreDisk(const MemoryStore& image);
  // Asks a member whether it may join, or asks again.
  void Join(size_t seed, uint64_t now_ms);
  bool up() const { return !loops_.empty(); }
  uint64_t life() const { return life_; }
  const std::string& id() const { return id_; }

  // How the cluster knows the others; ids in the order of indexes.
  void SetIds(const std::vector<std::string>& ids) { ids_ = ids; }

  // `done` gets the reply when it may leave; never, if the node crashes before. Returns the
  // request's id, if it is in flight. Its connection chooses the loop.
  uint64_t Submit(const Request& request, uint64_t now_ms, Done done);
  void SubmitCompound(const Request& request, uint64_t now_ms, Done done);
  // For a client that calls the node itself, in `act`. It has to Expect what stays in flight.
  void Serve(const std::function<void()>& act, uint64_t now_ms);
  void Expect(uint64_t request, Done done) { loops_.front().done[request] = std::move(done); }
  // Replaces the users' text by what `edit` makes of it. The reply is the text as it was.
  void ChangeUsers(std::function<std::string(const std::string&)> edit, uint64_t now_ms,
                   uint64_t timeout_ms, Done done);
  // A client does, whose session would keep what comes for it.
  void Subscribe(std::string_view channel, uint64_t now_ms, Done done);
  void OnRequestMessage(size_t from, uint64_t link, Message message, uint64_t now_ms,
                        uint32_t lane = 0);
  void OnAnswerMessage(size_t from, Message message, uint64_t now_ms, uint32_t lane = 0);
  void OnLinkUp(size_t peer, uint64_t now_ms);
  void OnLinkDown(size_t peer, uint64_t now_ms);
  void OnTick(uint64_t now_ms);
  void Sync(uint64_t now_ms);      // all that is queued becomes durable
  void RunLoads(uint64_t now_ms);  // loads and scans that were asked for
  void EndTurn(uint64_t now_ms);

  // Slow workers: they finish their tasks only so often.
  uint64_t tasks_every_ms = 0;
  // Sees what is published to the clients of this node.
  std::function<void(const Publish&)> on_publish;
  // And which keys they are told have changed.
  std::function<void(const KeysChanged&)> on_changed;
  // For real sessions: gets the replies that no Done waits for, before they are durable.
  std::function<void(const Outbox::Reply&)> on_unclaimed_reply;

  Node& node(uint32_t loop = 0) { return *loops_[loop].node; }
  size_t pending() const;  // of all loops
  Shared& shared() { return *shared_; }
  MemoryStore& store() { return store_; }
  // What the disk holds of a key, as its bytes; empty: nothing. Syncs first.
  std::string StoredRecord(std::string_view key, uint8_t db = 0);

 private:
  struct Gated {
    enum class What { kReply, kAnswer, kSync } what;
    uint64_t where;  // the request, the link, or the round
    std::string reply;
    Message message;
  };
  using Gates = std::multimap<uint64_t, Gated>;  // by sequence
  struct Loop {
    std::unique_ptr<Node> node;
    Gates gated;
    std::map<uint64_t, Done> done;  // by request
    std::vector<Outbox::Load> loads;
    std::vector<Outbox::Scan> scans;
    std::vector<Outbox::Task> tasks;
    std::vector<std::function<void(Node&, uint64_t now_ms)>> inbox;  // taken with the loads
  };
  void OnSubmitted(Loop& loop, const Submitted& submitted, std::string reply, Done done,
                   uint64_t now_ms);
  void RunLoads(Loop& loop, uint64_t now_ms);
  void Flush(Loop& loop, uint64_t now_ms);
  void Route(const Loop& from, Outbox& out);
  void Release(Loop& loop, uint64_t now_ms);
  void Leave(Loop& loop, Gated item, uint64_t now_ms);
  // The loop for this lane or connection, which has just read its clock.
  Loop& Arrive(uint64_t number = 0);
  void ServeAll(const std::function<void(Node&)>& act, uint64_t now_ms);
  void LookAtWallClock(uint64_t now_ms) {
    if (outside_.wall_ms) shared_->cluster().OnWallClock(outside_.wall_ms(), now_ms);
  }
  Peer PeerAt(size_t index) { return shared_->cluster().PeerOf(ids_[index]); }
  size_t IndexOf(Peer peer);  // this node's own for one that is no more

  const size_t index_;
  const NodeInfo info_;
  const Settings settings_;
  Random random_;
  Outside outside_;
  MemoryStore store_;
  std::string id_;
  std::vector<std::string> ids_;
  uint64_t life_ = 0;
  uint64_t tasks_ms_ = 0;  // when some were last run
  std::unique_ptr<Shared> shared_;
  std::vector<Loop> loops_;
  uint64_t last_immediate_ =
      1ull << 62;  // requests that were answered at once are numbered from here
};

}  // namespace kindred

#endif  // KINDRED_TESTS_CLUSTER_TEST_NODE_H_
