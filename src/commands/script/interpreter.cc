#include "script/interpreter.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutex.h"
#include "fmt/format.h"
#include "lua/protected_calls.h"
#include "lua/read_only.h"
#include "lua/sandbox.h"
#include "script/lua_errors.h"
#include "script/lua_functions.h"
#include "script/lua_redis.h"
#include "script/lua_values.h"

namespace kindred {
namespace {

using Limits = LuaMeter::Limits;

// How long a loop may be held up. 300,000 units of fuel last about a millisecond.
constexpr Limits kLoopLimits = {kScriptMemoryBytesMax, 300'000, 10'000};
constexpr Limits kCompileLimits = {kScriptMemoryBytesMax, 20'000'000, 50'000};
constexpr Limits kLoadLimits = {kScriptMemoryBytesMax, 20'000'000, 500'000};
constexpr Limits kReloadLimits = {kScriptMemoryBytesMax, 2'000'000'000};
// A run that wants more than it has goes on only to find out what else it wants. On a worker it
// ends after so much fuel without a new key.
constexpr uint64_t kGuessFuelMax = 10'000'000;
constexpr int kCollectEvery = 50;  // uses

// A run that has listed keys also finds their records, for which it would else need a second one.
Limits LoopLimitsOf(const ScriptContext& context) {
  Limits limits = kLoopLimits;
  if (context.queries != nullptr && context.queries->ListedKeys() > 0) limits.us_max *= 2;
  return limits;
}

Limits UntilKilled(const std::atomic<bool>* kill) {
  return {.bytes_max = kScriptMemoryBytesMax, .kill = kill};
}

struct AllInterpreters {
  Mutex mutex;
  std::vector<Interpreter*> list GUARDED_BY(mutex);
};

// Never destroyed: threads may end after the static objects.
AllInterpreters& Interpreters() {
  static auto* const all = new AllInterpreters;
  return *all;
}

const std::string& DigestOf(const Script& script) {
  return script.library.empty() ? script.name : script.library;
}

// The first line stays as an empty one, so that the others keep their numbers.
std::string_view BehindFirstLine(std::string_view text) {
  return text.substr(std::min(text.find('\n'), text.size()));
}

// Pushes a table of the texts.
template <typename Texts, typename TextOf>
void PushTexts(lua_State* lua, const Texts& texts, size_t count, TextOf text_of) {
  lua_createtable(lua, static_cast<int>(count), 0);
  for (size_t i = 0; i < count; ++i) {
    PushText(lua, text_of(texts[i]));
    lua_rawseti(lua, -2, static_cast<int>(i + 1));
  }
}

// Pops two values and makes them the globals KEYS and ARGV.
void SetKeysAndArguments(const LuaSandbox& sandbox) {
  lua_State* lua = sandbox.lua();
  sandbox.PushWritableGlobals();
  lua_insert(lua, -3);
  lua_setfield(lua, -3, "ARGV");
  lua_setfield(lua, -2, "KEYS");
  lua_pop(lua, 1);
}

// Pops a library, and sets it in the table below under Redis's name and under Valkey's.
void SetServerApi(lua_State* lua) {
  MakeReadOnly(lua);
  lua_pushvalue(lua, -1);
  lua_setfield(lua, -3, "redis");
  lua_setfield(lua, -2, "server");
}

}  // namespace

Interpreter& Interpreter::OfThread() {
  thread_local Interpreter interpreter;
  return interpreter;
}

Interpreter::Interpreter() {
  std::lock_guard lock(Interpreters().mutex);
  Interpreters().list.push_back(this);
}

Interpreter::~Interpreter() {
  std::lock_guard lock(Interpreters().mutex);
  std::erase(Interpreters().list, this);
}

void Interpreter::FlushAll() {
  std::lock_guard all_lock(Interpreters().mutex);
  for (Interpreter* each : Interpreters().list) {
    each->is_flushed_ = true;
    if (!each->mutex_.try_lock()) continue;
    const std::lock_guard lock(each->mutex_, std::adopt_lock);
    each->Close();
  }
}

size_t Interpreter::bytes() {
  std::lock_guard lock(mutex_);
  return sandbox_ == nullptr ? 0 : sandbox_->meter().bytes();
}

void Interpreter::OpenSandbox() {
  MakeCurrent();
  if (sandbox_ != nullptr) return;
  sandbox_ = std::make_unique<LuaSandbox>();
  lua_State* lua = sandbox_->lua();
  const auto error = sandbox_->Protected([&]() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    sandbox_->PushWritableGlobals();
    PushRedisLibrary(lua);
    SetServerApi(lua);
    lua_newtable(lua);
    PushLoadingLibrary(lua);
    RefuseUnknownFields(lua);
    SetServerApi(lua);
    RefuseUnknownFields(lua);
    loading_globals_ = luaL_ref(lua, LUA_REGISTRYINDEX);
  });
  CHECK(!error.has_value());
}

void Interpreter::Close() {
  is_flushed_ = false;
  compiled_ = {};
  sandbox_.reset();
}

void Interpreter::CleanUp() {
  const LuaMeter& meter = sandbox_->meter();
  if (is_flushed_ || meter.was_full()) return Close();
  if (meter.bytes() > kCacheBytesMax) {
    lua_gc(sandbox_->lua(), LUA_GCCOLLECT, 0);
    // With less room than this, whole collections would follow each other closely.
    if (meter.bytes() > kCacheBytesMax / 4 * 3) Close();
  } else if (++uses_ % kCollectEvery == 0) {
    lua_gc(sandbox_->lua(), LUA_GCSTEP, kCollectEvery);
  }
}

absl::Status Interpreter::Compile(const Script& script) {
  std::lock_guard lock(mutex_);
  OpenSandbox();
  const absl::Status status = Prepare(script, nullptr);
  CleanUp();
  return absl::IsDeadlineExceeded(status) ? absl::OkStatus() : status;
}

absl::StatusOr<std::vector<LibraryFunction>> Interpreter::Load(std::string_view code,
                                                               bool was_accepted) {
  std::lock_guard lock(mutex_);
  OpenSandbox();
  auto functions = LoadLibrary(code, was_accepted ? kReloadLimits : kLoadLimits);
  CleanUp();
  return functions;
}

absl::Status Interpreter::Prepare(const Script& script, const std::atomic<bool>* kill) {
  if (compiled_.contains(DigestOf(script))) return absl::OkStatus();
  if (script.library.empty()) {
    return CompileScript(script, kill == nullptr ? kCompileLimits : UntilKilled(kill));
  }
  return LoadLibrary(script.source, kill == nullptr ? kLoadLimits : UntilKilled(kill)).status();
}

absl::Status Interpreter::CompileScript(const Script& script, const Limits& limits) {
  lua_State* lua = sandbox_->lua();
  LuaMeter& meter = sandbox_->meter();
  const auto error = sandbox_->Protected([&]() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    meter.Start(lua, limits);
    const std::string_view text = script.has_flags ? BehindFirstLine(script.source) : script.source;
    if (!CompileText(lua, text, "@user_script")) lua_error(lua);
    meter.Finish();
    compiled_[script.name] = {luaL_ref(lua, LUA_REGISTRYINDEX), text.size()};
  });
  if (!error.has_value()) return absl::OkStatus();
  if (meter.stop() != LuaMeter::Stop::kNone) {
    return absl::DeadlineExceededError(std::string(kScriptKilled));
  }
  return absl::InvalidArgumentError(
      fmt::format("ERR Error compiling script (new function): {}", *error));
}

absl::StatusOr<std::vector<LibraryFunction>> Interpreter::LoadLibrary(std::string_view code,
                                                                      const Limits& limits) {
  lua_State* lua = sandbox_->lua();
  LuaMeter& meter = sandbox_->meter();
  Loading loading;
  loading_ = &loading;
  std::string_view stage = "compiling function";
  const auto error = sandbox_->Protected([&]() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    lua_newtable(lua);
    loading.table = luaL_ref(lua, LUA_REGISTRYINDEX);
    sandbox_->PushGlobals();
    lua_rawgeti(lua, LUA_REGISTRYINDEX, loading_globals_);
    RedirectReadOnly(lua);
    meter.Start(lua, limits);
    if (!CompileText(lua, BehindFirstLine(code), "@user_function")) lua_error(lua);
    stage = "registering functions";
    meter.NoteBlock(code.size());
    if (lua_pcall(lua, 0, 0, 0) != 0) RaiseAsText(lua);
  });
  loading_ = nullptr;
  const bool is_loaded = !error.has_value() && !loading.functions.empty();
  const auto failure = sandbox_->Protected([&]() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    sandbox_->PushGlobals();
    sandbox_->PushWritableGlobals();
    RedirectReadOnly(lua);
    int unused = loading.table;
    if (is_loaded) {
      const Compiled library = {loading.table, meter.largest_block()};
      const auto [known, is_new] = compiled_.try_emplace(Sha1Hex(code), library);
      unused = is_new ? LUA_NOREF : std::exchange(known->second, library).reference;
    }
    luaL_unref(lua, LUA_REGISTRYINDEX, unused);
  });
  CHECK(!failure.has_value());
  if (is_loaded) return std::move(loading.functions);
  if (!error.has_value()) return absl::InvalidArgumentError("ERR No functions registered");
  if (meter.stop() == LuaMeter::Stop::kKilled) {
    return absl::DeadlineExceededError(std::string(kScriptKilled));
  }
  if (meter.stop() != LuaMeter::Stop::kNone) {
    return absl::DeadlineExceededError(fmt::format("ERR Error {}: FUNCTION LOAD timeout", stage));
  }
  return absl::InvalidArgumentError(fmt::format("ERR Error {}: {}", stage, *error));
}

