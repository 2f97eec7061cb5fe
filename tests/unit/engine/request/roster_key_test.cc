#include "request/roster_key.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

class RosterKeyTest : public testing::Test {
 protected:
  // "+OK", "+WAIT", or the text of the roster that stands.
  std::string Propose(const Roster& base, const Roster* next, uint64_t ticket = kNoTicket) {
    const std::string proposal = EncodeProposal(base.version(), ticket);
    const std::string bytes = next == nullptr ? "" : next->Encode();
    const std::string_view args[] = {"_roster", kKeyOfRoster, proposal, bytes};
    ValueView view;
    view.payload = value_;
    std::string reply;
    ReplyWriter writer(&reply, 2);
    const Change change = SwapRoster(value_.empty() ? nullptr : &view, args, call_, writer);
    if (change.what == Change::What::kPut) value_ = std::string_view(change.bytes);
    reply.resize(reply.size() - 2);
    if (reply.starts_with('+')) return reply;
    Roster stands;
    EXPECT_TRUE(Roster::Decode(reply.substr(reply.find('\n') + 1), &stands));
    return stands.text();
  }

  const Roster first_{}, one_{1, "one"}, two_{2, "two"}, three_{3, "three"};
  Call call_;
  std::string value_;
};

TEST_F(RosterKeyTest, AProposalOnAnOlderBaseIsToldWhatStands) {
  EXPECT_EQ(Propose(first_, &one_), "+OK");
  EXPECT_EQ(Propose(first_, &two_), "one");
  EXPECT_EQ(Propose(first_, nullptr), "one");
  EXPECT_EQ(Propose(one_, nullptr), "+OK");
  EXPECT_EQ(RosterTimeInKey(value_), 1u);
  EXPECT_EQ(Propose(two_, &three_), "+OK") << "a node that was alone has made the base";
}

TEST_F(RosterKeyTest, TheEarliestTicketThatHasLostGoesNext) {
  Propose(first_, &one_);
  EXPECT_EQ(Propose(first_, &two_, 20), "one");
  EXPECT_EQ(Propose(first_, &two_, 10), "one");
  EXPECT_EQ(Propose(one_, &two_), "+WAIT");
  EXPECT_EQ(Propose(one_, &two_, 20), "+WAIT");
  EXPECT_EQ(Propose(one_, &two_, 10), "+OK");
  EXPECT_EQ(Propose(two_, &three_), "+OK");
}

TEST_F(RosterKeyTest, AReservationEndsWhenNothingIsLeftToChangeOrByItself) {
  Propose(first_, &one_);
  Propose(first_, &two_, 10);
  EXPECT_EQ(Propose(one_, nullptr, 10), "+OK");
  EXPECT_EQ(Propose(one_, &two_), "+OK");
  Propose(one_, &three_, 10);
  call_.now_ms += kRosterReservedMs;
  EXPECT_EQ(Propose(two_, &three_), "+OK");
}

}  // namespace
}  // namespace kindred
