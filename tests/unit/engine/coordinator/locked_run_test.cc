// Commands on keys of several slots at a node that is alone.

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "request/locate.h"
#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

class AloneTest : public NodeFixture {
 protected:
  void SetUp() override {
    Start(1);
    Run({"MSET", "a", "1", "b", "2", "c", "3"});
  }
  // Runs them as one. Empty: there is no reply yet.
  std::string RunGroup(const std::vector<Words>& commands,
                       std::vector<Request::Watch> watches = {}) {
    std::vector<std::vector<std::string_view>> args;
    args.reserve(commands.size());
    for (const Words& words : commands) args.emplace_back(words.begin(), words.end());
    Request request;
    for (const auto& each : args) {
      request.commands.push_back({NodeCommands().Find(each.front()), each, 0});
    }
    request.watches = std::move(watches);
    request.multi = true;
    request.consistency = &consistency_;
    request.deadline_ms = now_ms_ + 1000;
    std::string reply;
    node_->SubmitCompound(request, &reply, now_ms_);
    return reply;
  }
  CachedRecord* EntryOf(std::string_view key) {
    std::string record_key;
    const uint32_t vnode = LocateKey(node_->view().topology(), key, 0, &record_key);
    return shared_->stripes().OfVnode(vnode).Find(record_key);
  }
  std::vector<std::string> Values() {
    std::vector<std::string> values;
    for (const ReplyNode& each : Run({"MGET", "a", "b", "c"}).items) values.push_back(each.text);
    return values;
  }
};

using Texts = std::vector<std::string>;

TEST_F(AloneTest, WhatCommandsWriteAsOneIsOneBatch) {
  const uint64_t before = store_.last_sequence();
  EXPECT_EQ(RunGroup({{"INCR", "a"}, {"RENAME", "b", "c"}, {"GET", "c"}}),
            "*3\r\n:2\r\n+OK\r\n$1\r\n2\r\n");
  EXPECT_EQ(store_.last_sequence(), before + 1);
  for (const Words& words : {Words{"MSETNX", "x", "1", "y", "2"}, Words{"COPY", "a", "d"},
                             Words{"BITOP", "OR", "e", "a", "c"}, Words{"RENAME", "x", "z"},
                             Words{"MSET", "a", "7", "b", "8"}, Words{"DEL", "y", "z", "e"}}) {
    const uint64_t sequence = store_.last_sequence();
    Run(words);
    EXPECT_EQ(store_.last_sequence(), sequence + 1) << words.front();
  }
  EXPECT_EQ(Values(), (Texts{"7", "8", "2"}));
  EXPECT_EQ(Run({"DBSIZE"}).integer, 4);
}

TEST_F(AloneTest, AScriptGetsItsUndeclaredKeysAsItRuns) {
  for (int i = 0; i < 100; ++i) Run({"SET", std::to_string(i), std::to_string(i + 1)});
  const std::string follows =
      "local key = '0' for i = 1, 100 do key = redis.call('getdel', key) end return key";
  const uint64_t before = store_.last_sequence();
  EXPECT_EQ(RunGroup({{"EVAL", follows, "0"}}), "*1\r\n$3\r\n100\r\n") << "it needs no dry run";
  EXPECT_EQ(store_.last_sequence(), before + 1);
  EXPECT_EQ(Run({"DBSIZE"}).integer, 3);
}

TEST_F(AloneTest, AScriptWaitsForAnUndeclaredKeyThatIsBeingWritten) {
  CachedRecord* const entry = EntryOf("b");
  ++entry->pins;
  EXPECT_EQ(RunGroup({{"EVAL", "redis.call('del', 'a') return redis.call('del', 'b')", "0"}}), "");
  --entry->pins;
  EXPECT_EQ(Values(), (Texts{"1", "2", "3"}));
  node_->OnTick(now_ms_);
  EXPECT_EQ(Run({"DBSIZE"}).integer, 1);
}

