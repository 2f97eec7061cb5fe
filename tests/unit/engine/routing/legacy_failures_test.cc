#include "routing/legacy_failures.h"

#include <gtest/gtest.h>

#include <tuple>

#include "routing/forward.h"

namespace kindred {

namespace {

// As 0.3.0 sends them.
TEST(LegacyFailures, AreTranslated) {
  const std::tuple<Outcome, std::string, Failure> answers[] = {
      {Outcome::kRefused, "-NOQUORUM 1 of 2 replicas answered; nothing was done\r\n",
       Failure::NoQuorum(1, 2)},
      {Outcome::kRefused, "-NOQUORUM 0 of 1 replicas answered in time\r\n",
       Failure::ReadTimeout(0, 1)},
      {Outcome::kUnknown,
       "-NOQUORUM not all required replicas answered in time; the write may still take effect\r\n",
       Failure::WriteTimeout(0, 0)},
      {Outcome::kUnknown,
       "-ERR another node's answer is not understood; a write may still take effect\r\n",
       {FailureReason::kBadAnswer}},
      {Outcome::kRefused,
       "-TRYAGAIN too many commands wait for this key; nothing was done\r\n",
       {FailureReason::kQueueFull}},
      {Outcome::kRefused,
       "-TRYAGAIN the cluster is being changed; nothing was done\r\n",
       {FailureReason::kTopologyChanging}},
      {Outcome::kRefused,
       "-MISCONF the disk refuses writes; nothing was done\r\n",
       {FailureReason::kDiskFailed}},
      {Outcome::kRefused,
       "-MISCONF the disk is full and takes only deletions; nothing was done\r\n",
       {FailureReason::kDiskFull}},
      {Outcome::kNotHere, "history", {FailureReason::kLacksHistory}},
      {Outcome::kNotHere, "all sites", {FailureReason::kNeedsAllSites}},
      {Outcome::kNotHere, "12", {.epoch = 12}},
      {Outcome::kNotHere, "", {}},
  };
  for (const auto& [outcome, text, failure] : answers) {
    EXPECT_EQ(FailureOfLegacyAnswer({1, outcome, text}), failure) << text;
  }
}

TEST(LegacyFailures, AScriptsOwnErrorIsNoFailure) {
  EXPECT_FALSE(FailureOfLegacyAnswer({1, Outcome::kDone, "-NOQUORUM says the script\r\n"}));
}

TEST(LegacyFailures, OfAJoinKeepTheirText) {
  const std::string text = "the member that runs joins could not be reached; try again";
  const ChangeFailure failure = ChangeFailureOfLegacyText(text);
  EXPECT_TRUE(failure.is_transient && failure.is_unknown);
  EXPECT_EQ(failure.Text(), text);
  EXPECT_FALSE(ChangeFailureOfLegacyText("a member is still starting; try again").is_unknown);
  EXPECT_FALSE(ChangeFailureOfLegacyText("it has no node 12").is_transient);
}

TEST(TypedFailures, TravelWithoutTextUnlessOnlyTheTextNamesTheCause) {
  const Job job{std::make_shared<Commands>()};
  for (const JobResult& sent : {JobResult::Failed(Failure::WriteTimeout(1, 2)),
                                JobResult::Rejected("NOQUORUM in name only")}) {
    auto failed = AnswerOf(1, JobResult(sent), 0).Get<ForwardFailed>();
    EXPECT_EQ(failed.answer.reply.empty(), sent.failure.lacks_quorum());
    const JobResult got = ResultOf(job, std::move(failed.answer), failed.failure);
    EXPECT_EQ(std::tie(got.outcome, got.reply, got.failure),
              std::tie(sent.outcome, sent.reply, sent.failure));
  }
}

TEST(TypedFailures, OneThatContradictsItsOutcomeLeavesThatUnknown) {
  const Job job{std::make_shared<Commands>()};
  for (const Outcome outcome : {Outcome::kDone, Outcome::kUnknown})
    EXPECT_TRUE(ResultOf(job, {1, outcome, ""}, Failure::NoQuorum(0, 2)).failure.is_unknown());
}

}  // namespace

}  // namespace kindred
