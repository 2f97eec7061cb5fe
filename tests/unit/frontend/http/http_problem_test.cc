#include "http/http_problem.h"

#include <gtest/gtest.h>

namespace kindred {

namespace {

TEST(HttpProblem, TheFailureChoosesTheStatusWhateverItsWords) {
  EXPECT_EQ(ProblemOfReply("ERR other words", Failure::WriteTimeout(1, 2)).status, 504);
  EXPECT_EQ(ProblemOfReply("ERR other words", Failure::NoQuorum(1, 2)).status, 503);
  EXPECT_EQ(ProblemOfReply("ERR no such option: may still take effect").status, 400);
}

}  // namespace

}  // namespace kindred
