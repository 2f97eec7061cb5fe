#include "resp/failure_text.h"

#include <gtest/gtest.h>

#include "resp/reply_parser.h"

namespace kindred {

namespace {

TEST(FailureText, NoQuorumTellsUnknownFromRefused) {
  EXPECT_EQ(FailureText(Failure::NoQuorum(1, 2)),
            "NOQUORUM 1 of 2 replicas answered; nothing was done");
  EXPECT_EQ(FailureText(Failure::WriteTimeout(1, 2)),
            "NOQUORUM 1 of 2 replicas answered in time; the write may still take effect");
  EXPECT_EQ(FailureText(Failure::ReadTimeout(0, 2)), "NOQUORUM 0 of 2 replicas answered in time");
  EXPECT_EQ(RefusalText(Failure::WriteTimeout(2, 2)),
            "NOQUORUM not all required replicas answered in time; nothing was done");
}

// Clients have only the text to go by.
TEST(FailureText, AgreesWithTheValue) {
  for (int reason = 1; reason < static_cast<int>(FailureReason::kLacksHistory); ++reason) {
    const Failure failure{static_cast<FailureReason>(reason), 1, 2};
    const std::string text = FailureText(failure);
    EXPECT_EQ(text.ends_with("may still take effect"), failure.is_unknown()) << text;
    EXPECT_EQ(text.starts_with("NOQUORUM "), failure.lacks_quorum()) << text;
    EXPECT_EQ(text.starts_with("TRYAGAIN "), failure.is_transient() && !failure.lacks_quorum())
        << text;
  }
}

TEST(FailureText, AnAttributeCarriesTheValueAndLeavesOneReply) {
  const Failure failure{FailureReason::kWriteTimeout, '\r', '\n', true};
  const std::string bytes = FailureAttribute(failure) + "-ERR any words\r\n";
  EXPECT_EQ(*ReplyLength(bytes), bytes.size());
  std::string_view reply = bytes;
  EXPECT_EQ(TakeFailureAttribute(&reply), failure);
  EXPECT_EQ(reply, "-ERR any words\r\n");
  EXPECT_FALSE(TakeFailureAttribute(&reply));
}

}  // namespace

}  // namespace kindred
