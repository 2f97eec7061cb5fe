#include "repair/anti_entropy.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kindred {
namespace {

constexpr Peer kPeer = 2, kOther = 3;

// A node that shares two vnodes of two slots with each peer; the test is the peers.
class AntiEntropyTest : public testing::Test, private AntiEntropy::Host {
 protected:
  std::vector<uint32_t> VnodesSharedWith(Peer) override { return {0, 1}; }
  std::optional<VnodeDigests> DigestsOf(uint32_t vnode) override {
    if (is_counting_) return std::nullopt;
    const size_t first = size_t{2} * vnode;
    return VnodeDigests{static_cast<uint16_t>(first), {digests_[first], digests_[first + 1]}};
  }
  bool IsReachable(Peer peer) const override { return peer != silent_; }
  void Read(uint64_t id, const std::string& from, const std::string& until) override {
    reads_.push_back({id, from, until});
  }
  void Mend(const RangeTell::Item& theirs) override { differing_ += theirs.key; }
  bool IsBusy() const override { return is_busy_; }
  bool IsIdle() const override { return is_idle_; }
  void OnCompared(Peer peer) override { done_.push_back(peer); }
  void Send(Peer to, Message message) override {
    EXPECT_NE(to, silent_);
    sent_.push_back(std::move(message));
  }

  // What has been asked since the last call.
  template <typename M>
  std::vector<M> Asked() {
    std::vector<M> asked;
    for (const Message& message : sent_) {
      if (const M* one = message.GetIf<M>()) asked.push_back(*one);
    }
    sent_.clear();
    return asked;
  }
  void Pass(uint64_t ms) { walk_.OnTick(now_ms_ += ms); }
  // Answers all questions about vnodes: the peer has the same, but for these slots.
  void TellDigests(const std::vector<uint16_t>& differing, Peer from = kPeer) {
    for (const DigestAsk& ask : Asked<DigestAsk>()) {
      DigestTell tell{ask.id, false, {}};
      for (uint16_t slot : differing) {
        if (slot / 2u != ask.vnode) continue;
        const size_t first = size_t{2} * ask.vnode;
        if (tell.slots.empty()) tell.slots = {digests_[first], digests_[first + 1]};
        ++tell.slots[slot % 2];
      }
      walk_.OnDigestTell(from, tell, now_ms_);
    }
  }

