#include "routing/forward.h"

#include <gtest/gtest.h>

#include <functional>
#include <string_view>
#include <vector>

#include "request/locate.h"
#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

class ForwardTest : public NodeFixture {
 protected:
  void SetUp() override {
    Start(3);
    const std::string_view args[] = {"set", "{t}a", "v"};
    const Request::Command commands[] = {{NodeCommands().Find("set"), args, 3}};
    const Request::Watch watches[] = {{"{t}b", 4, {{}, 77, true}}};
    job_.commands = LocateCommands(node_->view().topology(), commands, watches, true, 3);
    job_.consistency.write = Level::All();
    job_.consistency.strict = true;
    job_.deadline_ms = 1300;
  }
  std::optional<Job> AtPeer(const Forward& forward, uint64_t its_now_ms = 0) {
    return JobOf(forward, NodeCommands(), node_->view().topology(), its_now_ms);
  }
  Job job_;
};

TEST_F(ForwardTest, APeerGetsTheSameJobWithTheTimeThatIsLeft) {
  const Job got =
      AtPeer(ForwardOf(job_, {.now_ms = 1000, .view = &node_->view()}), 50'000).value_or(Job());
  ASSERT_NE(got.commands, nullptr);
  EXPECT_EQ(got.commands->keys, job_.commands->keys);
  EXPECT_EQ(got.commands->list.at(0).args.args().back(), "v");
  EXPECT_TRUE(got.commands->multi && got.commands->watches.at(0).state.existed &&
              got.consistency.strict);
  EXPECT_EQ(got.commands->watches.at(0).state.written, 77u);
  EXPECT_EQ(got.commands->protocol, 3);
  EXPECT_EQ(got.WriteNeed(node_->view()), 3);
  EXPECT_EQ(got.deadline_ms, 50'300u);
}

TEST_F(ForwardTest, WhatCannotBeRunIsNoJob) {
  const std::vector<std::function<void(Forward&)>> faults = {
      [](Forward& forward) { forward.commands[0].args.clear(); },
      [](Forward& forward) { forward.commands[0].args[0] = "nonsense"; },
      [](Forward& forward) { forward.commands[0].args.pop_back(); },
      [](Forward& forward) { forward.commands[0].db = 200; },
      [](Forward& forward) { forward.watches[0].key = "x"; },
      [](Forward& forward) { forward.write_level = "most"; },
      [](Forward& forward) { forward.protocol = 4; }};
  for (size_t i = 0; i < faults.size(); ++i) {
    Forward forward = ForwardOf(job_, {.now_ms = 0, .view = &node_->view()});
    faults[i](forward);
    EXPECT_FALSE(AtPeer(forward).has_value()) << "fault " << i;
  }
}

}  // namespace
}  // namespace kindred
