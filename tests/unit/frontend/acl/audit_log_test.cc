#include "acl/audit_log.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace kindred {
namespace {

class AuditLogTest : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;

  AuditLogTest() { log_.OnSecond(0); }

  void Fail(const std::string& user, const std::string& client) {
    log_.Add({.command = "auth", .outcome = AuditOutcome::kFailed, .user = user, .client = client});
  }
  // What has been written since the last call, after the time has come.
  Lines At(uint64_t now_ms) {
    log_.OnSecond(now_ms);
    return std::exchange(lines_, {});
  }

  Lines lines_;
  AuditLog log_{[this](const AuditRecord& record) {
    lines_.push_back(record.user + "@" + record.client + " " + std::to_string(record.repeats));
  }};
};

TEST_F(AuditLogTest, RepeatsOfAFailureAreCountedUntilTheyHaveEnded) {
  for (int port = 1; port <= 1000; ++port) Fail("a", "[::1]:" + std::to_string(port));
  EXPECT_EQ(At(59'000), Lines{"a@[::1]:1 0"});
  EXPECT_EQ(At(60'000), Lines{"a@[::1] 999"});
  Fail("a", "[::1]:2");
  EXPECT_EQ(At(120'000), Lines{"a@[::1] 1"});
  EXPECT_EQ(At(180'000), Lines{});
  Fail("a", "[::1]:3");
  EXPECT_EQ(At(180'000), Lines{"a@[::1]:3 0"});
}

TEST_F(AuditLogTest, AFloodFromOneHostDoesNotHideAnother) {
  for (int i = 0; i < 1000; ++i) Fail(std::to_string(i), "one:1");
  EXPECT_EQ(At(0).size(), AuditLog::kOfFailures.of_host_max);
  Fail("a", "other:1");
  EXPECT_EQ(At(60'000), (Lines{"a@other:1 0", "@one 990"}));
}

TEST_F(AuditLogTest, AFloodFromManyHostsIsCountedAsOne) {
  for (int i = 0; i < 1000; ++i) Fail("a", std::to_string(i) + ":1");
  EXPECT_EQ(At(0).size(), AuditLog::kOfFailures.all_max);
  EXPECT_EQ(At(60'000), Lines{"@ 900"});
}

TEST_F(AuditLogTest, ReadsAreCountedByTheHourAndChangesNever) {
  for (int i = 0; i < 3; ++i) {
    log_.Add({.only_reads = true, .outcome = AuditOutcome::kOk, .user = "r", .client = "h:1"});
    log_.Add({.outcome = AuditOutcome::kUnknown, .user = "w", .client = "h:1"});
  }
  EXPECT_EQ(At(3'599'000), (Lines{"r@h:1 0", "w@h:1 0", "w@h:1 0", "w@h:1 0"}));
  EXPECT_EQ(At(3'600'000), Lines{"r@h 2"});
}

TEST(AuditRecord, KeepsOfAnErrorOnlyItsCodeAndTheArgumentsOnlyIfItIsInDoubt) {
  const auto ended = [](const char* reply) {
    AuditRecord record{.args = "args"};
    record.End(reply);
    return std::string(NameOf(record.outcome)) + "/" + record.error + "/" + record.args;
  };
  EXPECT_EQ(ended(":0\r\n"), "ok//args");
  EXPECT_EQ(ended(""), "started//args");
  EXPECT_EQ(ended("-ERR 'secret' is no rule\r\n"), "failed/ERR/");
  EXPECT_EQ(ended("-NOQUORUM late; the write may still take effect\r\n"), "unknown/NOQUORUM/args");
  EXPECT_EQ(ended("-ERR late; it may still change\r\n"), "unknown/ERR/args");
}

TEST(AuditedCall, IsCutOff) {
  AuditedCall call;
  for (int i = 0; i < 3; ++i) call.Show(std::string(AuditedCall::kBytesMax, 'x'));
  EXPECT_EQ(call.args, std::string(AuditedCall::kBytesMax, 'x') + "...");
}

}  // namespace
}  // namespace kindred
