#include "script/interpreter.h"

#include <atomic>

#include "tests/unit/commands/script/script_fixture.h"

namespace kindred {
namespace {

using InterpreterTest = ScriptFixture;
using ReplyType = ReplyNode::Type;

TEST_F(InterpreterTest, ValuesOfLuaBecomeReplies) {
  EXPECT_EQ(Eval("return 7.9").integer, 7);
  EXPECT_EQ(Eval("return -7.9").integer, -7);
  EXPECT_EQ(Eval("return 'a\\0b'").text, std::string("a\0b", 3));
  EXPECT_EQ(Eval("return true").integer, 1);
  EXPECT_EQ(Eval("return false").type, ReplyType::kNil);
  EXPECT_EQ(Eval("").type, ReplyType::kNil);
  EXPECT_EQ(Eval("return {ok = 'fine'}").type, ReplyType::kSimple);
  EXPECT_EQ(Eval("return {err = 'MY error'}").text, "MY error");
  const ReplyNode list = Eval("return {1, {'two', false}, nil, 4}");
  ASSERT_EQ(list.items.size(), 2u) << "it ends at the first nil";
  EXPECT_EQ(list.items[1].items.at(0).text, "two");
  EXPECT_EQ(list.items[1].items.at(1).type, ReplyType::kNil);
}

TEST_F(InterpreterTest, KeysAndArgumentsAreGlobals) {
  const ReplyNode reply = Eval("return {KEYS[1], KEYS[2], ARGV[1], #ARGV}", {"k1", "k2"}, {"a"});
  ASSERT_EQ(reply.items.size(), 4u);
  EXPECT_EQ(reply.items[1].text, "k2");
  EXPECT_EQ(reply.items[2].text, "a");
  EXPECT_EQ(reply.items[3].integer, 1);
  EXPECT_EQ(Eval("return #ARGV").integer, 0) << "those of the call before are gone";
}

TEST_F(InterpreterTest, ErrorsSayWhereTheyWere) {
  const std::string sha = Sha1Hex("\nerror('no')");
  EXPECT_EQ(Eval("\nerror('no')").text,
            "ERR user_script:2: no script: " + sha + ", on @user_script:2.");
  EXPECT_TRUE(Eval("return )")
                  .text.starts_with("ERR Error compiling script (new function): user_script:1: "));
  const ReplyNode unknown = Eval("return redis.call('nosuch')");
  EXPECT_TRUE(unknown.text.starts_with("ERR Unknown Redis command called from script script: "))
      << unknown.text;
}

TEST_F(InterpreterTest, NothingThatOneScriptDoesIsLeftToTheNext) {
  const std::string refused = "Attempt to modify a readonly table";
  for (const char* change :
       {"x = 1", "_G.x = 1", "string.len = nil", "redis.call = nil", "rawset(_G, 'x', 1)",
        "rawset(string, 'len', 1)", "setmetatable(_G, {})", "function f() end", "math.random = nil",
        "cjson.encode = nil"}) {
    EXPECT_NE(Eval(change).text.find(refused), std::string::npos) << change << Eval(change).text;
  }
  EXPECT_NE(Eval("return x").text.find("nonexistent global variable 'x'"), std::string::npos);
  Eval("setfenv(0, {}); setfenv(1, {})");
  Eval("local m = getmetatable('') ; if m then m.__index = nil end");
  EXPECT_EQ(Eval("return ('abc'):len()").integer, 3);
  EXPECT_EQ(Eval("return string.len(tostring(12))").integer, 2);
}

TEST_F(InterpreterTest, ThereIsNoWayOut) {
  for (const char* name :
       {"dofile", "loadfile", "print", "require", "module", "package", "io", "debug", "newproxy"}) {
    EXPECT_EQ(Eval(std::string("return ") + name).type, ReplyType::kError) << name;
  }
  EXPECT_EQ(Eval("local all = '' for name in pairs(os) do all = all .. name end return all").text,
            "clock");
  EXPECT_EQ(Eval("return loadstring(string.dump(function() return 1 end))").type, ReplyType::kNil);
  EXPECT_EQ(Eval("local t = {string.dump(function() return 1 end)} "
                 "return load(function() return table.remove(t) end)")
                .type,
            ReplyType::kNil);
  EXPECT_EQ(Eval("return loadstring('return 5')()").integer, 5);
}

TEST_F(InterpreterTest, AnEndlessScriptGivesUpItsLoop) {
  for (const char* endless :
       {"while true do end", "while true do pcall(function() while true do end end) end",
        "local c = coroutine.wrap(function() while true do end end) while true do pcall(c) end"}) {
    Eval(endless);
    EXPECT_TRUE(missing_inputs_.time) << endless;
  }
  EXPECT_EQ(Eval("return 1").integer, 1);
}

TEST_F(InterpreterTest, OnAThreadOfItsOwnItEndsWhenItIsTold) {
  const std::atomic<bool> stop = true;
  stop_ = &stop;
  EXPECT_TRUE(Eval("while true do end").text.starts_with("ERR Script killed by user"));
}

TEST_F(InterpreterTest, MemoryIsBounded) {
  const std::atomic<bool> stop = false;
  stop_ = &stop;
  const ReplyNode reply = Eval(
      "local s, t = string.rep('x', 100000), {} for i = 1, 1e9 do t[i] = string.rep(s, 100) .. i "
      "end");
  EXPECT_NE(reply.text.find("not enough memory"), std::string::npos) << reply.text;
  EXPECT_EQ(Eval("return 1").integer, 1);
}

TEST_F(InterpreterTest, RandomNumbersFollowTheSeed) {
  const std::string draw = "return tostring(math.random()) .. math.random(1000000)";
  const std::string first = Eval(draw).text;
  EXPECT_EQ(Eval(draw).text, first);
  seed_ = 2;
  EXPECT_NE(Eval(draw).text, first);
  EXPECT_EQ(Eval("math.randomseed(5) local a = math.random() math.randomseed(5) "
                 "return a == math.random()")
                .integer,
            1);
}

TEST_F(InterpreterTest, TheLibrariesOfRedisAreThere) {
  EXPECT_EQ(Eval("return cjson.encode(cjson.decode('[1,{\"a\":null}]'))").text,
            R"([1,{"a":null}])");
  EXPECT_EQ(Eval("return bit.band(12, 10)").integer, 8);
  EXPECT_EQ(Eval("return redis.sha1hex('')").text, "da39a3ee5e6b4b0d3255bfef95601890afd80709");
  EXPECT_EQ(Eval("return redis.error_reply('ONE word')").text, "ONE word");
  EXPECT_EQ(Eval("return redis.error_reply('alone')").text, "ERR alone");
  Eval("redis.log(redis.LOG_WARNING, 'a', 'b')");
  ASSERT_EQ(log_.size(), 1u);
  EXPECT_EQ(log_[0], (std::pair<int, std::string>(3, "a b")));
}

TEST_F(InterpreterTest, TheFirstLineMaySayWhatTheScriptMayDo) {
  EXPECT_NE(Eval("#!lua flags=no-writes\nreturn redis.call('set', KEYS[1], 1)", {"k"})
                .text.find("Write commands are not allowed from read-only scripts"),
            std::string::npos);
  EXPECT_EQ(Eval("#!lua flags=bad\nreturn 1").text, "ERR Unexpected flag in script shebang: bad");
  EXPECT_EQ(Eval("#!lua\nreturn 3").integer, 3);
}

}  // namespace
}  // namespace kindred
