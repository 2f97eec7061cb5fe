// What the functions that a script calls (script/lua_redis.h, script/lua_functions.h) ask of the
// interpreter that runs it.
//
// Owned by one thread.
#ifndef KINDRED_SCRIPT_SCRIPT_HOST_H_
#define KINDRED_SCRIPT_SCRIPT_HOST_H_

#include <string_view>

#include "script/function_libraries.h"
#include "script/script_run.h"

struct lua_State;

namespace kindred {

class ScriptHost {
 public:
  // That of this thread. REQUIRES: a script runs on it, or a library is being loaded
  static ScriptHost& Current() { return *current_; }

  // REQUIRES: a script runs
  virtual ScriptRun& run() = 0;
  // After each command that the script has called. May raise a Lua error.
  virtual void OnCommand(lua_State* lua) = 0;
  virtual void Log(int level, std::string_view line) = 0;
  virtual bool is_loading() const = 0;
  // A function of the library that is being loaded; its callback is at the top of the stack.
  // False: the library has one of this name. REQUIRES: is_loading()
  virtual bool Register(lua_State* lua, LibraryFunction function) = 0;

 protected:
  ~ScriptHost() = default;

  void MakeCurrent() { current_ = this; }

 private:
  static inline thread_local ScriptHost* current_ = nullptr;
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SCRIPT_HOST_H_
