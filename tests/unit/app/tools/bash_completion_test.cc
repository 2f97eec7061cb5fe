#include "tools/bash_completion.h"

#include <gtest/gtest.h>

#include <string>

namespace kindred {
namespace {

class BashCompletionTest : public testing::Test {
 protected:
  BashCompletionTest() {
    grind_->add_option("--how", text_, "")->type_name("coarse|fine");
    grind_->add_option("--stone", text_, "")->type_name("FILE");
    grind_->add_option("--turns", text_, "")->type_name("NUMBER");
    app_.add_subcommand("secret", "")->group("");
  }

  // What the script does behind these words: what follows them and ") ".
  std::string Behind(const std::string& words) const {
    const std::string script = BashCompletion(app_, {{"all", "grind"}});
    const size_t found = script.find("'" + words);
    if (found == std::string::npos) return "(nothing)";
    const size_t begin = script.find(") ", found) + 2;
    return script.substr(begin, script.find(" ;;\n", begin) - begin);
  }

  CLI::App app_{"", "mill"};
  CLI::App* grind_ = app_.add_subcommand("grind", "");
  CLI::App* all_ = app_.add_subcommand("all", "");
  std::string text_;
};

TEST_F(BashCompletionTest, TheFirstWordIsACommandOrAnOption) {
  EXPECT_EQ(Behind("0 '*"), "words='grind all -h --help'");
}

TEST_F(BashCompletionTest, ACommandHasItsOptions) {
  EXPECT_EQ(Behind("1 grind '*"), "words='-h --help --how --stone --turns'");
}

TEST_F(BashCompletionTest, AValueIsOneOfItsListOrAFileOrUnknown) {
  EXPECT_EQ(Behind("1 grind --how'"), "words='coarse fine'");
  EXPECT_NE(Behind("1 grind --stone'").find("compgen -f"), std::string::npos);
  EXPECT_EQ(Behind("1 grind --turns'"), "return");
}

TEST_F(BashCompletionTest, ACommandTakesTheOptionsThatItPassesOn) {
  EXPECT_EQ(Behind("1 all --how'"), "words='coarse fine'");
}

}  // namespace
}  // namespace kindred
