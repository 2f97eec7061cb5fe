// What a node tells subscribers of keyspace events, and how often.
#include <string>

#include "base/check.h"
#include "channels/channel_directory.h"
#include "request/internal_commands.h"
#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

class ToldEventsTest : public NodeFixture {
 protected:
  void Listen() {
    shared_->channels().SetInterests(~kWantsChanges, EventBit('E') | EventBit('g') | EventBit('m'));
    shared_->channels().SetOwn(0, ChannelKind::kPattern, "__keyevent@*", 1);
  }
  // All that is told until the command is answered.
  std::string Told(const Words& words) {
    const std::vector<std::string_view> args(words.begin(), words.end());
    Request request;
    request.row = NodeCommands().Find(args[0]);
    CHECK(request.row != nullptr);
    request.args = args;
    request.consistency = &consistency_;
    request.deadline_ms = now_ms_ + 1000;
    std::string reply, told;
    node_->Submit(request, &reply, now_ms_);
    for (int turns = 0; turns < 10; ++turns) {
      for (const Publish& each : ServeDisk().publishes) {
        told += each.channel.substr(each.channel.find('@') + 1) + " " + each.message + ";";
      }
      node_->OnTick(now_ms_ += 10);
    }
    return told;
  }
};

TEST_F(ToldEventsTest, AMissIsToldOnceThoughTheCommandHasToWaitForAnotherKey) {
  Start(1);
  Listen();
  EXPECT_EQ(Told({"get", "known"}), "0__:keymiss known;");
  EXPECT_EQ(Told({"mget", "known", "on-disk"}), "0__:keymiss known;0__:keymiss on-disk;");
}

TEST_F(ToldEventsTest, AMoveIsToldWhereTheKeyWasAndWhereItIs) {
  Start(1);
  Listen();
  Told({"set", "k", "v"});
  EXPECT_EQ(Told({"move", "k", "3"}), "0__:move_from k;3__:move_to k;");
  EXPECT_EQ(Told({"move", "k", "3"}), "");
}

}  // namespace
}  // namespace kindred
