#include "acl/acl_users.h"

#include "acl/acl_describe.h"
#include "tests/unit/frontend/acl/acl_fixture.h"

namespace kindred {
namespace {

AclUsers UsersWith(const std::vector<std::pair<std::string, std::string_view>>& rules_by_name) {
  AclUsers users(AllCommands());
  for (const auto& [name, rules] : rules_by_name) users.Put(UserWith(rules, name));
  return users;
}

std::string Shown(const AclUsers& users) {
  std::string text;
  for (const auto& each : users.all())
    text += each->user.name + ": " + DescribeUser(each->user) + "\n";
  return text;
}

AclUsers FromRoster(std::string_view text) {
  return AclUsers::FromRoster(AllCommands(), text, AclUsers(AllCommands()));
}

AclUsers Sample() {
  return UsersWith({{"bob", "on nopass ~* &* db=3,1 +@all -psync (resetdbs)"},
                    {"alice",
                     ">secret %R~a* %W~b &c +@read -keys +config|get +select|0 (+set ~x "
                     "~y) (%R~z +@all -@write)"},
                    {"default", "on >secret ~* +@all"},
                    {"\xff\x01name", "off"}});
}

TEST(AclUsers, BeginWithADefaultUserWhoMayDoAnything) {
  const AclUsers users(AllCommands());
  EXPECT_EQ(Shown(users), "default: on nopass sanitize-payload ~* &* +@all\n");
  EXPECT_EQ(&users.default_user(), users.Find("default").get());
  EXPECT_EQ(Shown(FromRoster("")), Shown(users));
}

TEST(AclUsers, AreFoundByTheirExactNames) {
  AclUsers users = Sample();
  EXPECT_EQ(users.Find("alice")->name, "alice");
  EXPECT_EQ(users.Find("Alice"), nullptr);
  EXPECT_FALSE(users.default_user().nopass);
  EXPECT_TRUE(users.Remove("alice"));
  EXPECT_FALSE(users.Remove("alice"));
  EXPECT_EQ(users.Find("alice"), nullptr);
}

TEST(AclUsers, ComeBackFromTheRoster) {
  const AclUsers users = Sample();
  const AclUsers back = FromRoster(users.ToRoster());
  EXPECT_EQ(Shown(back), Shown(users));
  EXPECT_EQ(back.ToRoster(), users.ToRoster());
}

TEST(AclUsers, OnlyChangedLinesOfTheRosterAreParsed) {
  const AclUsers before = FromRoster("user a on\nuser b on\nuser c on\nuser e on\nuser f on\n");
  const AclUsers after = AclUsers::FromRoster(
      AllCommands(), "user a on\nuser aa on\nuser b off\nuser e on\nuser z on\n", before);
  EXPECT_EQ(after.Find("a"), before.Find("a"));
  EXPECT_EQ(after.Find("e"), before.Find("e"));
  EXPECT_FALSE(after.Find("b")->on);
  EXPECT_EQ(before.MissingFrom(after), (std::vector<std::string>{"c", "f"}));
  EXPECT_EQ(after.MissingFrom(before), (std::vector<std::string>{"aa", "z"}));
}

TEST(AclUsers, FilesOfOtherServersAndOfWindowsAreRead) {
  const auto users = AclUsers::FromFile(AllCommands(),
                                        "\xEF\xBB\xBFuser a on alldbs +psync -@timeseries "
                                        "+TS.GET\r\n # b\r\nuser b db=2,1 (resetdbs)",
                                        "f");
  ASSERT_TRUE(users.ok()) << users.status();
  EXPECT_EQ(DescribeUser(*users->Find("a")),
            "on sanitize-payload resetchannels -@all +psync -@timeseries +ts.get");
  EXPECT_EQ(DescribeUser(*users->Find("b")),
            "off sanitize-payload resetchannels db=1,2 -@all (resetchannels resetdbs -@all)");
  EXPECT_EQ(
      AclUsers::FromFile(AllCommands(), std::string("\xFF\xFEu\0", 4), "f").status().message(),
      "f: it has zero bytes, as UTF-16 does: save it as UTF-8");
}

// Redis's own form would be read as another selector.
TEST(AclUsers, APatternThatEndsWithABracketStaysInItsSelector) {
  AclUser user = UserWith("on");
  const std::string_view words[] = {"(~a) +get ~b))", "(%R~c) -@all +select|x) +set)"};
  ASSERT_EQ(ApplyAclRules(AllCommands(), words, &user), std::nullopt);
  AclUsers users(AllCommands());
  users.Put(user);
  const AclUsers back = FromRoster(users.ToRoster());
  ASSERT_EQ(back.Find("alice")->selectors.size(), 3u);
  EXPECT_EQ(Shown(back), Shown(users));
}

TEST(AclUsers, RulesOfALaterReleaseAreLeftOut) {
  const AclUsers users = FromRoster(
      "user alice on nopass newflag ~a %X~b +get +new.get +@vector ( ~c +new.add +set )\n"
      "group nobody knows this\n"
      "user\n");
  EXPECT_EQ(Shown(users),
            "alice: on nopass sanitize-payload ~a resetchannels -@all +get "
            "(~c resetchannels -@all +set)\n"
            "default: on nopass sanitize-payload ~* &* +@all\n");
}

TEST(AclUsers, ComeBackFromTheFile) {
  const AclUsers users = Sample();
  const auto back = AclUsers::FromFile(AllCommands(), users.ToFile(), "users.acl");
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(Shown(*back), Shown(users));
}

TEST(AclUsers, AFileMayBeWrittenByHand) {
  const auto users =
      AclUsers::FromFile(AllCommands(), "\n  user alice on  >secret (~a\t +get) \r\n\n", "f");
  ASSERT_TRUE(users.ok()) << users.status();
  EXPECT_EQ(users->all().size(), 2u) << "the default user is there, too";
  EXPECT_EQ(DescribeCommands(users->Find("alice")->selectors[1]), "-@all +get");
}

struct FileCase {
  std::string_view text;
  std::string_view error;
};

constexpr FileCase kFiles[] = {
    {"alice on", "f:1 should start with user keyword followed by the username. "},
    {"user", "f:1 should start with user keyword followed by the username. "},
    {"\nuser a\tb on", "'f:2: username 'a\tb' contains invalid characters. "},
    {"user a on\nuser a off", "WARNING: Duplicate user 'a' found on line 2. "},
    {"user default on\nuser default on", "WARNING: Duplicate user 'default' found on line 2. "},
    {"user a +nosuch +neither",
     "f:1: Error in applying operation '+nosuch': Unknown command or category name in ACL. "
     "f:1: Error in applying operation '+neither': Unknown command or category name in ACL. "},
    {"user a nonsense more", "f:1: Error in applying operation 'nonsense': Syntax error. "},
    {"user a -ft.serch",
     "f:1: Error in applying operation '-ft.serch': Unknown command or category name in ACL. "},
    {"user a db=1,", "f:1: Error in applying operation 'db=1,': Syntax error. "},
    {"user a db=-1",
     "f:1: Error in applying operation 'db=-1': The provided database ID is out of range. "},
    {"user a (~a >secret)", "f:1: Error in applying operation '(~a >...': Syntax error. "},
    {"user a >my  secret",
     "f:1: Error in applying the operation after the password: Syntax error. "},
    {"user a (~a", "f:1: Unmatched parenthesis in selector definition, starting at '(~a'. "},
};

TEST(AclUsers, AFileIsRefusedInRedissWords) {
  for (const FileCase& each : kFiles) {
    const auto users = AclUsers::FromFile(AllCommands(), each.text, "f");
    ASSERT_FALSE(users.ok()) << each.text;
    EXPECT_EQ(std::string(users.status().message()),
              std::string(each.error) +
                  "WARNING: ACL errors detected, no change to the previously active ACL rules was "
                  "performed");
  }
}

}  // namespace
}  // namespace kindred
