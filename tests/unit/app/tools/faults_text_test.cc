#include "tools/faults_text.h"

#include <gtest/gtest.h>

#include <string>

namespace kindred {
namespace {

std::string LastLine(const DeadNodeFacts& facts) {
  const std::string text = DeadNodeText(facts);
  return text.substr(text.rfind('\n', text.size() - 2) + 1);
}

TEST(DeadNodeText, SaysWhenAMajorityWillVoteOrWhyNot) {
  DeadNodeFacts facts{std::string(40, 'a'), 12, 5, 3, 0, {60, 0, 600, 30}};
  EXPECT_EQ(LastLine(facts), "It is removed when it has been dead for 600 s.\n");
  facts.remove_after_s[2] = 0;
  EXPECT_NE(LastLine(facts).find("not set on a majority"), std::string::npos);
  facts.others_down = 1;
  facts.members = 3;
  EXPECT_NE(LastLine(facts).find("fewer than 3 nodes"), std::string::npos);
  facts.keys_have_majority = false;
  EXPECT_EQ(LastLine(facts), "Start it if you can: some keys have no majority.\n");
}

TEST(HealingText, NamesOnlyCommandsThatWouldWork) {
  DeadNodeFacts facts{std::string(40, 'a'), 12, 6, 3, 1, {}};
  const auto commands = [&] {
    std::string named;
    for (const char* word : {"replace", "leave", "give-up"}) {
      if (HealingText({facts}, "h:1", "h:2").find(word) != std::string::npos) named += word[0];
    }
    return named;
  };
  EXPECT_EQ(commands(), "rlg");
  facts = {facts.id, 12, 3, 3, 0, {}};
  EXPECT_EQ(commands(), "rg");
  facts.keys_have_majority = false;
  EXPECT_EQ(commands(), "");
}

TEST(NextStepText, NamesRecoverOnlyIfCancellingWouldNotDo) {
  const auto names = [](const OutageFacts& facts, const char* command) {
    return NextStepText(facts).find(command) != std::string::npos;
  };
  EXPECT_EQ(NextStepText({.nodes_down = 1}), "");
  OutageFacts facts{
      .without_majority = 5, .blocked_by_move = 5, .nodes_down = 2, .is_moving = true};
  EXPECT_TRUE(names(facts, "kindred cancel") && !names(facts, "kindred recover"));
  facts.without_majority = 6;
  EXPECT_TRUE(names(facts, "kindred salvage") && names(facts, "kindred recover"));
  facts.is_recovering = true;
  EXPECT_FALSE(names(facts, "kindred cancel"));
}

TEST(SitesText, WarnsOfAZoneThatLooksMistyped) {
  const std::string home = "name=home,nodes=3,replicas=3", away = "name=away,nodes=2,replicas=2";
  EXPECT_EQ(SitesText({home, away}).find("Warning"), std::string::npos);
  EXPECT_NE(SitesText({home, away, "name=awya,nodes=1,replicas=1"}).find("site awya has too few"),
            std::string::npos);
  EXPECT_NE(SitesText({home, "name=,nodes=3,replicas=3"}).find("no zone"), std::string::npos);
}

TEST(SitesText, WarnsOfASiteThatIsUpWithoutItsLocalQuorum) {
  const std::string site = "name=away,nodes=3,replicas=2,local_quorum=0";
  EXPECT_NE(SitesText({site + ",up=2"}).find("too few nodes up"), std::string::npos);
  EXPECT_EQ(SitesText({site + ",up=0"}).find("Warning"), std::string::npos);
}

TEST(BrokenLinksText, HasOneLineForBothDirections) {
  EXPECT_EQ(BrokenLinksText({"from=aaaaaaaa11,to=bbbbbbbb22", "from=bbbbbbbb22,to=aaaaaaaa11",
                             "from=cccccccc33,to=aaaaaaaa11"}),
            "The link between aaaaaaaa and bbbbbbbb is down or very slow. Requests go around it.\n"
            "The link from cccccccc to aaaaaaaa is down or very slow. Requests go around it.\n");
}

}  // namespace
}  // namespace kindred
