#include "script/script_run.h"

#include "tests/unit/commands/script/script_fixture.h"

namespace kindred {
namespace {

using ScriptRunTest = ScriptFixture;
using Type = ReplyNode::Type;

TEST_F(ScriptRunTest, CommandsSeeWhatThoseBeforeThemDid) {
  const ReplyNode reply = Eval(
      "redis.call('set', KEYS[1], 5) redis.call('incrby', KEYS[1], ARGV[1]) "
      "return {redis.call('get', KEYS[1]), redis.call('exists', KEYS[1])}",
      {"n"}, {"3"});
  EXPECT_EQ(reply.items.at(0).text, "8");
  EXPECT_EQ(reply.items.at(1).integer, 1);
  EXPECT_EQ(Get("n"), "8");
}

TEST_F(ScriptRunTest, WhatAnErrorFollowsStays) {
  EXPECT_EQ(Eval("redis.call('set', KEYS[1], 'kept') error('late')", {"k"}).type, Type::kError);
  EXPECT_EQ(Get("k"), "kept");
}

TEST_F(ScriptRunTest, KeysThatWereNotDeclaredAreFoundInOneRun) {
  const ReplyNode reply = Eval(
      "for i = 1, 50 do redis.call('set', 'key' .. i, i) end return redis.call('get', 'key7')");
  EXPECT_EQ(reply.text, "7");
  EXPECT_EQ(runs_, 2);
  EXPECT_EQ(Get("key50"), "50");
  EXPECT_TRUE(scripts_.Find(Sha1Hex("return 1")) == nullptr);
}

TEST_F(ScriptRunTest, AKeyThatDependsOnAnotherTakesOneMoreRun) {
  Eval("redis.call('set', 'pointer', 'target') redis.call('set', 'target', 'found')");
  EXPECT_EQ(Eval("return redis.call('get', redis.call('get', 'pointer') or '')").text, "found");
  EXPECT_EQ(runs_, 3);
}

TEST_F(ScriptRunTest, ErrorsCanBeCaught) {
  Eval("redis.call('set', KEYS[1], 'text')", {"k"});
  EXPECT_EQ(Eval("return redis.pcall('incr', KEYS[1])['err']", {"k"}).text,
            "ERR value is not an integer or out of range");
  EXPECT_EQ(Eval("local ok, error = pcall(redis.call, 'incr', KEYS[1]) return error", {"k"}).text,
            "ERR value is not an integer or out of range");
}

TEST_F(ScriptRunTest, SomeCommandsAreNotForScripts) {
  for (const char* command : {"'client', 'id'", "'eval', 'return 1', 0", "'siblings', 'k'"}) {
    EXPECT_NE(Eval("return redis.call(" + std::string(command) + ")").text.find("not allowed"),
              std::string::npos)
        << command;
  }
  EXPECT_NE(Eval("return redis.call('get')").text.find("Wrong number of args"), std::string::npos);
  EXPECT_NE(Eval("return redis.call('_change', 'k', 'x')").text.find("Unknown"), std::string::npos);
  EXPECT_NE(Eval("return redis.call()").text.find("at least one argument"), std::string::npos);
  EXPECT_NE(Eval("return redis.call('get', {})").text.find("strings or integers"),
            std::string::npos);
}

TEST_F(ScriptRunTest, AReadOnlyCallWritesNothing) {
  read_only_ = true;
  EXPECT_NE(Eval("return redis.call('set', KEYS[1], 1)", {"k"}).text.find("read-only"),
            std::string::npos);
  EXPECT_EQ(Eval("return redis.call('get', KEYS[1])", {"k"}).type, Type::kNil);
}

TEST_F(ScriptRunTest, SelectIsOfTheScript) {
  Eval("redis.call('select', 3) redis.call('set', 'k', 'three')");
  EXPECT_EQ(Get("k"), "(nil)");
  EXPECT_EQ(Get("k", 3), "three");
  EXPECT_EQ(Eval("return redis.call('get', 'k')").type, Type::kNil);
}

TEST_F(ScriptRunTest, ListedKeysCanBeDeleted) {
  Eval("redis.call('mset', 'a', 1, 'b', 2)");
  EXPECT_EQ(Eval("return redis.call('del', unpack(redis.call('keys', '*')))").integer, 2);
  EXPECT_EQ(Get("a"), "(nil)");
}

TEST_F(ScriptRunTest, TimeStandsStill) {
  const ReplyNode reply = Eval("return redis.call('time')");
  EXPECT_EQ(reply.items.at(0).text, "1700000000");
  EXPECT_EQ(reply.items.at(1).text, "123456");
}

TEST_F(ScriptRunTest, NumbersKeepTheirDigits) {
  Eval("redis.call('set', KEYS[1], 12345678901234) redis.call('set', KEYS[2], 0.5)", {"i", "d"});
  EXPECT_EQ(Get("i"), "12345678901234");
  EXPECT_EQ(Get("d"), "0.5");
}

}  // namespace
}  // namespace kindred
