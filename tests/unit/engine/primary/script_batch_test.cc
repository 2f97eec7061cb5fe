// Scripts that wait for a write of their key; the test is the two other replicas.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "tests/fixtures/group_fixture.h"

namespace kindred {
namespace {

constexpr std::string_view kAppend = "return redis.call('append', KEYS[1], ARGV[1])";

class ScriptsBehindAWrite : public ThreeNodesWrites {
 protected:
  void SetUp() override {
    ThreeNodesWrites::SetUp();
    StartSet();
  }
  void Eval(std::string_view script, std::string_view argument) {
    const std::string key = tag_ + "a";
    const std::string_view args[] = {"eval", script, "1", key, argument};
    const Request request{.row = NodeCommands().Find("eval"),
                          .args = args,
                          .consistency = &consistency_,
                          .deadline_ms = now_ms_ + 1000};
    ASSERT_FALSE(node_->Submit(request, &reply_, now_ms_).done);
  }
  // The write that is on its way is decided. Returns the value of the next one.
  std::string NextValue() {
    Answer(1, Ack{id_});
    const Guarded next = Sent<Guarded>().at(0).second;
    id_ = next.id;
    value_ = Put({}, {}, VersionOf({1, 1}, Completed(next.items.at(0).change), true));
    return std::string(Newest(value_)->payload);
  }

 private:
  Change Completed(Change change) const {
    EXPECT_TRUE(change.Complete(Newest(value_)));
    return change;
  }
  Record value_ = StringRecord("v", 1);
};

TEST_F(ScriptsBehindAWrite, TravelAsOneVersion) {
  for (std::string_view letter : {"a", "b", "c"}) Eval(kAppend, letter);
  EXPECT_EQ(NextValue(), "vabc");
}

TEST_F(ScriptsBehindAWrite, NothingCountsOfOneThatWantsAKeyOfAnotherVnode) {
  Eval(kAppend, "a");
  Eval("redis.call('append', KEYS[1], ARGV[1]) return redis.call('get', 'far')", "b");
  Eval(kAppend, "c");
  EXPECT_EQ(NextValue(), "vac");
}

TEST_F(ScriptsBehindAWrite, OnlySoManyHoldUpTheLoopAtATime) {
  for (int i = 0; i < 70; ++i) Eval(kAppend, "a");
  EXPECT_EQ(NextValue().size(), 1u + 64);
  EXPECT_EQ(NextValue().size(), 1u + 70);
}

}  // namespace
}  // namespace kindred