  uint64_t digests_[4] = {1, 2, 3, 4};
  bool is_counting_ = false, is_busy_ = false, is_idle_ = true;
  Peer silent_ = kSelf;  // nobody
  std::string differing_;
  struct Wanted {
    uint64_t id;
    std::string from, until;
  };
  std::vector<Wanted> reads_;
  std::vector<Peer> done_;
  std::vector<Message> sent_;
  uint64_t now_ms_ = 1000;
  AntiEntropy walk_{*this};
};

TEST_F(AntiEntropyTest, WhereAllIsEqualAQuestionAVnodeIsAll) {
  walk_.CompareWith(kPeer);
  Pass(0);
  EXPECT_EQ(sent_.size(), 2u);
  EXPECT_EQ(walk_.vnodes_left(), 2u);
  TellDigests({});
  Pass(5);
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(walk_.vnodes_left(), 0u);
  EXPECT_EQ(done_, std::vector<Peer>{kPeer});
  EXPECT_TRUE(walk_.IsAtRest());
}

TEST_F(AntiEntropyTest, OfASlotThatDiffersKeysAreComparedPageByPage) {
  const std::string begin = SlotStart(3), end = SlotStart(4);
  const std::string a = begin + "a", b = begin + "b", c = begin + "c", d = begin + "d";
  walk_.CompareWith(kPeer);
  Pass(0);
  TellDigests({3});
  ASSERT_EQ(reads_.size(), 1u);
  EXPECT_EQ(reads_[0].from, begin);
  EXPECT_EQ(reads_[0].until, end);
  const uint64_t id = reads_[0].id;
  walk_.OnRead(id, {{a, 1}, {b, 2}}, c, now_ms_);
  auto asked = Asked<RangeAsk>();
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_EQ(asked[0].until, c) << "nothing shorter is between the two";
  const RangeTell first{id, begin, {{0, {{a, 1}, {b, 20}}}}, ""};
  walk_.OnRangeTell(kPeer, first, now_ms_);
  ASSERT_EQ(reads_.size(), 2u);
  EXPECT_EQ(reads_[1].from, c);
  walk_.OnRead(id, {{c, 3}, {d, 4}}, "", now_ms_);
  walk_.OnRangeTell(kPeer, first, now_ms_);
  EXPECT_EQ(differing_, b) << "an answer that comes twice counts once";
  walk_.OnRangeTell(kPeer, {id, c, {{0, {{c, 30}}}}, d}, now_ms_);
  ASSERT_EQ(reads_.size(), 3u) << "the peer has not told all of it";
  EXPECT_EQ(reads_[2].from, d);
  walk_.OnRead(id, {{d, 4}}, "", now_ms_);
  walk_.OnRangeTell(kPeer, {id, d, {}, ""}, now_ms_);
  EXPECT_EQ(differing_, b + c);
  Pass(5);
  EXPECT_EQ(walk_.vnodes_left(), 0u);
}

TEST_F(AntiEntropyTest, WhatIsReadForAWalkThatIsOverIsDropped) {
  walk_.CompareWith(kPeer);
  Pass(0);
  TellDigests({3});
  walk_.OnLinkDown(kPeer);
  Asked<DigestAsk>();
  walk_.OnRead(reads_.at(0).id, {}, "", now_ms_);
  EXPECT_TRUE(sent_.empty());
}

TEST_F(AntiEntropyTest, LostQuestionsAreAskedAgain) {
  walk_.CompareWith(kPeer);
  Pass(0);
  sent_.clear();
  Pass(499);
  EXPECT_TRUE(sent_.empty());
  Pass(1);
  EXPECT_EQ(sent_.size(), 2u);
}

TEST_F(AntiEntropyTest, WhoIsCountingIsGivenTime) {
  is_counting_ = true;
  walk_.CompareWith(kPeer);
  Pass(0);
  EXPECT_TRUE(sent_.empty());
  is_counting_ = false;
  Pass(10);
  const auto asked = Asked<DigestAsk>();
  ASSERT_EQ(asked.size(), 2u);
  for (const DigestAsk& ask : asked) walk_.OnDigestTell(kPeer, {ask.id, true, {}}, now_ms_);
  Pass(9);
  EXPECT_TRUE(sent_.empty());
  Pass(1);
  EXPECT_EQ(sent_.size(), 2u);
}

TEST_F(AntiEntropyTest, NoMoreIsLookedForThanCanBeMended) {
  is_busy_ = true;
  walk_.CompareWith(kPeer);
  Pass(0);
  TellDigests({0, 1});
  Pass(5);
  EXPECT_TRUE(reads_.empty());
  is_busy_ = false;
  Pass(5);
  EXPECT_EQ(reads_.size(), 1u) << "both slots at once";
}

TEST_F(AntiEntropyTest, TheNextPeerWaitsUntilAllIsMended) {
  walk_.CompareWith(kPeer);
  walk_.CompareWith(kOther);
  EXPECT_EQ(walk_.vnodes_left(), 4u);
  Pass(0);
  is_idle_ = false;
  TellDigests({});
  Pass(5);
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(walk_.vnodes_left(), 2u);
  is_idle_ = true;
  Pass(5);
  EXPECT_EQ(sent_.size(), 2u);
}

TEST_F(AntiEntropyTest, WhoFallsSilentWaitsUntilHeIsBack) {
  walk_.CompareWith(kPeer);
  walk_.CompareWith(kOther);
  Pass(0);
  sent_.clear();
  silent_ = kPeer;
  Pass(5);
  TellDigests({}, kOther);
  Pass(5);
  EXPECT_EQ(done_, std::vector<Peer>{kOther});
  EXPECT_TRUE(walk_.IsAtRest());
  EXPECT_EQ(walk_.vnodes_left(), 2u);
  silent_ = kSelf;
  EXPECT_FALSE(walk_.IsAtRest());
  Pass(5);
  TellDigests({});
  EXPECT_EQ(done_.size(), 2u);
}

TEST_F(AntiEntropyTest, EndsWithTheLinkAndBeginsAnewWithTheNext) {
  walk_.CompareWith(kPeer);
  Pass(0);
  const uint64_t old = Asked<DigestAsk>().at(0).id;
  walk_.OnLinkDown(kPeer);
  EXPECT_EQ(walk_.vnodes_left(), 0u);
  walk_.CompareWith(kPeer);
  Pass(5);
  walk_.OnDigestTell(kPeer, {old, false, {}}, now_ms_);
  EXPECT_EQ(walk_.vnodes_left(), 2u) << "that was an answer to the walk before";
}

TEST_F(AntiEntropyTest, WhoIsWantedAgainComesBehindTheOthers) {
  walk_.CompareWith(kPeer);
  walk_.CompareWith(kOther);
  Pass(0);
  walk_.CompareWith(kPeer);
  TellDigests({});
  Pass(5);
  TellDigests({}, kOther);
  EXPECT_EQ(done_, (std::vector<Peer>{kPeer, kOther}));
}

TEST_F(AntiEntropyTest, NamedVnodesAreComparedAloneAndAreNoFullComparison) {
  walk_.CompareWith(kPeer, {1, 7});
  Pass(1);
  ASSERT_EQ(sent_.size(), 1u);
  EXPECT_EQ(sent_.front().Get<DigestAsk>().vnode, 1u);
  TellDigests({});
  EXPECT_TRUE(walk_.IsAtRest());
  EXPECT_TRUE(done_.empty());
}

}  // namespace
}  // namespace kindred
