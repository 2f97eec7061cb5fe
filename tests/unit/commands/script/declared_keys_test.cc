#include "script/declared_keys.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "script/lua_tokens.h"
#include "tests/unit/commands/script/script_fixture.h"

namespace kindred {
namespace {

class DeclaredKeys : public ScriptFixture {
 protected:
  bool Keeps(const std::string& source, const std::string& library = "") {
    return KeepsToDeclaredKeys({.name = {}, .source = source, .library = library},
                               *scripts_.commands());
  }
};

TEST_F(DeclaredKeys, LocksAndRateLimitersShowThatTheyKeepToThem) {
  for (const char* source : {
           "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end",
           ("#!lua\nlocal key, most = KEYS[1], ARGV[1] -- the key, for redis\n"
            "local now = redis.call('TIME') redis.pcall(\"SET\", key, now[1], 'nx') return key"),
           "return server.call('incr', KEYS[1])",
           "for i, key in ipairs(KEYS) do redis.call('pexpire', key, 10) end return #KEYS",
           "--[==[ redis.call(x) ]==] return redis.error_reply('\\' redis ' .. KEYS[1])",
       }) {
    EXPECT_TRUE(Keeps(source)) << source;
  }
}

TEST_F(DeclaredKeys, WhatMayReachAnotherKeyDoesNot) {
  for (const char* source : {
           "redis.call('get', 'other')",
           "server.call('get', 'other')",
           "local api = server api.call('get', 'other')",
           "redis.call('get', KEYS[1] .. 'x')",
           "redis.call('del', KEYS[1], ARGV[1])",
           "redis.call('move', KEYS[1], 1)",
           "redis.call('select', 1)",
           "redis.call(ARGV[1], KEYS[1])",
           "redis.call('g' .. 'et', KEYS[1])",
           "local call = redis.call call('get', 'x')",
           "redis['call']('get', 'x')",
           "_G['re' .. 'dis'].call('get', 'x')",
           "KEYS[1] = 'x' redis.call('get', KEYS[1])",
           "KEYS[1], ARGV[1] = 'x' redis.call('get', KEYS[1])",
           "table.insert(KEYS, 'x') redis.call('get', KEYS[2])",
           "local key = KEYS[1] .. 'x' redis.call('get', key)",
           "local key = KEYS[1] and 'x' redis.call('get', key)",
           "local key = KEYS[1] key = 'x' redis.call('get', key)",
           "local key = KEYS[1] local function f(key) redis.call('get', key) end f('x')",
           "for i, key in ipairs(ARGV) do redis.call('get', key) end",
       }) {
    EXPECT_FALSE(Keeps(source)) << source;
  }
}

TEST_F(DeclaredKeys, OfAFunctionTheyAreItsFirstParameterIfOnlyTheServerCallsIt) {
  const std::string body = "(keys, args) return redis.call('get', keys[1]) end ";
  const std::string named = "local function f" + body + "redis.register_function('f', f) ";
  EXPECT_TRUE(Keeps("redis.register_function('f', function" + body + ")", "library"));
  EXPECT_TRUE(Keeps("redis.register_function{callback = function" + body + "}", "library"));
  EXPECT_TRUE(Keeps(named, "library"));
  EXPECT_FALSE(Keeps(named + "redis.register_function('g', function() f({'x'}) end)", "library"));
}

// The interpreter is the slow twin.
TEST_F(DeclaredKeys, NoScriptThatShowsItTouchesAnother) {
  const std::vector<std::string> statements = {
      "local a = KEYS[1]",
      "local a = ARGV[1]",
      "local b, a = KEYS[1], 'x'",
      "a = 'x'",
      "b = a",
      "a, b = b, a",
      "KEYS[1] = a",
      "local KEYS = ARGV",
      "redis.call('get', a)",
      "redis.call('get', b)",
      "redis.call('del', a, b)",
      "redis.call('incr', KEYS[1])",
      "for i, a in ipairs(KEYS) do redis.call('get', a) end",
      "for b, a in pairs(ARGV) do redis.call('get', a) end",
      "--[[",
      "--]]",
      "--"};
  Random random(1);
  int shown = 0;
  for (int i = 0; i < 3000; ++i) {
    std::string source;
    for (int k = 0; k < 4; ++k) source += statements[random.Next() % statements.size()] + "\n";
    if (!Keeps(source)) continue;
    ++shown;
    runs_ = 0;
    Eval(source, {"declared"}, {"other"});
    ASSERT_LE(runs_, 1) << source;
  }
  EXPECT_GT(shown, 100);
}

TEST(LuaTokens, AnyBytesEnd) {
  constexpr std::string_view kBytes = "[]=-\\'\"a. \n\xff";
  Random random(2);
  for (int i = 0; i < 20'000; ++i) {
    std::string source;
    for (int k = 0; k < 10; ++k) source += kBytes[random.Next() % kBytes.size()];
    for (const std::string_view token : LuaTokens(source)) {
      ASSERT_FALSE(token.empty()) << source;
      ASSERT_LE(token.data() + token.size(), source.data() + source.size()) << source;
    }
  }
}

}  // namespace
}  // namespace kindred
