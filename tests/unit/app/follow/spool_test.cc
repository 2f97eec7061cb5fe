#include "follow/spool.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace kindred {
namespace {

RC_GTEST_PROP(Spool, GivesAllBytesInOrderAndThenTheError,
              (const std::vector<std::string>& pieces)) {
  Spool spool(testing::TempDir(), /*file_bytes=*/200);
  std::string written, read;
  for (const std::string& piece : pieces) {
    RC_ASSERT(spool.Write(piece).ok());
    written += piece;
    if (*rc::gen::inRange(0, 4) == 0) read += spool.Read({}).value();
  }
  spool.Close(absl::UnavailableError("the end"));
  while (spool.unread_bytes() > 0) read += spool.Read({}).value();
  RC_ASSERT(read == written);
  RC_ASSERT(absl::IsUnavailable(spool.Read({}).status()));
}

TEST(Spool, NamesAFolderThatItCannotUse) {
  const absl::Status status = Spool("/dev/null/spool", 200).Write("x");
  EXPECT_NE(status.message().find("/dev/null/spool: Not a directory"), std::string::npos);
}

}  // namespace
}  // namespace kindred