TEST_F(AloneTest, WhatOnlyReadsWritesNothing) {
  const uint64_t before = store_.last_sequence();
  EXPECT_EQ(RunGroup({{"GET", "a"}, {"MGET", "b", "c"}, {"DEL", "x"}}),
            "*3\r\n$1\r\n1\r\n*2\r\n$1\r\n2\r\n$1\r\n3\r\n:0\r\n");
  EXPECT_EQ(Run({"MSETNX", "x", "1", "a", "2"}).integer, 0);
  EXPECT_EQ(Run({"EXISTS", "a", "a", "x"}).integer, 2);
  EXPECT_EQ(store_.last_sequence(), before);
}

TEST_F(AloneTest, NothingIsDoneOnceAWatchedKeyHasChanged) {
  const std::vector<Request::Watch> watches = {{"a", 0, EntryOf("a")->record.context, true}};
  EXPECT_EQ(RunGroup({{"SET", "b", "5"}}, watches), "*1\r\n+OK\r\n");
  Run({"SET", "a", "6"});
  EXPECT_EQ(RunGroup({{"SET", "b", "7"}, {"SET", "c", "7"}}, watches), "*-1\r\n");
  EXPECT_EQ(Values(), (Texts{"6", "5", "3"}));
}

TEST_F(AloneTest, RecordsThatAreNotInMemoryAreLoadedTogether) {
  store_.set_not_in_memory_chance(1);
  EXPECT_EQ(RunGroup({{"APPEND", "a", "x"}, {"SET", "new1", "y"}, {"SET", "new2", "z"}}), "");
  EXPECT_EQ(node_->outbox().loads.size(), 2u);
  EXPECT_EQ(ServeDisk().replies.size(), 0u);
  const Outbox out = ServeDisk();
  ASSERT_EQ(out.replies.size(), 1u);
  EXPECT_EQ(out.replies.front().bytes, "*3\r\n:2\r\n+OK\r\n+OK\r\n");
}

TEST_F(AloneTest, AKeyOnWhichSomethingIsInFlightIsWaitedFor) {
  CachedRecord* entry = EntryOf("b");
  ++entry->pins;
  EXPECT_EQ(RunGroup({{"INCR", "a"}, {"INCR", "b"}}), "");
  node_->OnTick(now_ms_ += 5);
  EXPECT_TRUE(ServeDisk().replies.empty());
  --entry->pins;
  node_->OnTick(now_ms_ += 5);
  const Outbox out = ServeDisk();
  ASSERT_EQ(out.replies.size(), 1u);
  EXPECT_EQ(out.replies.front().bytes, "*2\r\n:2\r\n:3\r\n");
}

TEST_F(AloneTest, AFullDiskTakesNothingButDeletions) {
  shared_->disk().set_full(true);
  EXPECT_EQ(RunGroup({{"DEL", "a"}, {"SET", "b", "5"}}),
            "-MISCONF the disk is full and takes only deletions; nothing was done\r\n");
  EXPECT_EQ(Values(), (Texts{"1", "2", "3"}));
  EXPECT_EQ(Run({"DEL", "a", "b"}).integer, 2);
}

TEST_F(AloneTest, AScriptThatTakesLongRunsAnewIfItsKeysHaveChanged) {
  const std::string script =
      "for i = 1, 3000000 do end "
      "return redis.call('incr', KEYS[1]) + redis.call('incr', KEYS[2])";
  EXPECT_EQ(RunGroup({{"EVAL", script, "2", "a", "b"}}), "");
  std::vector<Outbox::Task> tasks = std::exchange(node_->outbox().tasks, {});
  ASSERT_EQ(tasks.size(), 1u);
  Run({"SET", "b", "10"});  // no lock is held
  tasks.front().run();
  node_->OnComputed(tasks.front().request, now_ms_);
  EXPECT_TRUE(node_->outbox().replies.empty());
  tasks = std::exchange(node_->outbox().tasks, {});
  ASSERT_EQ(tasks.size(), 1u);
  const uint64_t before = store_.last_sequence();
  tasks.front().run();
  node_->OnComputed(tasks.front().request, now_ms_);
  ASSERT_EQ(node_->outbox().replies.size(), 1u);
  EXPECT_EQ(node_->outbox().replies.front().bytes, "*1\r\n:13\r\n");
  EXPECT_EQ(store_.last_sequence(), before + 1);
}

}  // namespace
}  // namespace kindred
