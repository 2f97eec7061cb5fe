// What a script finds in its environment: what Redis gives it, and nothing of an earlier call.
// The expected values are those of Redis.

#include "tests/unit/commands/script/script_fixture.h"

namespace kindred {
namespace {

class LuaEnvironmentTest : public ScriptFixture {
 protected:
  // The values of the expression, or its error, separated by '|'.
  std::string Show(const std::string& expression) {
    return Eval(
               "local function show(ok, ...) local texts = {} "
               "for i = 1, select('#', ...) do texts[i] = tostring((select(i, ...))) end "
               "return (table.concat(texts, '|'):gsub('^user_script:1: ', '')) end "
               "return show(pcall(function() return " +
               expression + " end))")
        .text;
  }

  void ExpectAll(std::initializer_list<std::pair<const char*, const char*>> cases) {
    for (const auto& [expression, shown] : cases) EXPECT_EQ(Show(expression), shown) << expression;
  }

  ReplyNode Fcall(const std::string& body) {
    FunctionLibraries libraries;
    const std::string code =
        "#!lua name=a\nredis.register_function('f', function(keys) " + body + " end)";
    EXPECT_TRUE(libraries.Add(code, false).ok());
    scripts_.set_libraries(libraries.Encode());
    return CallByName("f", /*is_function=*/true, {"own"}, {});
  }
};

TEST_F(LuaEnvironmentTest, AFunctionDoesNotSeeTheArgumentsOfAScript) {
  for (const char* script : {"return 1", "error('failed')", "while true do end"}) {
    Eval(script, {"other"}, {"secret"});
    EXPECT_EQ(Fcall("return redis.call('set', KEYS[1], 1)").text,
              "ERR user_function:2: Script attempted to access nonexistent global variable 'KEYS' "
              "script: f, on @user_function:2.");
    EXPECT_EQ(Fcall("return rawget(_G, 'ARGV')").type, ReplyNode::Type::kNil);
    EXPECT_EQ(Fcall("return keys[1]").text, "own");
  }
}

TEST_F(LuaEnvironmentTest, WhatAScriptCanChangeIsResetForTheNext) {
  for (const auto& [change, expression] :
       std::initializer_list<std::pair<const char*, const char*>>{
           {"cjson.encode_number_precision(2)", "cjson.encode(1.2345)"},
           {"cjson.encode_sparse_array(true, 5, 5)", "cjson.encode_sparse_array()"},
           {"cjson.decode_array_with_array_mt(true)", "cjson.encode(cjson.decode('[]'))"},
           {"math.randomseed(7)", "math.random()"},
           {"collectgarbage('setpause', 1)", "collectgarbage('setpause', 200)"},
           {"table.insert(math, 'x')", "math[1]"},
           {"table.insert(_G, 'x')", "rawget(_G, 1)"},
           {"table.insert(getmetatable(''), 'x')", "getmetatable('')[1]"},
           {"getmetatable('').__index.len = nil", "('abc'):len()"},
           {"getmetatable(_G).x = 1", "getmetatable(_G).x"},
           {"local _, t = pairs(string) t.len = nil", "string.len('abc')"},
           {"getfenv(type).x = 1", "rawget(_G, 'x')"},
           {"error(string)", "string.source"},
           {"setfenv(0, {x = 1})", "rawget(getfenv(0), 'x')"}}) {
    const std::string before = Show(expression);
    Eval(change);
    EXPECT_EQ(Show(expression), before) << change;
  }
  Eval("collectgarbage('stop')");
  EXPECT_EQ(Eval("local weak = setmetatable({{}}, {__mode = 'v'}) "
                 "for i = 1, 5000 do local _ = ('x'):rep(500) .. i end return #weak")
                .integer,
            0);
}

TEST_F(LuaEnvironmentTest, ALibraryDoesNotInheritTheEnvironmentOfAScript) {
  Eval("setfenv(0, {redis = {register_function = error}})");
  EXPECT_EQ(Fcall("return loadstring('return type(redis.call)')()").text, "function");
}

TEST_F(LuaEnvironmentTest, ReadOnlyTablesCanBeReadInEveryWay) {
  ExpectAll({{"rawget(_G, 'redis') == redis, rawget(_G, 'nothing')", "true|nil"},
             {"next(os) == 'clock', table.foreach(os, tostring)", "true|clock"},
             {"getmetatable('').__index == string", "true"},
             {"table.insert(redis, 1)", "Attempt to modify a readonly table"}});
}

TEST_F(LuaEnvironmentTest, NumbersArePassedToCommandsAsInRedis) {
  for (const auto& [number, text] : std::initializer_list<std::pair<const char*, const char*>>{
           {"19.99", "19.99"},
           {"0.1 + 0.2", "0.30000000000000004"},
           {"1e9", "1000000000"},
           {"2^62", "4611686018427387904"},
           {"1e19", "1e+19"},
           {"1e-7", "1e-7"},
           {"-1 / math.huge", "0"},
           {"-math.huge", "-inf"}}) {
    Eval(std::string("redis.call('set', KEYS[1], ") + number + ")", {"k"});
    EXPECT_EQ(Get("k"), text) << number;
  }
}

TEST_F(LuaEnvironmentTest, ASeedGivesTheNumbersOfRedis) {
  EXPECT_EQ(Show("math.randomseed(10), math.random(), math.random(100), math.random(5, 1000)"),
            "nil|0.87885112309775|80|483");
}

TEST_F(LuaEnvironmentTest, AnyValueCanBeRaised) {
  EXPECT_TRUE(Eval("error()").text.starts_with("ERR nil script: "));
  EXPECT_TRUE(Eval("error({})").text.starts_with("ERR unknown error script: "));
  EXPECT_TRUE(Eval("error({err = 'MY own'})").text.starts_with("MY own script: "));
  EXPECT_TRUE(Eval("error(setmetatable({}, {__index = error, __newindex = error}))")
                  .text.starts_with("ERR unknown error script: "));
}

TEST_F(LuaEnvironmentTest, Patterns) {
  ExpectAll({{"('key=value'):find('(%w+)=()')", "1|4|key|5"},
             {"('a.b'):find('.', 1, true)", "2|2"},
             {"('abc'):find('', 10)", "4|3"},
             {"('abc'):find('^b', -2)", "2|2"},
             {"('  x y  '):match('^%s*(.-)%s*$')", "x y"},
             {"('f(a(b))c'):match('%b()')", "(a(b))"},
             {"('THE (quick) fox'):match('%f[%l]%a+')", "quick"},
             {"('abab'):match('(ab)%1')", "ab"},
             {"('a-]'):match('[]-]+')", "-]"},
             {"('x1y'):match('[^%da-x]')", "y"},
             {"('abc'):gsub('%w*', '<%0>')", "<abc><>|2"},
             {"('abc'):gsub('', '-', 2)", "-a-bc|2"},
             {"('aaa'):gsub('^a', '%%')", "%aa|1"},
             {"('a b'):gsub('%a', {a = 1})", "1 b|2"},
             {"('a b'):gsub('(%a) (%a)', function(x, y) return y .. x end)", "ba|1"},
             {"('k=v'):gmatch('(.)=(.)')()", "k|v"},
             {"('a'):match('[a')", "malformed pattern (missing ']')"},
             {"('a'):match('(a')", "unfinished capture"},
             {"('a'):gsub('a', '%2')", "invalid capture index"},
             {"('ab'):rep(3), ('ab'):rep(-1), #(''):rep(2^31 - 1)", "ababab||0"}});
}

TEST_F(LuaEnvironmentTest, Tables) {
  EXPECT_EQ(Eval("local t = {3, 1} table.insert(t, 2) table.insert(t, 1, 5) table.sort(t) "
                 "return table.remove(t, 1) .. table.remove(t) .. table.concat(t, ',')")
                .text,
            "152,3");
  ExpectAll({{"unpack({1, 2, 3}, 2)", "2|3"},
             {"table.concat({1, {}})", "invalid value (table) at index 2 in table for 'concat'"}});
}

TEST_F(LuaEnvironmentTest, ErrorsAndCoroutines) {
  ExpectAll({{"xpcall(function() error('x', 0) end, string.upper)", "false|X"},
             {"pcall(redis.call, 'nosuch')", "false|ERR Unknown Redis command called from script"},
             {"coroutine.wrap(function(a) coroutine.yield(a + 1) end)(1)", "2"},
             {"coroutine.wrap(function() return coroutine.resume(coroutine.running(), 1) end)()",
              "false|cannot resume running coroutine"},
             {"load(function() return {} end)", "nil|reader function must return a string"}});
}

TEST_F(LuaEnvironmentTest, Json) {
  ExpectAll(
      {{R"(cjson.encode({1, 1 / 3, 'a/"\n\1', {}, {k = false}, [7] = cjson.null}))",
        R"([1,0.33333333333333,"a\/\"\n\u0001",{},{"k":false},null,null])"},
       {"cjson.encode({[20] = 1})", "Cannot serialise table: excessively sparse array"},
       {"cjson.encode_sparse_array(true), cjson.encode({[20] = 1})", R"(true|{"20":1})"},
       {"cjson.encode(1 / 0)", "Cannot serialise number: must not be NaN or Inf"},
       {"cjson.encode(type)", "Cannot serialise function: type not supported"},
       {"cjson.new().encode_number_precision(3), cjson.encode(1.2345)", "3|1.2345"},
       {"cjson.decode_array_with_array_mt(true), cjson.encode(cjson.decode('[]'))", "true|[]"},
       {R"(cjson.decode([["\u00e9\ud83d\ude00\t"]]))", "\xc3\xa9\xf0\x9f\x98\x80\t"},
       {R"(cjson.decode(' {"a": [1, -2.5e1]} ').a[2], cjson.decode('0x10'))", "-25|16"},
       {"cjson.decode('[1,]')", "Expected value but found T_ARR_END at character 4"},
       {"cjson.decode('{1}')", "Expected object key string but found T_NUMBER at character 2"},
       {R"(cjson.decode([["\ud83d"]]))",
        "Expected value but found invalid unicode escape code at character 2"}});
}

}  // namespace
}  // namespace kindred
