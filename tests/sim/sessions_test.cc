// Real sessions overload a node amid faults, and hang up at any moment. When all has come to rest,
// those that have stayed are answered, and no admission ticket is left.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "clients/admission.h"
#include "fmt/format.h"
#include "server/command_families.h"
#include "session/server.h"
#include "session/session.h"
#include "tests/fixtures/fake_host.h"
#include "tests/sim/rest.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

// Does for the sessions of node 0 what a server's loop does.
class SessionLoop {
 public:
  explicit SessionLoop(World& world)
      : world_(world),
        node_(world.node(0)),
        server_(SessionCommandFamilies(), config_, node_.shared(), host_, {}) {
    node_.on_unclaimed_reply = [this](const Outbox::Reply& reply) { replies_.push_back(reply); };
  }

  void Step(bool sends) {
    world_.RunUntil(world_.now_us() + 2000);
    if (world_.can_serve(0)) node_.Serve([&] { Turn(sends); }, world_.NowMs(0));
  }
  bool AreAllAnswered() const {
    return std::ranges::all_of(sessions_, [](const auto& each) { return each.second->Done(); });
  }
  const Admission& admission() const { return admission_; }
  size_t waits() const { return waits_; }

 private:
  static constexpr size_t kSessions = 96;  // so many wait for admission with every seed

  std::string DrawCommands() {
    static constexpr const char* kCommands[] = {
        "INCR k{0}\r\n",
        "GET k{0}\r\n",
        "MSET k{0} 1 k{1} 2\r\n",
        "MGET k{0} k{1}\r\n",
        "RPUSH q job\r\n",
        "BLPOP q 0.02\r\n",
        "MULTI\r\nINCR k{0}\r\nINCR k{1}\r\nEXEC\r\n",
        "WATCH k{0} k{1}\r\nMULTI\r\nINCR k{1}\r\nPING\r\nEXEC\r\n",
        "EVAL \"return redis.call('incr', ARGV[1])\" 1 k{0} k{1}\r\n"};
    Random& random = world_.random();
    const uint64_t kinds = 1 + random.Below(std::size(kCommands));
    std::string bytes;
    for (uint64_t left = 1 + random.Below(kinds <= 2 ? 100 : 8); left > 0; --left) {
      const uint64_t first = random.Below(200), second = random.Below(200);
      bytes += fmt::format(fmt::runtime(kCommands[random.Below(kinds)]), first, second);
    }
    return bytes;
  }

  void Turn(bool sends) {
    const uint64_t now_ms = world_.NowMs(0);
    for (const Outbox::Reply& reply : std::exchange(replies_, {}))
      With(connection_of_[reply.request],
           [&](Session& session) { session.OnReply(reply, now_ms); });
    admission_.Serve([&](uint64_t id) {
      ++waits_;
      With(id, [&](Session& session) {
        session.OnAdmitted(now_ms);
        session.OnBytes({}, now_ms);
      });
      return true;
    });
    if (sends) Reconnect();
    for (const auto& each : sessions_) {
      With(each.first, [&](Session& session) {
        if (session.WantsTicks()) session.OnTick(now_ms);
        session.OnBytes(sends && session.Done() ? DrawCommands() : "", now_ms);
      });
    }
  }

  void Reconnect() {
    std::erase_if(sessions_, [this](const auto&) { return world_.random().Chance(0.005); });
    while (sessions_.size() < kSessions) {
      const Session::Peername names{.client = "127.0.0.1:5",
                                    .local = "127.0.0.1:7001",
                                    .admission = &admission_,
                                    .connection = ++last_connection_};
      sessions_[last_connection_] =
          std::make_unique<Session>(server_, node_.node(), Face::kPlain, names, world_.NowMs(0));
    }
  }

  void With(uint64_t id, absl::FunctionRef<void(Session&)> act) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) return;
    Session& session = *found->second;
    session.BeginTurn();
    act(session);
    session.StartWaiting(node_.store().durable(), world_.NowMs(0));
    std::string output;
    session.TakeOutput(node_.store().durable(), &output);
    EXPECT_EQ(output.find("-ERR"), std::string::npos) << output;
    for (const uint64_t request : session.TakeNewRequests()) connection_of_[request] = id;
  }

  World& world_;
  TestNode& node_;
  Config config_;
  FakeHost host_;
  Server server_;
  Admission admission_;
  std::map<uint64_t, std::unique_ptr<Session>> sessions_;  // by connection
  std::map<uint64_t, uint64_t> connection_of_;             // by request
  std::vector<Outbox::Reply> replies_;
  uint64_t last_connection_ = 0;
  size_t waits_ = 0;  // for admission
};

TEST(Sessions, LeaveNoTicketOrLockBehind) {
  size_t waits = 0;
  const uint64_t seeds = 10;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE(seed);
    WorldOptions options;
    options.no_crashes = true;  // the sessions must not outlive their node
    options.leases = seed % 2 == 0;
    World world(seed, options);
    SessionLoop loop(world);
    world.After(500'000, [&world] { world.CrashNode(1); });
    world.After(900'000, [&world] { world.StartNode(1); });
    while (world.now_us() < 1'500'000) loop.Step(/*sends=*/true);
    EXPECT_FALSE(loop.admission().IsIdle());
    world.Heal();
    while (world.now_us() < 30'000'000 && !loop.AreAllAnswered()) loop.Step(/*sends=*/false);
    EXPECT_TRUE(loop.AreAllAnswered());
    EXPECT_TRUE(loop.admission().IsIdle());
    EXPECT_EQ(AwaitRest(world), "");
    waits += loop.waits();
  }
  EXPECT_GT(waits, 5 * seeds);
}

}  // namespace
}  // namespace kindred
