// No script can crash the process, pass the memory limit, or run without being stopped.

#include <atomic>
#include <future>
#include <thread>

#include "lua/protected_calls.h"
#include "lua/sandbox.h"
#include "script/interpreter.h"
#include "tests/unit/commands/script/script_fixture.h"

namespace kindred {
namespace {

class LuaLimitsTest : public ScriptFixture {
 protected:
  ~LuaLimitsTest() override { LuaMeter::SetClock(nullptr); }

  void LeaveTheLoop() { stop_ = &killed_; }

  void ExpectError(const std::string& script, std::string_view needle) {
    const ReplyNode reply = Eval(script);
    EXPECT_EQ(reply.type, ReplyNode::Type::kError) << script;
    EXPECT_NE(reply.text.find(needle), std::string::npos) << script << ": " << reply.text;
  }

  std::atomic<bool> killed_ = false;
};

// Defines a table of 30 entries whose length is 2^29.
constexpr char kSparse[] =
    "local fields = '' for i = 29, 0, -1 do fields = fields .. '[' .. 2^i .. '] = 1,' end "
    "local sparse = loadstring('return {' .. fields .. '}')() assert(#sparse == 2^29) ";
// Defines a table that refers to 8^15 empty ones.
constexpr char kWide[] =
    "local wide = {} for i = 1, 15 do wide = {wide, wide, wide, wide, wide, wide, wide, wide} end ";

// Each runs for minutes or for ever, in few instructions or in a way that catches errors.
std::vector<std::string> EndlessScripts() {
  const std::string sparse = kSparse, wide = kWide;
  const std::string subject = "local s, p = ('a'):rep(60), ('a*'):rep(30) .. 'b' ";
  const std::string spin = "local function spin() while true do end end ";
  return {
      subject + "s:find(p)",
      subject + "s:match(p)",
      subject + "s:gmatch(p)()",
      subject + "s:gfind(p)()",
      subject + "s:gsub(p, '')",
      "string.find(('('):rep(1e6), '%b()')",
      "string.find(('a'):rep(1e6), '[' .. ('b'):rep(1e6) .. ']')",
      "table.insert({}, -2^31, 1)",
      sparse + "table.remove(sparse, 1)",
      sparse + "table.foreachi(sparse, redis.debug)",
      sparse + "table.sort(sparse, rawequal)",
      "load(math.random)",
      "loadstring(('x = 1 '):rep(5e5))",
      wide + "cjson.encode(wide)",
      wide + "cmsgpack.pack(wide)",
      wide + "return wide",
      "cjson.encode_sparse_array(false, 0) cjson.encode({[2^31 - 1] = 1})",
      spin + "while true do xpcall(spin, spin) end",
      spin + "xpcall(error, spin)",
      spin + "while true do load(spin) end",
      spin + "while true do coroutine.resume(coroutine.create(spin)) end",
      spin + "return pcall(spin)",
      ("local function f(n) if n > 0 then coroutine.wrap(f)(n - 1) coroutine.wrap(f)(n - 1) end "
       "end f(60)")};
}

TEST_F(LuaLimitsTest, WorkInLibraryFunctionsLeavesTheLoop) {
  for (const std::string& script : EndlessScripts()) {
    Eval(script);
    EXPECT_TRUE(missing_inputs_.time) << script;
  }
  Eval("local t = {} for i = 1, 30000 do t[i] = -i end table.sort(t)");
  EXPECT_TRUE(missing_inputs_.time);
  Eval("local s = 'x' for i = 1, 26 do s = s .. s end");
  EXPECT_TRUE(missing_inputs_.time);
}

TEST_F(LuaLimitsTest, WorkInLibraryFunctionsCanBeKilled) {
  // Reading the clock is what kills, so that it happens after the script has begun.
  static std::atomic<bool> killed;
  LuaMeter::SetClock([] {
    killed = true;
    return uint64_t{0};
  });
  stop_ = &killed;
  for (const std::string& endless : EndlessScripts()) {
    const std::string script = "os.clock() " + endless;
    ASSERT_TRUE(scripts_.Add(script, false).ok());
    killed = false;
    ExpectError(script, "ERR Script killed by user");
  }
}

TEST_F(LuaLimitsTest, SlowInstructionsAreNoticedByTheClock) {
  const std::string script = "local a, b = ARGV[1], ARGV[2] for i = 1, 200 do local _ = a < b end";
  const Words large = {std::string(1 << 20, 'a'), std::string(1 << 20, 'b')};
  LuaMeter::SetClock([] {
    static uint64_t now_us = 0;
    return now_us += 1000;
  });
  Eval(script, {}, {"a", "b"});
  EXPECT_FALSE(missing_inputs_.time);
  Eval(script, {}, large);
  EXPECT_TRUE(missing_inputs_.time);
}

TEST_F(LuaLimitsTest, IntegersDoNotOverflow) {
  ExpectError("return {unpack({1,2,3}, 0, 2147483647)}", "too many results to unpack");
  ExpectError("return {unpack({1,2,3}, -2, 2147483647)}", "too many results to unpack");
  ExpectError("return {unpack({1,2,3}, -2147483648, 2147483647)}", "too many results to unpack");
  EXPECT_EQ(Eval("return unpack({[2147483647] = 7}, 2147483647, 2147483647)").integer, 7);
  EXPECT_EQ(Eval("return bit.tohex(255, 2^31)").text, "000000FF");
  EXPECT_EQ(Eval("return bit.tohex(255, '-2147483648')").text, "000000FF");
  EXPECT_EQ(Eval("return bit.tohex(255, 2)").text, "ff");
  ExpectError("return struct.pack('>I2147483648', 1)", "integral size overflow");
  ExpectError("return struct.unpack('b', 'x', 0)", "offset must be 1 or greater");
  ExpectError("return cmsgpack.unpack('\\219\\255\\255\\255\\255')", "Bad data format");
}

TEST_F(LuaLimitsTest, RecursionIsBounded) {
  LeaveTheLoop();
  ExpectError("return string.match(('a'):rep(300000), ('a?'):rep(300000))", "pattern too complex");
  EXPECT_EQ(Eval("return #string.match(('a'):rep(4000), ('a?'):rep(4000))").integer, 4000);
  ExpectError("cjson.decode_max_depth(1e9) cjson.decode(('['):rep(1e6))", "too many nested");
  ExpectError("cjson.encode_max_depth(1e9) local t = {} t[1] = t cjson.encode(t)", "nesting");
  ExpectError("cmsgpack.unpack(('\\145'):rep(1e6))", "nested too deeply");
  ExpectError("local function f() ('x'):gsub('.', f) end f()", "stack overflow");
  ExpectError("local function f() coroutine.wrap(f)() end f()", "stack overflow");
  ExpectError("assert(loadstring(('('):rep(1e6)))", "too many syntax levels");
}

// With a limit of 16 MB. Returns the error, or "ok".
std::string RunInSmallSandbox(const std::string& script, uint64_t fuel_max = LuaMeter::kNoLimit) {
  LuaSandbox sandbox;
  const auto error = sandbox.Protected([&] {
    sandbox.meter().Start(sandbox.lua(), {.bytes_max = size_t{16} << 20, .fuel_max = fuel_max});
    if (!CompileText(sandbox.lua(), script, "=")) lua_error(sandbox.lua());
    lua_call(sandbox.lua(), 0, 0);
  });
  return error.value_or("ok");
}

constexpr char kManyReferences[] =
    "local s, t = ('x'):rep(2^20), {} for i = 1, 2500 do t[i] = s end ";

TEST_F(LuaLimitsTest, EveryWayToBuildAStringStopsAtTheMemoryLimit) {
  for (const std::string script :
       {"cjson.encode(t)", "cmsgpack.pack(t)", "struct.pack(('c0'):rep(2500), unpack(t))",
        "table.concat(t)", "s:rep(2500)", "string.format(('%s'):rep(2500), unpack(t))",
        "s:gsub('x', s)", "load(function() return s end)",
        "cjson.decode('[' .. ('{},'):rep(1e6) .. '1]')",
        "cmsgpack.unpack('\\221\\1\\0\\0\\0' .. ('\\144'):rep(1e6))"}) {
    const std::string error = RunInSmallSandbox(kManyReferences + script);
    EXPECT_TRUE(error.ends_with("not enough memory")) << script << ": " << error;
  }
  EXPECT_EQ(RunInSmallSandbox("local _ = ('x'):rep(15 * 2^20)"), "ok");
}

TEST_F(LuaLimitsTest, TablesThatExpandExponentiallyReachTheMemoryLimitWithLittleFuel) {
  for (const std::string script : {"local t = {} for i = 1, 5 do t[i] = t end cmsgpack.pack(t)",
                                   "local t = {} t[t], t.a, t.b = t, t, t cmsgpack.pack(t)",
                                   "cmsgpack.pack(wide)", "cjson.encode(wide)"}) {
    const std::string error = RunInSmallSandbox(kWide + script, /*fuel_max=*/500'000);
    EXPECT_TRUE(error.ends_with("not enough memory")) << script << ": " << error;
  }
}

TEST_F(LuaLimitsTest, WhatLeavesAScriptStopsAtTheMemoryLimit) {
  LeaveTheLoop();
  for (const std::string script :
       {"redis.log(0, unpack(t))", "redis.call('mset', unpack(t))", "return t"}) {
    ExpectError(kManyReferences + script, "not enough memory");
  }
}

TEST_F(LuaLimitsTest, WhatCommandsKeepOrReturnIsBounded) {
  LeaveTheLoop();
  const std::string prefix = kManyReferences;
  const auto reply = Eval(prefix +
                              "for i = 1, 600 do redis.call('set', KEYS[1], s) end "
                              "for i = 1, #t do t[i] = KEYS[1] end "
                              "return redis.call('mget', unpack(t))",
                          {"k"});
  EXPECT_TRUE(reply.text.starts_with("ERR not enough memory")) << reply.text;
  EXPECT_EQ(Get("k").size(), size_t{1} << 20);
  const auto count = Eval(prefix +
                          "local n = 0 while redis.pcall('set', 'k' .. n, s).ok do n = n + 1 end "
                          "for i = 0, n do redis.call('del', 'k' .. i) end return n");
  EXPECT_EQ(count.integer, 513);
}

TEST_F(LuaLimitsTest, GarbageDoesNotCountTowardsTheLimit) {
  EXPECT_EQ(RunInSmallSandbox("local live, s = ('x'):rep(10 * 2^20), ('y'):rep(2^17) "
                              "for i = 1, 200 do local _ = s .. i end"),
            "ok");
}

TEST_F(LuaLimitsTest, ResumingWithoutMemoryIsAnError) {
  const std::string error = RunInSmallSandbox(
      "local all, arguments = {}, {} for i = 1, 7000 do arguments[i] = i end "
      "for i = 1, 500 do all[i] = coroutine.create(function() end) end "
      "for i = 1, 500 do coroutine.resume(all[i], unpack(arguments)) end");
  EXPECT_TRUE(error.ends_with("not enough memory")) << error;
}

TEST_F(LuaLimitsTest, TheLogOfOneCallIsBounded) {
  LeaveTheLoop();
  EXPECT_EQ(Eval("local s = ('x'):rep(2^20) for i = 1, 20 do redis.log(0, s) end return 1").integer,
            1);
  ASSERT_EQ(log_.size(), 5u);
  EXPECT_EQ(log_.back().second, "the script's further lines are dropped");
}

TEST_F(LuaLimitsTest, TheNameOfAChunkSurvivesACollectionWhileItIsParsed) {
  LeaveTheLoop();
  // Lua cuts the name at the NUL, so it is not the string that the script holds.
  EXPECT_EQ(Eval(R"(for i = 1, 20 do
                      local names = {}
                      for n = 1, 300 do names[n] = ('x'):rep(1000) .. i .. '_' .. n end
                      local code = 'local t = {' .. table.concat(names, ',') .. '} )'
                      names = nil
                      collectgarbage()
                      local _, message = loadstring(code, '=name' .. i .. '\0.')
                      if not message:find('^name' .. i .. ':1:') then return message end
                    end
                    return 'intact')")
                .text,
            "intact");
}

TEST_F(LuaLimitsTest, CompiledScriptsAreBoundedAndFlushed) {
  for (int i = 0; i < 80; ++i) {
    const std::string text = std::to_string(i) + std::string(1 << 20, 'x');
    ASSERT_EQ(Eval("return #[[" + text + "]]").integer, static_cast<int64_t>(text.size()));
    ASSERT_LE(Interpreter::OfThread().bytes(), Interpreter::kCacheBytesMax);
  }
  std::promise<void> has_compiled, is_flushed;
  std::thread other([&] {
    EXPECT_TRUE(scripts_.Add("return 'on another thread'", true).ok());
    EXPECT_GT(Interpreter::OfThread().bytes(), 0u);
    has_compiled.set_value();
    is_flushed.get_future().wait();
    EXPECT_EQ(Interpreter::OfThread().bytes(), 0u);
  });
  has_compiled.get_future().wait();
  scripts_.Flush();
  is_flushed.set_value();
  other.join();
  EXPECT_EQ(Interpreter::OfThread().bytes(), 0u);
}

TEST_F(LuaLimitsTest, LoadingALibraryIsBounded) {
  FunctionLibraries libraries;
  for (const char* body : {"local _ = ('a'):rep(60):find(('a*'):rep(30) .. 'b')",
                           "for i = 1, 1e9 do redis.register_function('f' .. i, redis.log) end"}) {
    const auto added = libraries.Add(std::string("#!lua name=slow\n") + body, false);
    EXPECT_EQ(added.status().message(), "ERR Error registering functions: FUNCTION LOAD timeout");
  }
}

TEST_F(LuaLimitsTest, AnAcceptedLibraryLoadsHoweverSlowTheNodeIs) {
  const std::string code =
      "#!lua name=a\nfor i = 1, 1e4 do end redis.register_function('f', redis.log)";
  FunctionLibraries libraries;
  ASSERT_TRUE(libraries.Add(code, false).ok());
  LuaMeter::SetClock([] {
    static uint64_t now_us = 0;
    return now_us += 1'000'000;
  });
  EXPECT_FALSE(libraries.Add(code, true).ok());
  EXPECT_NE(FunctionLibraries::Decode(libraries.Encode()).Find("f"), nullptr);
}

}  // namespace
}  // namespace kindred