bool Interpreter::Register(lua_State* lua, LibraryFunction function) {
  const std::string lower = LowerCase(function.name);
  lua_rawgeti(lua, LUA_REGISTRYINDEX, loading_->table);
  lua_getfield(lua, -1, lower.c_str());
  if (!lua_isnil(lua, -1)) return false;
  lua_pushvalue(lua, -3);
  lua_setfield(lua, -3, lower.c_str());
  loading_->functions.push_back(std::move(function));
  return true;
}

void Interpreter::Run(ScriptRun& run, ReplyWriter& reply) {
  std::lock_guard lock(mutex_);
  OpenSandbox();
  const absl::Status prepared = Prepare(run.script(), run.context().stop);
  prepared.ok() ? RunPrepared(run, reply) : reply.Error(std::string(prepared.message()));
  NoteStop(run.context());
  CleanUp();
}

void Interpreter::RunPrepared(ScriptRun& run, ReplyWriter& reply) {
  lua_State* lua = sandbox_->lua();
  run_ = &run;
  wanted_keys_.reset();
  log_bytes_ = 0;
  const size_t begin = reply.out()->size();
  const auto error =
      sandbox_->Protected([&]() ABSL_NO_THREAD_SAFETY_ANALYSIS { Call(run.script(), reply); });
  run_ = nullptr;
  if (error.has_value()) {
    reply.out()->resize(begin);
    const bool is_stopped = sandbox_->meter().stop() != LuaMeter::Stop::kNone;
    reply.Error(is_stopped
                    ? std::string(kScriptKilled)
                    : fmt::format("ERR Error running script {}, {}", run.script().name, *error));
  }
  // The next call may be a function, and of another client.
  lua_pushnil(lua);
  lua_pushnil(lua);
  SetKeysAndArguments(*sandbox_);
}

