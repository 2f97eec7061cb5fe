// Runs scripts and functions in a Lua sandbox (lua/sandbox.h), within limits of time and memory.
// There is one interpreter for each thread that runs scripts.
//
// It caches what it has compiled. The cache is dropped together with the whole Lua state when it
// grows too large, when a script has run out of memory, and at SCRIPT FLUSH; a script is compiled
// again when it is next called.
#ifndef KINDRED_SCRIPT_INTERPRETER_H_
#define KINDRED_SCRIPT_INTERPRETER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "lua/meter.h"
#include "resp/reply_writer.h"
#include "script/script_host.h"

namespace kindred {

class LuaSandbox;

class Interpreter final : private ScriptHost {
 public:
  // Of the Lua state between calls.
  static constexpr size_t kCacheBytesMax = size_t{32} << 20;
  // Of what one call writes to the log; the rest is dropped.
  static constexpr size_t kLogBytesMax = size_t{4} << 20;

  static Interpreter& OfThread();
  // Frees the Lua states of all threads: at once, or at the end of the script that runs. Any
  // thread.
  static void FlushAll();

  Interpreter();
  ~Interpreter();
  Interpreter(const Interpreter&) = delete;

  // Checks the syntax; the error is Redis's, with its code word. A script that takes too long to
  // compile passes, and is compiled when it runs.
  absl::Status Compile(const Script& script);
  // Runs the script and writes one reply.
  void Run(ScriptRun& run, ReplyWriter& reply);

  // Runs the code of a library, and returns the functions that it registers. One that has been
  // accepted before has no time limit, so that a busy node does not lose it.
  absl::StatusOr<std::vector<LibraryFunction>> Load(std::string_view code, bool was_accepted);

  // Of the Lua state; 0: there is none.
  size_t bytes();

 private:
  // The script or library that runs calls these.
  ScriptRun& run() override REQUIRES(mutex_) { return *run_; }
  void OnCommand(lua_State* lua) override REQUIRES(mutex_);
  void Log(int level, std::string_view line) override REQUIRES(mutex_);
  bool is_loading() const override REQUIRES(mutex_) { return loading_ != nullptr; }
  bool Register(lua_State* lua, LibraryFunction function) override REQUIRES(mutex_);

  // A script's function, or the table of a library's functions by their names in lower case.
  struct Compiled {
    int reference = 0;
    size_t largest_block = 0;  // that it may hold, for the meter
  };
  struct Loading {
    int table = 0;
    std::vector<LibraryFunction> functions;
  };

  void OpenSandbox() REQUIRES(mutex_);
  // A stop by the meter gives the code kDeadlineExceeded.
  absl::Status CompileScript(const Script& script, const LuaMeter::Limits& limits) REQUIRES(mutex_);
  absl::StatusOr<std::vector<LibraryFunction>> LoadLibrary(std::string_view code,
                                                           const LuaMeter::Limits& limits)
      REQUIRES(mutex_);
  absl::Status Prepare(const Script& script, const std::atomic<bool>* kill) REQUIRES(mutex_);
  void RunPrepared(ScriptRun& run, ReplyWriter& reply) REQUIRES(mutex_);
  void Call(const Script& script, ReplyWriter& reply) REQUIRES(mutex_);
  void NoteStop(ScriptContext& context) REQUIRES(mutex_);
  void CleanUp() REQUIRES(mutex_);
  void Close() REQUIRES(mutex_);

  std::atomic<bool> is_flushed_ = false;
  // Held by the owner while it uses the state, and by FlushAll.
  Mutex mutex_;
  std::unique_ptr<LuaSandbox> sandbox_ GUARDED_BY(mutex_);  // null until it is needed
  absl::flat_hash_map<std::string, Compiled> compiled_ GUARDED_BY(mutex_);  // by digest
  // Reference to what a library sees while it is loaded.
  int loading_globals_ GUARDED_BY(mutex_) = 0;
  uint64_t uses_ GUARDED_BY(mutex_) = 0;
  Loading* loading_ GUARDED_BY(mutex_) = nullptr;
  // Of the script that runs.
  ScriptRun* run_ GUARDED_BY(mutex_) = nullptr;
  // After its last command, once it has wanted something.
  std::optional<size_t> wanted_keys_ GUARDED_BY(mutex_);
  size_t log_bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_INTERPRETER_H_
