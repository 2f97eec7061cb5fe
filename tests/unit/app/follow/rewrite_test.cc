#include "follow/rewrite.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "import/held_expiry.h"
#include "rdb/object_payloads.h"

namespace kindred {
namespace {

// It is the time 1000, and HELD stands for the held time 6000.
std::string Rewritten(const std::string& text) {
  CommandWords command = absl::StrSplit(text, ' ');
  RewriteReplicated(command, 1000);
  return absl::StrReplaceAll(absl::StrJoin(command, " "),
                             {{std::to_string(HeldExpiry(6000)), "HELD"}});
}

TEST(Rewrite, HoldsTheRelativeTimesOfOldMasters) {
  EXPECT_EQ(Rewritten("SETEX k 5 v"), "SET k v PXAT HELD");
  EXPECT_EQ(Rewritten("PSETEX k 5000 v"), "SET k v PXAT HELD");
  EXPECT_EQ(Rewritten("SET ex px nx ex 5"), "SET ex px nx PXAT HELD");
  EXPECT_EQ(Rewritten("EXPIRE k 5"), "PEXPIREAT k HELD");
  EXPECT_EQ(Rewritten("RESTORE k 5000 payload"), "RESTORE k HELD payload ABSTTL");
}

TEST(Rewrite, HoldsAbsoluteTimes) {
  EXPECT_EQ(Rewritten("PEXPIREAT k 6000 gt"), "PEXPIREAT k HELD");
  EXPECT_EQ(Rewritten("RESTORE k 6000 payload absttl"), "RESTORE k HELD payload absttl");
  EXPECT_EQ(Rewritten("RESTORE k 0 payload"), "RESTORE k 0 payload");
}

TEST(Rewrite, HoldsTheTimesOfFieldsInAPayload) {
  CommandWords command = {"RESTORE", "k", "0",
                          ExpiringHashPayload({{"a", "1", 6000}, {"b", "2", kNever}})};
  RewriteReplicated(command, 1000);
  EXPECT_EQ(command[3], ExpiringHashPayload({{"a", "1", HeldExpiry(6000)}, {"b", "2", kNever}}));
}

TEST(Rewrite, PutsOptionsBeforeFields) {
  EXPECT_EQ(Rewritten("HSETEX k fields 1 pxat 7 PXAT 6000"), "HSETEX k PXAT HELD fields 1 pxat 7");
  EXPECT_EQ(Rewritten("HPEXPIREAT k 6000 fields 1 f nx"), "HPEXPIREAT k HELD nx fields 1 f");
}

RC_GTEST_PROP(Rewrite, KeepsTheKeyWhateverFollows, ()) {
  auto command = *rc::gen::resize(
      8, rc::gen::container<CommandWords>(rc::gen::element<std::string>(
             "ex", "pxat", "fields", "absttl", "ifeq", "1", "-1", "9223372036854775807", "")));
  command.insert(command.begin(), {*rc::gen::element<std::string>(
                                       "SET", "SETEX", "EXPIRE", "RESTORE", "HSETEX", "HPEXPIREAT"),
                                   "key"});
  RewriteReplicated(command, 1000);
  RC_ASSERT(command.at(1) == "key");
}

}  // namespace
}  // namespace kindred
