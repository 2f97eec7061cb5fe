#ifndef KINDRED_REST_KEY_STATE_H_
#define KINDRED_REST_KEY_STATE_H_

// What SIBLINGS tells of a string key. Plain values and pure functions.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "http/http_problem.h"
#include "resp/reply_parser.h"

namespace kindred {

struct Sibling {
  std::optional<std::string> value;  // Nothing: a deletion, or an expired value.
  int64_t written_ms = 0;            // Unix time.
  std::optional<int64_t> ttl_ms;
};

struct KeyState {
  bool Exists() const;
  // The newest sibling is a deletion and an older one is not. Plain commands see no key then.
  bool IsHidden() const { return Exists() && !siblings.front().value.has_value(); }
  size_t ValueBytes() const;

  std::string context;
  std::vector<Sibling> siblings;  // Newest first.
};

// Of the error of a command that only reads. It is never 504.
HttpProblem ProblemOfRead(std::string_view error, const Failure& failure = {});

// Reads the reply of SIBLINGS key WITHMETA. The problem is its error, or 409 for another type.
std::optional<HttpProblem> ParseKeyState(ReplyNode reply, int64_t wall_ms, KeyState* state);

}  // namespace kindred

#endif  // KINDRED_REST_KEY_STATE_H_
