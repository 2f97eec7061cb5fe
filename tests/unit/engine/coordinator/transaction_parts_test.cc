#include "coordinator/transaction_parts.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "request/locate.h"
#include "tests/fixtures/group_fixture.h"

namespace kindred {
namespace {

// Of three keys the first and the last one are of one vnode, which comes first.
class TransactionPartsTest : public NodeFixture {
 protected:
  void SetUp() override {
    Start(3);
    turn_.view = &node_->view();
    const std::string_view args[] = {"del", "{b}1", "{a}2", "{b}3"};
    whole_ = LocateCommand(turn_.view->topology(), {NodeCommands().Find("del"), args, 0});
    parts_ = TransactionParts(whole_, turn_.view->topology());
    ASSERT_EQ(parts_.size(), 2u);
  }
  Turn turn_;
  std::shared_ptr<const Commands> whole_;
  TransactionParts parts_;
};

TEST_F(TransactionPartsTest, APartHoldsTheKeysOfOneVnode) {
  const auto hold = parts_.HoldOf(0, "decision", turn_);
  EXPECT_TRUE(hold->HoldsKeys());
  EXPECT_EQ(hold->keys, (decltype(hold->keys){whole_->keys[0], whole_->keys[2]}));
  EXPECT_LT(hold->vnode, parts_.HoldOf(1, "decision", turn_)->vnode);
}

TEST_F(TransactionPartsTest, APartWritesWhatChangesAndWatchesAllThatWasRead) {
  const std::vector<Record> seen = {StringRecord("v", 10), {}, {}};
  const std::vector<Change> changes(3, Change::Delete());
  const auto write = parts_.WriteOf(0, "decision", seen, changes, Rules(), turn_);
  EXPECT_EQ(write->decision, "decision");
  ASSERT_EQ(write->list.size(), 3u) << "the last key is made and deleted, for those who watch it";
  EXPECT_EQ(write->list[0].args.args()[1], "{b}1");
  ASSERT_EQ(write->watches.size(), 2u);
  EXPECT_EQ(write->watches[0].state.seen, seen[0].context);
  EXPECT_FALSE(write->watches[1].state.existed);
}

TEST_F(TransactionPartsTest, AnErrorIsNoRecords) {
  std::vector<Record> seen(3);
  EXPECT_FALSE(parts_.ReadHeld(0, "-ERR no\r\n", seen));
  EXPECT_FALSE(parts_.ReadHeld(0, "*2\r\n-ERR no\r\n-ERR no\r\n", seen));
}

}  // namespace
}  // namespace kindred
