#include <string>

#include "tests/unit/commands/types/json/json_test.h"

namespace kindred {
namespace {

using JsonCommands = JsonFixture;

std::string Nested(size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); }

TEST_F(JsonCommands, KeepOrderAndTheKindOfEachNumber) {
  Put(R"( {"z":1, "a":1.0, "m":[-0.0,1e21,1e15,1e-7,0.00001,18446744073709551615,-9223372036854775808],
           "s":"\u00e9\n\u0001\"/", "z":2} )");
  EXPECT_EQ(Get(),
            R"({"z":2,"a":1.0,"m":[-0.0,1e21,1000000000000000.0,1e-7,0.00001,18446744073709551615,)"
            R"(-9223372036854775808],"s":"é\n\u0001\"/"})");
  EXPECT_EQ(Do({"json.type", "d", "$['z','a']"}), "*2 $7 integer $6 number");
  EXPECT_EQ(Do({"json.strlen", "d", "s"}), ":6");
}

TEST_F(JsonCommands, RefuseMalformedTextAndKeepTheDocument) {
  Put("1");
  using namespace std::string_view_literals;
  for (const std::string_view text : {""sv, "{"sv, "[1,]"sv, "1 2"sv, "'a'"sv, "1e999"sv,
                                      "\"\xff\""sv, R"("\ud800")"sv, "1\0x"sv})
    EXPECT_TRUE(Do({"json.set", "d", "$", text}).starts_with("-ERR invalid JSON at byte")) << text;
  EXPECT_EQ(Get(), "1");
}

TEST_F(JsonCommands, NoWriteGoesBeyondTheDepthThatRedisLoads) {
  constexpr std::string_view kTooDeep = "-ERR recursion limit exceeded";
  Put(Nested(127));
  EXPECT_EQ(Do({"json.set", "d", "$", Nested(128)}), kTooDeep);
  EXPECT_EQ(Do({"json.set", "d", "$", std::string(1'000'000, '[')}), kTooDeep);
  Put(R"({"a":[]})");
  EXPECT_EQ(Do({"json.set", "d", "$.a", Nested(127)}), kTooDeep);
  EXPECT_EQ(Do({"json.set", "d", "$.b", Nested(127)}), kTooDeep);
  EXPECT_EQ(Do({"json.merge", "d", "$.a", Nested(127)}), kTooDeep);
  EXPECT_EQ(Do({"json.arrappend", "d", "a", Nested(126)}), kTooDeep);
  EXPECT_EQ(Do({"json.arrappend", "d", "a", Nested(125)}), ":1");
}

TEST_F(JsonCommands, SetAddsOnlyAMemberOfAnObjectThatIsThere) {
  EXPECT_EQ(Do({"json.set", "d", "$.a", "1"}), "-ERR new objects must be created at the root");
  EXPECT_EQ(Do({"json.set", "d", "$", "1", "xx"}), "$-1");
  Put(R"({"a":[1]})");
  EXPECT_EQ(Do({"json.set", "d", "$.b.c", "1"}), "$-1");
  EXPECT_EQ(Do({"json.set", "d", "$.a[1]", "1"}), "-ERR array index out of range");
  EXPECT_EQ(Do({"json.set", "d", "$..b", "1"}), "-ERR wrong static path");
  EXPECT_EQ(Do({"json.set", "d", "a", "1", "nx"}), "$-1");
  EXPECT_EQ(Do({"json.set", "d", "b", "1", "xx"}), "$-1");
  EXPECT_EQ(events, "");
  EXPECT_EQ(Do({"json.set", "d", "$['b c']", "{}", "nx"}), "+OK");
  EXPECT_EQ(events, "json.set:d");
  EXPECT_EQ(Get(), R"({"a":[1],"b c":{}})");
}

