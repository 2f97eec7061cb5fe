#include "merging/merge_siblings.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/hybrid_clock.h"
#include "causal/collection_head.h"
#include "command/run_command.h"
#include "command/table.h"
#include "families/families.h"
#include "resp/errors.h"
#include "resp/reply_parser.h"
#include "tests/fixtures/fake_pages.h"

namespace kindred {
namespace {

// Records of one key, as the replicas on the sides of a partition have them.
class MergeSiblingsTest : public testing::Test {
 protected:
  using Words = std::vector<std::string_view>;
  static constexpr uint64_t kPrimary = 1, kLeft = 2, kRight = 3;

  Record Guarded(const Record& base, const Words& args) { return Write(base, kPrimary, args); }
  Record Edited(const Record& base, uint64_t actor, const Words& args) {
    return Write(base, actor, args);
  }

  // The elements of the reply, sorted.
  std::string Read(const Record& record, const Words& args) {
    Draft draft(record, ++now_ms_);
    ReplyNode reply;
    EXPECT_TRUE(ParseReply(RunOn(draft, {}, args), &reply).ok());
    if (reply.type == ReplyNode::Type::kInteger) return std::to_string(reply.integer);
    std::ranges::sort(reply.items, {}, &ReplyNode::text);
    std::string text = reply.text;
    for (const ReplyNode& item : reply.items)
      text.append(text.empty() ? "" : " ").append(item.text);
    return text;
  }
  std::string Members(const Record& record) { return Read(record, {"smembers", "k"}); }

  uint64_t now_ms_ = 1'700'000'000'000;
  bool is_replica_away_ = false;
  FakePages pages_;

 private:
  Record Write(const Record& base, uint64_t actor, const Words& args) {
    const Dot dot = {actor, TimeOfMs(++now_ms_)};
    Draft draft(base, now_ms_);
    RunOn(draft, actor == kPrimary ? Dot() : dot, args);
    if (!draft.changed()) return base;
    pages_.Apply(draft.pages());
    Change change = draft.TakeChange();
    EXPECT_TRUE(change.Complete(Newest(base)));
    return Put(base, base.context, VersionOf(dot, std::move(change), actor == kPrimary));
  }

