#include "metrics/metrics_text.h"

#include <gtest/gtest.h>

#include <string>

namespace kindred {
namespace {

TEST(MetricsText, TimesOfCommandsGoIntoCumulativeBuckets) {
  CommandRow row;
  row.name = "get";
  row.flags = kFlagReadonly;
  CommandCounters counters;
  for (const uint64_t us : {5, 700, 3'000'000})
    counters.AddCall(1000 * us, CommandOutcome::kOk, true);
  MetricFacts facts;
  facts.info.commands.emplace_back().row = &row;
  counters.AddTo(&facts.info.commands.back());
  const std::string text = MetricsText(facts);
  for (const char* end : {"le=\"1e-05\"} 1\n", "le=\"0.0005\"} 1\n", "le=\"0.001\"} 2\n",
                          "le=\"1\"} 2\n", "le=\"+Inf\"} 3\n"}) {
    const std::string line =
        "kindred_command_duration_seconds_bucket{command=\"get\",kind=\"read\",";
    EXPECT_NE(text.find(line + end), std::string::npos) << end << text;
  }
}

TEST(MetricsText, OnlyTheServersFaultsAreUnavailable) {
  EXPECT_EQ(OutcomeOfError("NOQUORUM 1 of 2 replicas answered"), CommandOutcome::kUnavailable);
  EXPECT_EQ(OutcomeOfError("BUSY Redis is busy"), CommandOutcome::kUnavailable);
  EXPECT_EQ(OutcomeOfError("BUSYGROUP it exists"), CommandOutcome::kError);
}

}  // namespace
}  // namespace kindred