TEST_F(JsonCommands, AWriteKeepsTheExpiryAndRefusesOtherTypes) {
  Put("[]");
  EXPECT_EQ(events, "new:d json.set:d");
  Run({"expire", "d", "100"});
  Put("[1]");
  Do({"json.arrappend", "d", "$", "2"});
  EXPECT_EQ(Run({"ttl", "d"}), ":100");
  EXPECT_EQ(Run({"type", "d"}), "+ReJSON-RL");
  EXPECT_TRUE(Run({"get", "d"}).starts_with("-WRONGTYPE"));
  Run({"set", "s", "[]"});
  EXPECT_TRUE(Run({"json.set", "s", "$", "1"}).starts_with("-WRONGTYPE"));
  EXPECT_EQ(Run({"json.mget", "s", "d", "none", "$[1]"}), "*3 $-1 $3 [2] $-1");
}

TEST_F(JsonCommands, MsetDoesAllOrNothing) {
  EXPECT_TRUE(Do({"json.mset", "d", "$", "{}", "e", "$", "{"}).starts_with("-ERR invalid JSON"));
  EXPECT_TRUE(keys.empty());
  EXPECT_EQ(Do({"json.mset", "d", "$", "{}", "d", "a", "1"}),
            "-ERR new objects must be created at the root");
  EXPECT_TRUE(keys.empty());
  EXPECT_EQ(Do({"json.mset", "d", "$", "1", "e", "$", "2", "d", "$", "[]"}), "+OK");
  EXPECT_EQ(events, "new:d json.mset:d new:e json.mset:e json.mset:d");
  EXPECT_EQ(Do({"json.mset", "d", "$", "[1]", "d", "$[0]", "2"}), "-ERR array index out of range");
  EXPECT_EQ(Get(), "[]");
}

TEST_F(JsonCommands, MsetResolvesItsPathsBeforeItWrites) {
  const std::string_view cases[][6] = {{"{}", "a", "{}", "a.b", "2", R"({"a":{}})"},
                                       {"{}", "a", "1", "a", "2", R"({"a":1})"},
                                       {R"({"a":0})", "a", "1", "a", "2", R"({"a":2})"},
                                       {R"({"a":0})", "a", "{}", "a.b", "2", R"({"a":{"b":2}})"},
                                       {R"({"a":0})", "$", "{}", "a", "2", "{}"},
                                       {R"({"a":0})", "b", "1", "$.*", "2", R"({"a":2,"b":1})"},
                                       {"[1,2]", "$[0]", "2", "$[?(@==2)]", "3", "[2,3]"},
                                       {"[1,2]", "$", "[4,5,6]", "$[-1]", "0", "[4,0,6]"},
                                       {"[1,2]", "$", "[]", "$[1]", "0", "[]"},
                                       {"[1,2]", "$", R"({"1":1})", "$[1]", "0", R"({"1":0})"},
                                       {R"({"1":1})", "$", "[1,2]", "$['1']", "0", "[1,0]"}};
  for (const auto& [before, path1, value1, path2, value2, after] : cases) {
    Put(before);
    EXPECT_EQ(Do({"json.mset", "d", path1, value1, "d", path2, value2}), "+OK");
    EXPECT_EQ(Get(), after) << before << " " << path1 << " " << path2;
  }
}