  std::string RunOn(Draft& draft, const Dot& unguarded_dot, const Words& args) {
    static const CommandTable table(DataCommandFamilies());
    Call call;
    call.now_ms = now_ms_;
    call.pages = &pages_;
    call.unguarded_dot = unguarded_dot;
    call.is_replica_away = is_replica_away_;
    call.may_block = true;
    MergeSiblings({"k", 0, &draft}, call);
    std::string reply;
    ReplyWriter writer(&reply, 2);
    RunOnKey(*table.Find(args[0]), args, draft, call, false, writer);
    return reply;
  }
};

TEST_F(MergeSiblingsTest, AddsAndRemovesOfBothSidesCount) {
  const Record cart = Guarded({}, {"sadd", "k", "milk", "tea", "salt"});
  const Record left =
      Edited(Edited(cart, kLeft, {"srem", "k", "milk"}), kLeft, {"sadd", "k", "eggs"});
  const Record right = Guarded(Guarded(cart, {"srem", "k", "tea"}), {"sadd", "k", "bread"});
  const Record both = Merge(left, right);
  EXPECT_TRUE(IsMergeDue(both));
  EXPECT_EQ(Members(both), "bread eggs salt");
  const Record stored = Guarded(both, {"expire", "k", "100"});
  EXPECT_FALSE(NeedsMerge(stored));
  EXPECT_EQ(Members(stored), "bread eggs salt");
}

// The key may have grown again meanwhile, and have handed that tree to another one.
TEST_F(MergeSiblingsTest, AnEditThatGrowsDoesNotUseTheTreeThatItsKeyOnceHad) {
  const std::string large(5000, 'x');
  const auto tree_of = [](const Record& record) {
    return CollectionHead::Of(*Newest(record)).tree;
  };
  const Record shrunk = Guarded(Guarded({}, {"sadd", "k", "tea", large}), {"srem", "k", large});
  ASSERT_NE(tree_of(shrunk), Dot());
  const Record grown = Guarded(Edited(shrunk, kLeft, {"sadd", "k", "milk"}), {"sadd", "k", large});
  EXPECT_NE(tree_of(grown), tree_of(shrunk));
  EXPECT_EQ(Members(grown), "milk tea " + large);
}

TEST_F(MergeSiblingsTest, AConcurrentAddWinsOverALaterRemove) {
  const Record cart = Guarded({}, {"sadd", "k", "milk", "tea"});
  const Record added = Edited(cart, kLeft, {"sadd", "k", "milk"});
  EXPECT_EQ(Members(Merge(added, Edited(cart, kRight, {"srem", "k", "milk"}))), "milk tea");
  EXPECT_EQ(Members(Merge(added, Guarded(cart, {"srem", "k", "milk"}))), "milk tea");
}

TEST_F(MergeSiblingsTest, AGuardedAddOfAMemberIsAWriteOnlyWhileAReplicaIsAway) {
  const Record cart = Guarded({}, {"sadd", "k", "milk", "tea"});
  EXPECT_EQ(Guarded(cart, {"sadd", "k", "milk"}), cart);
  is_replica_away_ = true;
  const Record added = Guarded(cart, {"sadd", "k", "milk"});
  EXPECT_EQ(Members(Merge(added, Edited(cart, kLeft, {"srem", "k", "milk"}))), "milk tea");
}

TEST_F(MergeSiblingsTest, WhatWasRemovedDoesNotComeBackWithAnOldEdit) {
  const Record first = Edited({}, kLeft, {"sadd", "k", "milk", "tea"});
  const Record removed = Guarded(first, {"srem", "k", "milk"});
  EXPECT_EQ(Members(Merge(removed, Edited(first, kRight, {"sadd", "k", "eggs"}))), "eggs tea");
}

TEST_F(MergeSiblingsTest, OfADeletedSetOnlyConcurrentAddsStay) {
  const Record cart = Guarded(Edited({}, kLeft, {"sadd", "k", "milk"}), {"sadd", "k", "tea"});
  const Record deleted = Guarded(cart, {"del", "k"});
  EXPECT_EQ(Members(Merge(deleted, Edited(cart, kRight, {"sadd", "k", "eggs"}))), "eggs");
  EXPECT_EQ(Read(Merge(deleted, Edited(cart, kRight, {"srem", "k", "tea"})), {"exists", "k"}), "0");
}

TEST_F(MergeSiblingsTest, AnEditThatEmptiesTheSetTakesOnlyWhatItSaw) {
  const Record cart = Guarded({}, {"sadd", "k", "milk"});
  const Record added = Guarded(cart, {"sadd", "k", "tea"});
  const Record emptied = Edited(cart, kLeft, {"srem", "k", "milk"});
  EXPECT_EQ(Read(emptied, {"exists", "k"}), "0");
  EXPECT_TRUE(IsMergeDue(emptied));
  EXPECT_EQ(Members(Merge(added, emptied)), "tea");
}

TEST_F(MergeSiblingsTest, OfTwoConcurrentValuesOfAFieldTheLaterStays) {
  const Record cart = Guarded({}, {"hset", "k", "milk", "1", "tea", "1"});
  const Record left = Edited(cart, kLeft, {"hset", "k", "milk", "2", "tea", "2"});
  const Record right = Guarded(cart, {"hset", "k", "milk", "3"});
  EXPECT_EQ(Read(Merge(left, right), {"hget", "k", "milk"}), "3");
  EXPECT_EQ(Read(Merge(left, right), {"hget", "k", "tea"}), "2");
  const Record later = Edited(left, kLeft, {"hset", "k", "milk", "4"});
  EXPECT_EQ(Read(Merge(later, right), {"hget", "k", "milk"}), "4");
}

TEST_F(MergeSiblingsTest, AFallbacksEditJoinsALargeSet) {
  pages_.bytes_of_page = 64;
  Record large;
  for (int i = 0; i < 100; ++i) large = Guarded(large, {"sadd", "k", std::to_string(i)});
  ASSERT_GT(CollectionHead::Of(*Newest(large)).pages, 0u);
  const Record both = Merge(large, Edited({}, kLeft, {"sadd", "k", "late"}));
  EXPECT_EQ(Read(both, {"scard", "k"}), "101");
  EXPECT_EQ(Read(Guarded(both, {"srem", "k", "7"}), {"sismember", "k", "late"}), "1");
}

TEST_F(MergeSiblingsTest, AMergeIntoADamagedTreeFailsCommandsOnElements) {
  pages_.bytes_of_page = 64;
  Record large;
  for (int i = 0; i < 100; ++i) large = Guarded(large, {"sadd", "k", std::to_string(i)});
  const Record both =
      Merge(Edited({}, kLeft, {"sadd", "k", "late"}), Guarded(large, {"srem", "k", "7"}));
  pages_.stored.clear();
  EXPECT_EQ(Read(both, {"scard", "k"}), kCollectionDamaged);
  EXPECT_EQ(Read(both, {"del", "k"}), "1");
}

TEST_F(MergeSiblingsTest, AnExpiredEditHidesNothing) {
  const Record cart = Guarded(Guarded({}, {"sadd", "k", "milk"}), {"expire", "k", "1"});
  const Record kept = Guarded(cart, {"persist", "k"});
  Record both = Merge(kept, Edited(cart, kLeft, {"sadd", "k", "tea"}));
  now_ms_ += 2000;
  ASSERT_TRUE(BuryExpired(&both, now_ms_));
  EXPECT_EQ(Members(both), "milk");
}

TEST_F(MergeSiblingsTest, AStringBesideASetStaysASibling) {
  const Record both =
      Merge(Guarded({}, {"set", "k", "text"}), Edited({}, kLeft, {"sadd", "k", "tea"}));
  EXPECT_FALSE(IsMergeDue(both));
  EXPECT_EQ(Read(both, {"get", "k"}), "text");
  std::string reply;
  ReplyWriter writer(&reply, 2);
  ReplyWithSibling(*std::ranges::find(both.versions, Kind::kSet, &Version::kind), now_ms_, writer);
  EXPECT_EQ(reply, "*1\r\n$3\r\ntea\r\n");
}

}  // namespace
}  // namespace kindred
