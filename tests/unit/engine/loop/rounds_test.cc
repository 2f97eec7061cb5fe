#include "loop/rounds.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "message/topology_messages.h"
#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

class RoundsTest : public NodeFixture {
 protected:
  void SetUp() override {
    Start(3);
    rounds_.emplace(Rounds::Deps{store_, shared_->timeout_extension(), ids_, waits_});
  }

  Turn Now() {
    return {.now_ms = now_ms_, .view = (view_ = shared_->cluster().view()).get(), .out = &out_};
  }
  // An answer counts if its epoch is not 0.
  void Begin(RoundTerms terms, size_t enough = SIZE_MAX) {
    terms.id = kId;
    rounds_->Begin<CleanTell>(
        {terms, Asking(CleanAsk()),
         [](Peer, const CleanTell& tell, const Turn&) { return tell.clean_epoch != 0; },
         [enough](const auto& tally, const Turn&) { return tally.answers.size() >= enough; },
         [this](auto&& tally, const Turn&) {
           EXPECT_FALSE(ended_.has_value());
           ended_ = tally;
         }},
        Now());
  }
  void Tell(Peer from, Message answer = CleanTell{kId, 1}) {
    rounds_->OnAnswer(from, kId, answer, Now());
  }
  // Returns whom it has asked since the last call.
  std::set<Peer> Pass(uint64_t ms) {
    now_ms_ += ms;
    rounds_->OnTick(Now());
    std::set<Peer> asked;
    for (const Outbox::Send& send : std::exchange(out_.sends, {})) asked.insert(send.to);
    return asked;
  }
  void Suspect(Peer peer) {
    for (int i = 0; i < 100 && shared_->cluster().view()->responds(peer); ++i) {
      now_ms_ += 100;
      shared_->cluster().OnHeard(3 - peer, 0, now_ms_);
      shared_->cluster().OnLivenessTick(0, now_ms_);
    }
  }

  static constexpr uint64_t kId = 77;
  JobIds ids_{0};
  Waits waits_{ids_};
  Outbox out_;
  std::shared_ptr<const ClusterView> view_;
  std::optional<Rounds> rounds_;
  std::optional<Tally<CleanTell>> ended_;
};

TEST_F(RoundsTest, EndsOnceWhenAllHaveAnswered) {
  Begin({{1, 2}});
  EXPECT_EQ(Pass(0), (std::set<Peer>{1, 2}));
  Tell(1);
  Tell(1);
  Tell(3);
  Tell(2, Installed{kId, 1});
  EXPECT_FALSE(ended_.has_value());
  Tell(2);
  Tell(2);
  ASSERT_TRUE(ended_.has_value());
  EXPECT_EQ(ended_->answers.size(), 2u);
  EXPECT_TRUE(ended_->missing.empty());
}

TEST_F(RoundsTest, NamesThoseWithoutAnAnswerWhenItHasEnoughOrIsLate) {
  Begin({{1, 2}}, /*enough=*/1);
  Tell(2);
  EXPECT_EQ(std::exchange(ended_, std::nullopt).value().missing, std::set<Peer>{1});
  Begin({{1, 2}, now_ms_ + 50});
  Tell(1);
  Pass(49);
  EXPECT_FALSE(ended_.has_value());
  Pass(1);
  EXPECT_EQ(ended_.value().missing, std::set<Peer>{2});
}

TEST_F(RoundsTest, GivesUpAPeerWhoseLinkBreaksWhateverItsPatience) {
  Begin({{1}, UINT64_MAX, UINT64_MAX});
  shared_->cluster().OnLinkDown(1, 0);
  Pass(0);
  EXPECT_EQ(ended_.value().missing, std::set<Peer>{1});
}

TEST_F(RoundsTest, WaitsForASuspectedPeerOnlyWhileItIsPatient) {
  Suspect(1);
  Begin({{1}, UINT64_MAX, now_ms_ + 50});
  EXPECT_EQ(Pass(49), std::set<Peer>{1});
  EXPECT_FALSE(ended_.has_value());
  Pass(1);
  EXPECT_EQ(ended_.value().missing, std::set<Peer>{1});
}

TEST_F(RoundsTest, AsksSoonAfterAnAnswerThatDoesNotCountAndLaterAfterSilence) {
  Begin({.peers = {1, 2}, .again_ms = 100});
  Pass(0);
  Tell(1, CleanTell{kId, 0});
  EXPECT_EQ(Pass(5), std::set<Peer>{1});
  Tell(1);
  EXPECT_EQ(Pass(94), std::set<Peer>());
  EXPECT_EQ(Pass(1), std::set<Peer>{2});
}

TEST_F(RoundsTest, DoesNotEndAfterItIsCancelled) {
  Begin({{1}, now_ms_ + 5});
  rounds_->Cancel(kId);
  Tell(1);
  Pass(10);
  EXPECT_FALSE(ended_.has_value());
}

}  // namespace
}  // namespace kindred