// Scripts have their keys and arguments as globals, functions as their own two arguments.
void Interpreter::Call(const Script& script, ReplyWriter& reply) {
  lua_State* lua = sandbox_->lua();
  const ScriptCall& call = run_->script_call();
  const Compiled& compiled = compiled_.at(DigestOf(script));
  const bool is_function = !script.library.empty();
  const std::atomic<bool>* kill = run_->context().stop;
  sandbox_->SeedRandom(run_->random().Next());
  sandbox_->meter().Start(lua, kill == nullptr ? LoopLimitsOf(run_->context()) : UntilKilled(kill));
  sandbox_->meter().NoteBlock(compiled.largest_block);
  lua_pushcfunction(lua, LocateError);
  const int handler = lua_gettop(lua);
  lua_rawgeti(lua, LUA_REGISTRYINDEX, compiled.reference);
  if (is_function) lua_getfield(lua, -1, LowerCase(script.name).c_str());
  sandbox_->PushGlobals();
  lua_setfenv(lua, -2);  // the last call may have changed it
  PushTexts(lua, call.keys, call.declared, [](const ScriptCall::Key& key) { return key.name; });
  PushTexts(lua, call.arguments, call.arguments.size(), [](std::string_view text) { return text; });
  if (!is_function) SetKeysAndArguments(*sandbox_);
  sandbox_->meter().Check(lua);
  if (lua_pcall(lua, is_function ? 2 : 0, 1, handler) != 0) {
    sandbox_->meter().Finish();
    return reply.Error(ScriptErrorText(lua, script.name));
  }
  WriteValue(lua, run_->protocol(), kScriptMemoryBytesMax, reply);
}

// A run that is stopped on a loop is repeated on a thread of its own. One that runs out of fuel
// while it wants something may just have guessed wrongly, and gets another turn on the loop.
void Interpreter::NoteStop(ScriptContext& context) {
  const LuaMeter::Stop stop = sandbox_->meter().stop();
  if (stop == LuaMeter::Stop::kClock ||
      (stop == LuaMeter::Stop::kFuel && context.missing_inputs.empty())) {
    context.missing_inputs.time = true;
  }
}

void Interpreter::OnCommand(lua_State* lua) {
  LuaMeter& meter = sandbox_->meter();
  const ScriptContext& context = run_->context();
  if (context.stop != nullptr && !context.missing_inputs.empty() &&
      std::exchange(wanted_keys_, context.missing_inputs.keys.size()) !=
          context.missing_inputs.keys.size()) {
    meter.set_fuel_max(meter.fuel() + kGuessFuelMax);
  }
  meter.Check(lua);  // the command may have taken any time
}

void Interpreter::Log(int level, std::string_view line) {
  constexpr size_t kLineOverheadBytes = 64;
  // What a library logs while it is loaded would be repeated by every thread of every node.
  if (run_ == nullptr || log_bytes_ >= kLogBytesMax) return;
  auto& log = run_->context().log;
  log.emplace_back(level, line.substr(0, kLogBytesMax - log_bytes_));
  log_bytes_ += line.size() + kLineOverheadBytes;
  if (log_bytes_ >= kLogBytesMax) log.emplace_back(level, "the script's further lines are dropped");
}

}  // namespace kindred
