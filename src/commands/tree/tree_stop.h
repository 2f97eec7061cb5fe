// How a command on a collection ends early. These are Kindred's only exceptions: a page may be
// missing at any step of any command, and nothing of such a run is kept. For commands they are
// caught by CommandKeys::RunHandler (collection/command_keys.h).
#ifndef KINDRED_TREE_TREE_STOP_H_
#define KINDRED_TREE_TREE_STOP_H_

#include <cstddef>
#include <string>
#include <string_view>

namespace kindred {

// A page is not at hand. Its source has noted it, and the command runs again when it is.
struct PageMissing {};

// The command changes nothing, and this is its reply.
struct CommandError {
  std::string text;
};

// `error` begins with its code word: "ERR syntax error".
[[noreturn]] inline void Fail(std::string_view error) { throw CommandError{std::string(error)}; }

// Calls `visit(i)` for each i below `count`. It goes on behind one that misses a page, so that all
// the pages that a command lacks are loaded together.
template <typename Visit>
void ForEachElement(size_t count, const Visit& visit) {
  bool has_missed = false;
  for (size_t i = 0; i < count; ++i) {
    try {
      visit(i);
    } catch (const PageMissing&) {
      has_missed = true;
    }
  }
  if (has_missed) throw PageMissing();
}

}  // namespace kindred

#endif  // KINDRED_TREE_TREE_STOP_H_
