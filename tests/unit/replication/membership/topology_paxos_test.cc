#include "membership/topology_paxos.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <queue>
#include <set>
#include <utility>
#include <vector>

#include "base/random.h"
#include "topology/planner.h"

namespace kindred {
namespace {

NodeInfo NodeOf(size_t index) {
  NodeInfo node;
  node.id = std::string(40, static_cast<char>('a' + index));
  node.host = "127.0.0.1";
  node.weight = 1;
  return node;
}

// Nodes that are started, killed and started again, and messages that come late, twice or never:
// tests/models/founding.py, with the real thing.
class World {
 public:
  explicit World(uint64_t seed) : random_(seed), nodes_(3 + random_.Below(3)) {
    for (size_t i = 0; i < nodes_.size(); ++i) Start(i);
  }

  void Attempt(size_t index) {
    if (!nodes_[index].founded) Ask(index, nodes_[index].founding->Begin());
  }
  void Kill(size_t index) { Start(index); }
  void Deliver(size_t most) {
    for (; most > 0 && !mail_.empty(); --most) {
      const auto deliver = mail_.top().run;
      mail_.pop();
      deliver();
    }
  }
  size_t size() const { return nodes_.size(); }
  Random& random() { return random_; }
  const std::set<std::string>& chosen() const { return chosen_; }

 private:
  struct Node {
    TopologyPaxos::Vote disk;
    std::unique_ptr<TopologyPaxos> founding;
    bool founded = false;
  };
  struct Letter {
    uint64_t at;
    std::function<void()> run;
    bool operator<(const Letter& other) const { return at > other.at; }
  };

  void Start(size_t index) {
    const NodeInfo self = NodeOf(index);
    nodes_[index].founding =
        std::make_unique<TopologyPaxos>(self, PlanFirst(self, 3, 16), nodes_[index].disk);
  }
  void Send(std::function<void()> run) {
    for (uint64_t copies = random_.Below(8); copies > 0; copies = copies > 6 ? 1 : 0) {
      mail_.push({++sent_ + random_.Below(random_.Chance(0.2) ? 200 : 10), run});
    }
  }
  FoundTell Vote(size_t index, const FoundAsk& ask) {
    FoundTell tell = nodes_[index].founding->OnAsk(ask);
    nodes_[index].disk = nodes_[index].founding->vote();
    return tell;
  }
  void Ask(size_t asker, const FoundAsk& ask) {
    const FoundTell own = Vote(asker, ask);
    for (size_t to = 0; to < nodes_.size(); ++to) {
      if (to == asker) continue;
      Send([this, asker, to, ask] {
        const FoundTell tell = Vote(to, ask);
        Send([this, asker, tell] { Tell(asker, tell); });
      });
    }
    Tell(asker, own);
  }
  void Tell(size_t asker, const FoundTell& tell) {
    TopologyPaxos& founding = *nodes_[asker].founding;
    if (const auto next = founding.OnTell(tell, nodes_.size())) Ask(asker, *next);
    if (!founding.chosen().has_value()) return;
    nodes_[asker].founded = true;
    chosen_.insert(founding.chosen()->Encode());
  }

  Random random_;
  std::vector<Node> nodes_;
  std::priority_queue<Letter> mail_;
  uint64_t sent_ = 0;
  std::set<std::string> chosen_;
};

TEST(TopologyPaxos, ComesToOneClusterWhateverHappensOnTheWay) {
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    World world(seed);
    for (int step = 0; step < 40; ++step) {
      const size_t index = world.random().Below(world.size());
      world.random().Chance(0.85) ? world.Attempt(index) : world.Kill(index);
      world.Deliver(world.random().Below(15));
    }
    for (int attempt = 0; attempt < 100; ++attempt) {
      world.Attempt(world.random().Below(world.size()));
      world.Deliver(1000);
    }
    ASSERT_EQ(world.chosen().size(), 1u) << "seed " << seed;
  }
}

TEST(TopologyPaxos, TheFirstTopologyHasThoseWhoHavePromised) {
  TopologyPaxos a(NodeOf(0), PlanFirst(NodeOf(0), 3, 16), {}), b(NodeOf(1), {}, {});
  const FoundAsk ask = a.Begin();
  EXPECT_FALSE(a.OnTell(a.OnAsk(ask), 3).has_value()) << "one of three is no majority";
  const auto proposal = a.OnTell(b.OnAsk(ask), 3);
  ASSERT_TRUE(proposal.has_value());
  a.OnTell(a.OnAsk(*proposal), 3);
  EXPECT_FALSE(a.chosen().has_value());
  a.OnTell(b.OnAsk(*proposal), 3);
  ASSERT_TRUE(a.chosen().has_value());
  EXPECT_EQ(a.chosen()->nodes().size(), 2u);
  EXPECT_TRUE(a.chosen()->IndexOf(NodeOf(1).id).has_value());
}

TEST(TopologyPaxos, AVoteOutlivesItsNode) {
  const TopologyPaxos::Vote vote{uint64_t{7} << 32, uint64_t{5} << 32, "topology"};
  TopologyPaxos::Vote read;
  ASSERT_TRUE(TopologyPaxos::Vote::Decode(vote.Encode(), &read));
  EXPECT_EQ(read, vote);
  EXPECT_FALSE(TopologyPaxos::Vote::Decode("", &read));
}

}  // namespace
}  // namespace kindred
