#include "config/renamed_commands.h"

#include <gtest/gtest.h>

#include "server/command_families.h"
#include "tests/fixtures/session_world.h"

namespace kindred {
namespace {

class RenamedCommandsTest : public testing::Test, protected World {
 protected:
  // A server whose configuration file says so.
  void Rename(const std::string& lines) {
    ASSERT_TRUE(config_.LoadText(lines, "redis.conf").ok());
    ASSERT_EQ(WhyNotServed(SessionCommandFamilies(), config_), std::nullopt);
    session_.reset();
    server_ = std::make_unique<Server>(SessionCommandFamilies(), config_, shared_, host_,
                                       ProcessIdentity());
    Open(Face::kPlain);
  }
  static std::optional<std::string> WhyNot(const std::string& lines) {
    Config config;
    EXPECT_TRUE(config.LoadText(lines, "redis.conf").ok());
    return WhyNotServed(SessionCommandFamilies(), config);
  }
};

TEST_F(RenamedCommandsTest, AreFoundByTheirNewNameOnly) {
  Rename("rename-command SET put\nrename-command config \"\"\n");
  EXPECT_EQ(Say("PUT k v\r\n"), "+OK\r\n");
  EXPECT_EQ(Say("get k\r\n"), "$1\r\nv\r\n");
  EXPECT_EQ(Say("set k w\r\n"),
            "-ERR unknown command 'set', with args beginning with: 'k' 'w' \r\n");
  EXPECT_EQ(Say("CONFIG GET port\r\n"),
            "-ERR unknown command 'CONFIG', with args beginning with: 'GET' 'port' \r\n");
}

TEST_F(RenamedCommandsTest, MayChangePlaces) {
  Rename("rename-command GET x\nrename-command TTL get\nrename-command x ttl\n");
  EXPECT_EQ(Say("GET k\r\n"), ":-2\r\n");
  EXPECT_EQ(Say("TTL k\r\n"), "$-1\r\n");
}

TEST_F(RenamedCommandsTest, WhatCannotBeIsRefusedAtTheStart) {
  EXPECT_EQ(WhyNot("rename-command foo x\n"),
            "rename-command foo: No such command in rename-command");
  EXPECT_EQ(WhyNot("rename-command get set\n"),
            "rename-command get: Target command name already exists");
}

TEST_F(RenamedCommandsTest, UsersOfTheFileAreThoseOfTheServer) {
  ASSERT_TRUE(
      config_.LoadText("requirepass pw\nuser alice on >secret ~* +get\n", "redis.conf").ok());
  session_.reset();
  server_ = std::make_unique<Server>(SessionCommandFamilies(), config_, shared_, host_,
                                     ProcessIdentity());
  ASSERT_TRUE(server_->SettleUsers(/*joined=*/false).ok());
  Open(Face::kPlain);
  EXPECT_TRUE(Say("GET k\r\n").starts_with("-NOAUTH"));
  EXPECT_EQ(Say("AUTH pw\r\n"), "+OK\r\n");
  EXPECT_EQ(Say("AUTH alice secret\r\n"), "+OK\r\n");
  EXPECT_EQ(Say("GET k\r\n"), "$-1\r\n");
  EXPECT_TRUE(Say("SET k v\r\n").starts_with("-NOPERM"));
}

}  // namespace
}  // namespace kindred
