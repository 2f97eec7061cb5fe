#include "tools/manual_page.h"

#include <gtest/gtest.h>

#include <string>

namespace kindred {
namespace {

class ManualPageTest : public testing::Test {
 protected:
  // The lines below `heading`, up to the next one.
  std::string Below(const std::string& heading) const {
    const std::string page = ManualPage(app_, "1.2", "2026-12-31");
    const size_t begin = page.find(heading + "\n");
    if (begin == std::string::npos) return "(no " + heading + ")";
    const size_t text = begin + heading.size() + 1;
    return page.substr(text, page.find(".S", text) - text);
  }

  CLI::App app_{"Mill: a tool that grinds", "mill"};
  CLI::App* grind_ = app_.add_subcommand("grind", "Grind something");
  std::string text_;
};

TEST_F(ManualPageTest, BeginsWithWhatTheProgramIsAndItsCommands) {
  const std::string page = ManualPage(app_, "1.2", "2026-12-31");
  EXPECT_TRUE(page.starts_with(".TH MILL 1 \"2026-12-31\" \"mill 1.2\" \"User Commands\"\n"));
  EXPECT_EQ(Below(".SH NAME"), "mill \\- a tool that grinds\n");
  EXPECT_TRUE(Below(".SH SYNOPSIS").starts_with("\\fBmill grind\\fP [\\fIoption\\fP ...]\n"));
}

TEST_F(ManualPageTest, AnOptionHasItsNamesItsValueAndItsDefaultBelowItsGroup) {
  grind_->add_option("--how-fine,--fineness", text_, "The size of a grain")
      ->type_name("coarse|fine")
      ->default_str("fine")
      ->group("Stones");
  EXPECT_EQ(Below(".SS Stones"),
            ".TP\n\\fB\\-\\-how\\-fine\\fP, \\fB\\-\\-fineness\\fP \\fIcoarse|fine\\fP\n"
            "The size of a grain.\nDefault: fine.\n");
}

TEST_F(ManualPageTest, WhatIsASignToRoffStandsForItself) {
  grind_->add_option("--in", text_, ".rye, a\\b and \"c\" at ~/`^")->group("Signs");
  EXPECT_EQ(Below(".SS Signs"),
            ".TP\n\\fB\\-\\-in\\fP \\fITEXT\\fP\n"
            "\\&.rye, a\\eb and \\(dqc\\(dq at \\(ti/\\(ga\\(ha.\n");
}

TEST_F(ManualPageTest, AnArgumentIsPartOfTheSynopsisAndAFlagHasNoValue) {
  bool flag = false;
  grind_->add_flag("--twice", flag, "Once more");
  grind_->add_option("grain", text_, "What to grind")->type_name("GRAIN")->required();
  grind_->add_option("stone", text_, "Which stone")->type_name("STONE");
  EXPECT_TRUE(
      Below(".SH SYNOPSIS").starts_with("\\fBmill grind\\fP \\fIGRAIN\\fP [\\fISTONE\\fP] ["))
      << Below(".SH SYNOPSIS");
  const std::string options = Below(".SH MILL GRIND");
  EXPECT_NE(options.find(".TP\n\\fB\\-\\-twice\\fP\nOnce more.\n"), std::string::npos) << options;
  EXPECT_NE(options.find(".TP\n\\fIGRAIN\\fP\nWhat to grind.\n"), std::string::npos) << options;
}

TEST_F(ManualPageTest, HiddenCommandsAreLeftOut) {
  app_.add_subcommand("secret", "Nobody needs this")->group("");
  EXPECT_EQ(ManualPage(app_, "", "").find("secret"), std::string::npos);
}

}  // namespace
}  // namespace kindred
