// Calls every function that a script can reach, with extreme arguments. Each call has to end in a
// reply or give up its loop, and has to leave the environment as it was.

#include "base/random.h"
#include "fmt/format.h"
#include "tests/unit/commands/script/script_fixture.h"

namespace kindred {
namespace {

// Every value that can be reached from the globals, as sorted lines of "type path".
constexpr char kListEnvironment[] = R"(
  local lines = {}
  for name, value in pairs(_G) do
    lines[#lines + 1] = type(value) .. ' ' .. name
    if type(value) == 'table' and value ~= _G then
      for field, inner in pairs(value) do
        lines[#lines + 1] = type(inner) .. ' ' .. name .. '.' .. tostring(field)
      end
    end
  end
  table.sort(lines)
  return table.concat(lines, '\n') .. '\n' .. cjson.encode({cjson.encode_sparse_array()}))";

using Expressions = std::span<const std::string_view>;

constexpr std::string_view kEdges[] = {"0", "1", "-1", "2^31-1", "2^31", "-2^31-1"};
constexpr std::string_view kExtremeNumbers[] = {
    "0",    "1",    "-1",    "2",    "0.5",   "255",   "7999", "8000", "2^31-1", "2^31",  "-2^31",
    "2^32", "2^53", "-2^53", "2^63", "-2^63", "1e308", "1/0",  "-1/0", "0/0",    "5e-324"};
constexpr std::string_view kExtremeStrings[] = {"''",
                                                "'abc'",
                                                "'\\0'",
                                                "'%'",
                                                "'['",
                                                "'%b'",
                                                "'%f[^'",
                                                "'%9'",
                                                "'(()'",
                                                "'%99.99f%s%q'",
                                                "'%-+ #099d'",
                                                "'c0'",
                                                "'!2147483647'",
                                                "'>i32c2147483647'",
                                                "'\\27Lua'",
                                                "'\\221\\255\\255\\255\\255'",
                                                "'\"\\\\ud800'",
                                                "'setstepmul'",
                                                "'stop'",
                                                "'get'",
                                                "'2147483648'",
                                                "('a'):rep(1e5)",
                                                "('a?'):rep(1e5)",
                                                "('['):rep(1e5)",
                                                "('('):rep(1e5)",
                                                "('\\145'):rep(1e5)",
                                                "'[' .. ('='):rep(1e5) .. '['"};
constexpr std::string_view kExtremeTables[] = {
    "{}",
    "{1, 2, 3}",
    "{'b', {}, 0/0}",
    "{[2^31-1] = 1, [-2^31] = 1}",
    "{err = {}, ok = 1}",
    "_G",
    "string",
    "getmetatable('')",
    "(function() local t = {} t[1] = t t[t] = t return t end)()",
    "(function() local t = {} for i = 1, 9000 do t = {t} end return t end)()",
    "setmetatable({}, {__index = error, __newindex = error, __tostring = error, __gc = error})",
    "setmetatable({{}, {}}, {__mode = 'kv', __call = collectgarbage})"};
constexpr std::string_view kExtremeOthers[] = {"nil",
                                               "true",
                                               "cjson.null",
                                               "error",
                                               "collectgarbage",
                                               "coroutine.yield",
                                               "function() return true end",
                                               "function() while true do end end",
                                               "coroutine.create(function() error() end)",
                                               "string.byte(('x'):rep(7900), 1, -1)"};

class LuaExtremesTest : public ScriptFixture {
 protected:
  void SetUp() override {
    environment_ = Eval(kListEnvironment).text;
    constexpr std::string_view kPrefix = "function ";
    for (size_t at = 0; (at = environment_.find(kPrefix, at)) != std::string::npos;) {
      at += kPrefix.size();
      functions_.push_back(environment_.substr(at, environment_.find('\n', at) - at));
    }
    ASSERT_GT(functions_.size(), 120u);
    functions_.emplace_back("ipairs({})");
  }

  void Try(const std::string& function, std::string_view arguments) {
    const std::string script = fmt::format("pcall({}{}) return 1", function, arguments);
    const ReplyNode reply = Eval(script);
    EXPECT_TRUE(missing_inputs_.time || reply.integer == 1) << script << ": " << reply.text;
  }

  void ExpectNoTraceOf(const std::string& function) {
    EXPECT_EQ(Eval(kListEnvironment).text, environment_) << function;
  }

  std::vector<std::string> functions_;

 private:
  std::string environment_;
};

TEST_F(LuaExtremesTest, EveryFunctionTakesEveryPairOfEdges) {
  for (const std::string& function : functions_) {
    for (const char* first : {"{1, 2, 3}", "'12'"}) {
      for (const std::string_view second : kEdges) {
        for (const std::string_view third : kEdges) {
          Try(function, fmt::format(", {}, {}, {}", first, second, third));
        }
      }
    }
    ExpectNoTraceOf(function);
  }
}

// Other seeds: --gtest_shuffle --gtest_repeat=N
TEST_F(LuaExtremesTest, EveryFunctionTakesRandomExtremes) {
  const int seed = GTEST_FLAG_GET(shuffle) ? testing::UnitTest::GetInstance()->random_seed() : 1;
  Random random(static_cast<uint64_t>(seed));
  const Expressions kinds[] = {kExtremeNumbers, kExtremeStrings, kExtremeTables, kExtremeOthers};
  for (const std::string& function : functions_) {
    for (int call = 0; call < 40; ++call) {
      std::string arguments;
      // Arguments of the same kind, and numbers, are the most likely to pass the checks of types.
      size_t kind = random.Below(std::size(kinds));
      for (uint64_t count = random.Below(5); count > 0; --count) {
        arguments += fmt::format(", {}", kinds[kind][random.Below(kinds[kind].size())]);
        if (random.Chance(0.6)) kind = random.Chance(0.5) ? 0 : random.Below(std::size(kinds));
      }
      Try(function, arguments);
    }
    ExpectNoTraceOf(function);
  }
}

}  // namespace
}  // namespace kindred