// A search from the beginning for each of them would pass the limit of steps.
TEST_F(JsonCommands, ManyChildrenOfALargeContainerAreFound) {
  constexpr int kCount = 20'000;
  const std::string old = R"({"o":{)" + Numbered(R"("k#":0)", kCount) + R"(},"a":[)" +
                          Numbered("0", kCount) + R"(],"n":{}})";
  const std::string numbers = "[" + Numbered("#", kCount) + "]";
  Put(old);
  std::vector<std::string> mset = {"json.mset", "d", "$", old}, get = {"json.get", "d"};
  for (int i = kCount - 1; i >= 0; --i) {
    const std::string n = std::to_string(i);
    mset.insert(mset.end(), {"d", "o.k" + n, n, "d", "a[" + n + "]", n, "d", "n.k" + n, n});
    get.insert(get.end(), {"o.k" + n, "a[" + n + ":" + std::to_string(i + 1) + "]"});
  }
  ASSERT_EQ(RunWords(mset), "+OK");
  EXPECT_EQ(Get("a"), numbers);
  EXPECT_EQ(Get("$.n[" + Numbered("'k#'", kCount) + ",'none']"), numbers);
  EXPECT_EQ(Get("$[?(@==$.o)].k7"), "[7,7]");
  EXPECT_NE(RunWords(get).find(R"("o.k777":777,"a[777:778]":777,)"), std::string::npos);
  EXPECT_EQ(Do({"json.merge", "d", "n", "{" + Numbered(R"("k#":null)", kCount) + "}"}), "+OK");
  EXPECT_EQ(Get("n"), "{}");
}

// These paths select all outer values before the inner ones, and more than are sorted at a time.
TEST_F(JsonCommands, ThousandsOfEditsTakeEffectInAnyOrder) {
  const auto rows = [](std::string_view row) { return "[" + Numbered(row, 5000) + "]"; };
  Put(rows("#,[#,[]]"));
  Do({"json.arrappend", "d", "$..*", "true"});
  ASSERT_TRUE(Get() == rows("#,[#,[true],true]"));
  Do({"json.nummultby", "d", "$..*", "1.0"});
  ASSERT_TRUE(Get() == rows("#.0,[#.0,[true],true]"));
  EXPECT_EQ(Do({"json.del", "d", "$..[?(@>=0)]"}), ":10000");
  ASSERT_TRUE(Get() == rows("[[true],true]"));
  EXPECT_EQ(Do({"json.clear", "d", "$..*"}), ":5000");
  EXPECT_TRUE(Get() == rows("[]"));
}

TEST_F(JsonCommands, GetFormatsAndJoinsPaths) {
  Put(R"({"a":[1,{}],"b":true})");
  EXPECT_EQ(Do({"json.get", "d", "indent", ">", "newline", "/", "space", "_"}),
            R"({/>"a":_[/>>1,/>>{}/>],/>"b":_true/})");
  EXPECT_EQ(Do({"json.get", "d", "b", ".a[0]", "b"}), R"({"b":true,".a[0]":1})");
  EXPECT_EQ(Do({"json.get", "d", "b", "$.c"}), R"({"b":[true],"$.c":[]})");
  EXPECT_EQ(Do({"json.get", "d", "b", "c"}), "-ERR Path does not exist");
  EXPECT_EQ(Do({"json.resp", "d"}), "*5 +{ $1 a *3 +[ :1 *1 +{ $1 b +true");
  protocol = 3;
  EXPECT_EQ(Do({"json.get", "d", "format", "expand", "$"}), "*1 *1 %2 $1 a *2 :1 %0 $1 b #t");
  EXPECT_EQ(Do({"json.get", "d", "format", "expand1", "$.*"}), "*1 *2 $6 [1,{}] #t");
  EXPECT_EQ(Do({"json.type", "d", "$.b"}), "*1 *1 $7 boolean");
}

TEST_F(JsonCommands, ArithmeticStaysIntegerUntilAFloatComes) {
  Put(R"({"i":3,"s":"x","f":0.5})");
  EXPECT_EQ(Do({"json.numincrby", "d", "$.*", "2"}), "[5,null,2.5]");
  EXPECT_EQ(Do({"json.numpowby", "d", "i", "2"}), "25");
  EXPECT_EQ(Do({"json.nummultby", "d", "$.*", "9223372036854775807"}), "-ERR numeric overflow");
  EXPECT_EQ(Do({"json.nummultby", "d", "f", "1e308"}), "-ERR result is not a number");
  EXPECT_EQ(Do({"json.nummultby", "d", "i", "2.0"}), "50.0");
  protocol = 3;
  EXPECT_EQ(Do({"json.numincrby", "d", "$.*", "1"}), "*3 ,51 _ ,3.5");
}

TEST_F(JsonCommands, ALegacyPathAnswersForTheLastValueThatFits) {
  Put(R"({"a":"x","b":{"a":"long"},"c":{"a":false}})");
  EXPECT_EQ(Do({"json.strappend", "d", "..a", R"("!")"}), ":5");
  EXPECT_EQ(Do({"json.strappend", "d", "$..a", R"("?")"}), "*3 :3 :6 $-1");
  EXPECT_EQ(Do({"json.toggle", "d", "..a"}), "true");
  EXPECT_EQ(Do({"json.toggle", "d", "a"}), "-ERR Path does not exist or not a bool");
  EXPECT_EQ(Get("$..a"), R"(["x!?","long!?",true])");
}

TEST_F(JsonCommands, ArraysAreSearchedAndCut) {
  Put("[0,1,1.0,{\"a\":1,\"b\":2},4]");
  EXPECT_EQ(Do({"json.arrindex", "d", ".", "1.0"}), ":2");
  EXPECT_EQ(Do({"json.arrindex", "d", ".", R"({"b":2,"a":1})"}), ":3");
  EXPECT_EQ(Do({"json.arrindex", "d", ".", "4", "0", "-1"}), ":-1");
  EXPECT_EQ(Do({"json.arrinsert", "d", ".", "6", "9"}), "-ERR index out of bounds");
  EXPECT_EQ(Do({"json.arrinsert", "d", ".", "-5", "8", "9"}), ":7");
  EXPECT_EQ(Do({"json.arrpop", "d", ".", "-9223372036854775808"}), "8");
  EXPECT_EQ(Do({"json.arrtrim", "d", ".", "1", "-3"}), ":3");
  EXPECT_EQ(Get(), "[0,1,1.0]");
  EXPECT_EQ(Do({"json.arrtrim", "d", ".", "3", "9"}), ":0");
  EXPECT_EQ(Do({"json.arrpop", "d"}), "$-1");
}

TEST_F(JsonCommands, DeletingTheLastChildOfTheRootDeletesTheKey) {
  Put(R"({"a":{"a":1},"b":[0,1,2]})");
  EXPECT_EQ(Do({"json.del", "d", "$..a"}), ":1");
  EXPECT_EQ(Do({"json.del", "d", "$.b[2,0,0]"}), ":2");
  EXPECT_EQ(Do({"json.clear", "d", "$.b[*]"}), ":1");
  EXPECT_EQ(Get(), R"({"b":[0]})");
  EXPECT_EQ(Do({"json.forget", "d", "b"}), ":1");
  EXPECT_EQ(events, "json.del:d");
  EXPECT_TRUE(keys.empty());
}

TEST_F(JsonCommands, FphaRoundsTheNumbersOfArrays) {
  EXPECT_EQ(Do({"json.set", "d", "$", R"({"v":[0.3,3.14159,7],"n":3.14159})", "fpha", "fp16"}),
            "+OK");
  EXPECT_EQ(Get(), R"({"v":[0.3,3.14,7.0],"n":3.14159})");
  EXPECT_EQ(Do({"json.set", "d", "$", "[65520]", "fpha", "fp16"}),
            "-ERR value out of range for the FPHA type");
  EXPECT_EQ(Do({"json.set", "d", "$", "[65520,1e-50]", "fpha", "bf16"}), "+OK");
  EXPECT_EQ(Get(), "[65536.0,0.0]");
}

TEST_F(JsonCommands, WhatMultipliesItsInputIsRefused) {
  Put(Nested(100));
  EXPECT_EQ(Get("$..*..*..*..*..*..*..x"), "-ERR the path takes too many steps for this document");
  EXPECT_EQ(Get("$." + std::string(256 << 10, 'a')), "-ERR the path has more than 256 KiB");
  EXPECT_EQ(Get("$[?" + std::string(129, '(')), "-ERR the path has too many nested parentheses");
  EXPECT_EQ(Get("$[?@[?@[?@[?@[?@[?@[?@[?@[?@]]]]]]]]]"),
            "-ERR the path has too many nested filters");
  EXPECT_EQ(Do({"json.get", "d", "indent", std::string(1 << 20, ' ')}),
            "-ERR the JSON text would have more than 512 MiB");
  Put("[" + Numbered("#", 100) + "]");
  EXPECT_EQ(Do({"json.set", "d", "$..*", '"' + std::string(4 << 20, 'x') + '"'}),
            "-ERR the document would have more than 256 MiB");
}

}  // namespace

}  // namespace kindred
