// Matches the patterns of Lua 5.1 (lua.org/manual/5.1/manual.html#5.4.1). Lua's own matcher
// recurses without a bound and cannot be interrupted; this one is bounded and charges its work to
// the meter. Malformed patterns raise Lua's errors.
//
// A value on the stack of a library function.
#ifndef KINDRED_LUA_PATTERN_H_
#define KINDRED_LUA_PATTERN_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "lua/api.h"

namespace kindred {

class PatternMatcher {
 public:
  // Of captures and repetitions in one match; beyond it "pattern too complex" is raised.
  static constexpr int kDepthMax = 5000;

  // `pattern` ends at its first NUL; a leading '^' is the caller's business. Both outlive this.
  PatternMatcher(lua_State* lua, std::string_view subject, const char* pattern);

  // Whether the pattern matches the subject at `offset`. REQUIRES: offset <= subject.size()
  bool MatchAt(size_t offset);

  // --- after a match

  std::string_view match() const { return match_; }
  int captures() const { return capture_count_; }
  // Without captures, capture 0 is the whole match.
  void PushCapture(int index) const;
  // All captures, or the whole match if there are none; returns how many values that is.
  int PushCaptures() const;

 private:
  struct Capture {
    enum class Kind : uint8_t { kOpen, kClosed, kPosition };
    const char* begin;
    size_t length;
    Kind kind;
  };
  // What matches a single character: itself, '.', a class such as %d, or a set in brackets.
  struct Item {
    const char* begin;
    const char* end;
  };

  // These return where the match ends in the subject, or null.
  const char* Match(const char* at, const char* pattern, int depth);
  const char* MatchGreedy(const char* at, Item item, int depth);
  const char* MatchLazy(const char* at, Item item, int depth);
  const char* OpenCapture(const char* at, const char* pattern, int depth);
  const char* CloseCapture(const char* at, const char* pattern, int depth);
  // These match one element after a '%', and advance `pattern` past it.
  const char* MatchBalanced(const char* at, const char** pattern);
  const char* MatchFrontier(const char* at, const char** pattern);
  const char* MatchBackReference(const char* at, const char** pattern);

  Item ItemAt(const char* pattern) const;
  bool Accepts(Item item, const char* at);

  lua_State* const lua_;
  LuaMeter& meter_;
  const char* const begin_;
  const char* const end_;
  const char* const pattern_;
  std::string_view match_;
  int capture_count_ = 0;
  Capture captures_[LUA_MAXCAPTURES];
};

}  // namespace kindred

#endif  // KINDRED_LUA_PATTERN_H_
