#include "system/hidden_arguments.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace kindred {
namespace {

std::string Shown(const std::string& line) {
  std::vector<std::string> words = absl::StrSplit(line, ' ');
  std::vector<char*> argv(words.size());
  std::ranges::transform(words, argv.begin(), [](std::string& word) { return word.data(); });
  HidePasswords(static_cast<int>(argv.size()), argv.data());
  return absl::StrJoin(words, " ");
}

TEST(HiddenArguments, PasswordsAreOverwrittenAndOtherOptionsStay) {
  EXPECT_EQ(Shown("k --requirepass abc --port 1"), "k --requirepass *** --port 1");
  EXPECT_EQ(Shown("k --TLS-key-file-PASS=a=c"), "k --TLS-key-file-PASS=***");
  EXPECT_EQ(Shown("k --user a >bc --dir a@b"), "k --user * *** --dir a@b");
  EXPECT_EQ(Shown("k import redis://:a@c@host host:1"), "k import redis://****@host host:1");
}

}  // namespace
}  // namespace kindred
